package io.raftkv.protocol;

import io.raftkv.protocol.CommandRows.Keys;
import io.raftkv.resp.CommandSpec;
import java.util.List;

/** The commands on streams. */
final class StreamRows {
    private StreamRows() {}

    static List<CommandSpec> all() {
        return new CommandRows("stream")
                .write("xadd", -5, "Adds an entry to a stream.", "denyoom", "fast")
                .write("xtrim", -4, "Removes the oldest entries of a stream.")
                .write("xdel", -3, "Removes entries of a stream.", "fast")
                .write("xsetid", -3, "Sets the last id of a stream.", "denyoom", "fast")
                .read("xlen", 2, "Returns the number of entries in a stream.", "fast")
                .read("xrange", -4, "Returns the entries between two ids.")
                .read("xrevrange", -4, "Returns the entries between two ids, the last one first.")
                .read(
                        "xread",
                        -4,
                        Keys.streams(),
                        "Returns the entries behind an id of one or more streams, or waits for them.",
                        "blocking",
                        "movablekeys")
                .write("xgroup", -2, Keys.SECOND, "Creates, changes or removes a consumer group or a consumer.")
                .write(
                        "xreadgroup",
                        -7,
                        Keys.streams(),
                        "Delivers entries to a consumer of a group, or waits for them.",
                        "blocking",
                        "movablekeys")
                .write("xack", -4, "Removes entries from the pending entries of a group.", "fast")
                .write("xclaim", -6, "Makes a consumer the owner of pending entries.", "fast")
                .write("xautoclaim", -6, "Makes a consumer the owner of entries that are pending for long.", "fast")
                .read("xpending", -3, "Returns the pending entries of a group.")
                .read("xinfo", -2, Keys.SECOND, "Returns the state of a stream, its groups or its consumers.")
                .all();
    }
}
