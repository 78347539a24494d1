package io.raftkv.protocol;

import static io.raftkv.protocol.KeyUse.INSERT;
import static io.raftkv.protocol.KeyUse.READ;
import static io.raftkv.protocol.KeyUse.READ_AND_CACHE;
import static io.raftkv.protocol.KeyUse.READ_AND_INSERT;

import io.raftkv.protocol.CommandRows.Keys;
import java.util.List;

/** The commands that estimate how many different elements a key has received. */
final class HyperLogLogRows {
    private HyperLogLogRows() {}

    static List<KvRow> all() {
        return new CommandRows("hyperloglog")
                .read(
                        "pfcount",
                        -2,
                        Keys.ALL,
                        "Returns how many different elements the keys have received, with an error of 1 %.")
                .uses(READ_AND_CACHE)
                .differs("Does not store its result in the value, because a read changes nothing.")
                .write("pfadd", -2, "Adds elements to a HyperLogLog.", "denyoom", "fast")
                .uses(INSERT)
                .event('$', "pfadd")
                .write("pfmerge", -2, Keys.ALL, "Merges HyperLogLogs into the first one.", "denyoom")
                .uses(READ_AND_INSERT.at(1), READ.from(2))
                .event('$', "pfadd")
                .all();
    }
}
