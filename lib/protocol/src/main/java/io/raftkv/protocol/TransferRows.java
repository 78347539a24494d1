package io.raftkv.protocol;

import static io.raftkv.protocol.KeyUse.READ_AND_UPDATE;

import io.raftkv.protocol.CommandRows.Keys;
import java.util.ArrayList;
import java.util.List;

/** The commands with which {@code raftkv restore} and {@code raftkv import} write. */
final class TransferRows {
    private TransferRows() {}

    static List<KvRow> all() {
        List<KvRow> rows = new ArrayList<>(new CommandRows("generic")
                .write(
                        "rkv.extend",
                        -4,
                        "Adds a part of a large value in the format of DUMP to a temporary key.",
                        "denyoom",
                        "noscript")
                .uses(READ_AND_UPDATE)
                .categories("@dangerous", "@keyspace")
                .all());
        // As a script, it calls other commands, and has its whole effect or none.
        rows.addAll(new CommandRows("scripting")
                .script(
                        "rkv.replay",
                        -4,
                        Keys.FIRST,
                        "Executes the writes of a replication stream, each one once.",
                        "admin",
                        "denyoom",
                        "noscript")
                .uses(READ_AND_UPDATE)
                .categories("@admin")
                .all());
        return rows;
    }
}
