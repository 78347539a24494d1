package io.raftkv.protocol;

import static io.raftkv.protocol.KeyUse.LOOK;
import static io.raftkv.protocol.KeyUse.READ;
import static io.raftkv.protocol.KeyUse.READ_AND_UPDATE;
import static io.raftkv.protocol.KeyUse.REMOVE;
import static io.raftkv.protocol.KeyUse.UPDATE;

import io.raftkv.protocol.CommandRows.Keys;
import java.util.List;

/** The commands on streams. */
final class StreamRows {
    private StreamRows() {}

    static List<KvRow> all() {
        return new CommandRows("stream")
                .write("xadd", -5, "Adds an entry to a stream.", "denyoom", "fast")
                .uses(UPDATE)
                .event('t', "xadd")
                .tips("nondeterministic_output")
                .differs(
                        "Accepts `IDMP` with a whole id, which Redis accepts only from its master. A live import needs it.")
                .write("xtrim", -4, "Removes the oldest entries of a stream.")
                .uses(REMOVE)
                .event('t', "xtrim")
                .tips("nondeterministic_output")
                .write("xdel", -3, "Removes entries of a stream.", "fast")
                .uses(REMOVE)
                .event('t', "xdel")
                .write("xdelex", -5, "Removes entries of a stream, with regard to its groups.", "fast")
                .uses(REMOVE)
                .write("xcfgset", -2, "Sets for how long a stream recognizes repeated entries.", "fast")
                .uses(UPDATE)
                .write("xidmprecord", 5, "Notes the name that a producer has given to an entry.", "denyoom", "fast")
                .uses(UPDATE)
                .write("xsetid", -3, "Sets the last id of a stream.", "denyoom", "fast")
                .uses(UPDATE)
                .event('t', "xsetid")
                .read("xlen", 2, "Returns the number of entries in a stream.", "fast")
                .uses(LOOK)
                .read("xrange", -4, "Returns the entries between two ids.")
                .read("xrevrange", -4, "Returns the entries between two ids, the last one first.")
                .read(
                        "xread",
                        -4,
                        Keys.streams(),
                        "Returns the entries behind an id of one or more streams, or waits for them.",
                        "blocking",
                        "movablekeys")
                .uses(READ.halfBehind("STREAMS", 1))
                .write("xgroup", -2, Keys.SECOND, "Creates, changes or removes a consumer group or a consumer.")
                .uses(READ_AND_UPDATE)
                .differs("Names of groups and consumers have at most 1,024 bytes.")
                .write(
                        "xreadgroup",
                        -7,
                        Keys.streams(),
                        "Delivers entries to a consumer of a group, or waits for them.",
                        "blocking",
                        "movablekeys")
                .uses(READ.halfBehind("STREAMS", 4))
                .write("xack", -4, "Removes entries from the pending entries of a group.", "fast")
                .uses(UPDATE)
                .write("xackdel", -6, "Acknowledges entries, and removes them from the stream.", "fast")
                .uses(KeyUse.UPDATE_AND_REMOVE)
                .write("xnack", -7, "Releases pending entries, so that other consumers can claim them at once.", "fast")
                .uses(UPDATE)
                .write("xclaim", -6, "Makes a consumer the owner of pending entries.", "fast")
                .uses(UPDATE)
                .tips("nondeterministic_output")
                .write("xautoclaim", -6, "Makes a consumer the owner of entries that are pending for long.", "fast")
                .uses(REMOVE)
                .tips("nondeterministic_output")
                .read("xpending", -3, "Returns the pending entries of a group.")
                .tips("nondeterministic_output")
                .read("xinfo", -2, Keys.SECOND, "Returns the state of a stream, its groups or its consumers.")
                .all();
    }
}
