package io.raftkv.protocol;

import static io.raftkv.protocol.KeyUse.CREATE;
import static io.raftkv.protocol.KeyUse.DELETE;
import static io.raftkv.protocol.KeyUse.LOOK;
import static io.raftkv.protocol.KeyUse.OVERWRITE;
import static io.raftkv.protocol.KeyUse.READ;
import static io.raftkv.protocol.KeyUse.TAKE;
import static io.raftkv.protocol.KeyUse.UPDATE;

import io.raftkv.protocol.CommandRows.Keys;
import java.util.List;

/** The commands on keys of all types. */
final class GenericRows {
    private GenericRows() {}

    static List<KvRow> all() {
        return new CommandRows("generic")
                .read("exists", -2, Keys.ALL, "Returns how many of the keys exist.", "fast")
                .uses(LOOK)
                .tips("request_policy:multi_shard", "response_policy:agg_sum")
                .read("touch", -2, Keys.ALL, "Returns how many of the keys exist.", "fast")
                .uses(LOOK)
                .tips("request_policy:multi_shard", "response_policy:agg_sum")
                .read("type", 2, "Returns the type of the value of a key.", "fast")
                .uses(LOOK)
                .read("dump", 2, "Returns a value in the form that RESTORE reads.")
                .tips("nondeterministic_output")
                .differs("Does not compress, because replicas would spend time on it.")
                .read("object", -2, Keys.SECOND, "Returns internal properties of a value.")
                .differs(
                        "`ENCODING` returns the name that Redis gives to a new value of this size. `IDLETIME` and `FREQ` are estimates of the leader.")
                .write("del", -2, Keys.ALL, "Deletes one or more keys of one slot.")
                .uses(DELETE)
                .eventIfKept('g', "del")
                .tips("request_policy:multi_shard", "response_policy:agg_sum")
                .write("unlink", -2, Keys.ALL, "Deletes one or more keys of one slot.", "fast")
                .uses(DELETE)
                .eventIfKept('g', "del")
                .tips("request_policy:multi_shard", "response_policy:agg_sum")
                .write("rename", 3, Keys.TWO, "Renames a key, and replaces the new one.")
                .uses(TAKE.at(1), OVERWRITE.at(2))
                .write("renamenx", 3, Keys.TWO, "Renames a key if the new one does not exist.", "fast")
                .uses(TAKE.at(1), CREATE.at(2))
                .write("copy", -3, Keys.TWO, "Copies the value of a key to another key.", "denyoom")
                .uses(READ.at(1), OVERWRITE.at(2))
                .event('g', "copy_to")
                .write("restore", -4, "Creates a key from the reply of DUMP.", "denyoom")
                .uses(OVERWRITE)
                .eventIfKept('g', "restore")
                .categories("@dangerous", "@keyspace")
                .read("expiretime", 2, "Returns when a key expires, in seconds since 1970.", "fast")
                .read("pexpiretime", 2, "Returns when a key expires, in milliseconds since 1970.", "fast")
                .read("ttl", 2, "Returns the time to live of a key, in seconds.", "fast")
                .tips("nondeterministic_output")
                .read("pttl", 2, "Returns the time to live of a key, in milliseconds.", "fast")
                .tips("nondeterministic_output")
                .write("expire", -3, "Lets a key expire after some seconds.", "fast")
                .uses(UPDATE)
                .eventIfKept('g', "expire")
                .write("pexpire", -3, "Lets a key expire after some milliseconds.", "fast")
                .uses(UPDATE)
                .eventIfKept('g', "expire")
                .write("expireat", -3, "Lets a key expire at a time in seconds since 1970.", "fast")
                .uses(UPDATE)
                .eventIfKept('g', "expire")
                .write("pexpireat", -3, "Lets a key expire at a time in milliseconds since 1970.", "fast")
                .uses(UPDATE)
                .eventIfKept('g', "expire")
                .write("persist", 2, "Removes the time to live of a key.", "fast")
                .uses(UPDATE)
                .event('g', "persist")
                .write(
                        "sort",
                        -2,
                        Keys.found(GenericRows::sortKeys),
                        "Sorts a list or a set, and returns or stores the result.",
                        "denyoom",
                        "movablekeys")
                .uses(READ.at(1), READ.anywhere(), OVERWRITE.anywhere())
                .eventIfKept('l', "sortstore")
                .categories("@dangerous", "@list", "@set", "@sortedset")
                .differs("`ALPHA` compares bytes, because servers could have different locales.")
                .read("sort_ro", -2, "Sorts a list or a set, and returns the result.", "movablekeys")
                .uses(READ.at(1), READ.anywhere())
                .categories("@dangerous", "@list", "@set", "@sortedset")
                .differs("`ALPHA` compares bytes, because servers could have different locales.")
                .all();
    }

    /** Returns the sorted key, and the destination of {@code STORE}. Of several destinations the last one counts. */
    private static int[] sortKeys(byte[][] args) {
        int destination = 0;
        for (int i = 2; i + 1 < args.length; i++) {
            if (CommandRows.is(args[i], "store")) {
                destination = ++i;
            } else if (CommandRows.is(args[i], "by") || CommandRows.is(args[i], "get")) {
                i++;
            } else if (CommandRows.is(args[i], "limit")) {
                i += 2;
            }
        }
        return destination == 0 ? new int[] {1} : new int[] {1, destination};
    }
}
