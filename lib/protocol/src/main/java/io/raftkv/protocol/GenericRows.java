package io.raftkv.protocol;

import io.raftkv.protocol.CommandRows.Keys;
import io.raftkv.resp.CommandSpec;
import java.util.List;

/** The commands on keys of all types. */
final class GenericRows {
    private GenericRows() {}

    static List<CommandSpec> all() {
        return new CommandRows("generic")
                .read("exists", -2, Keys.ALL, "Returns how many of the keys exist.", "fast")
                .read("touch", -2, Keys.ALL, "Returns how many of the keys exist.", "fast")
                .read("type", 2, "Returns the type of the value of a key.", "fast")
                .read("dump", 2, "Returns a value in the form that RESTORE reads.")
                .read("object", -2, Keys.SECOND, "Returns internal properties of a value.")
                .write("del", -2, Keys.ALL, "Deletes one or more keys of one slot.")
                .write("unlink", -2, Keys.ALL, "Deletes one or more keys of one slot.", "fast")
                .write("rename", 3, Keys.TWO, "Renames a key, and replaces the new one.")
                .write("renamenx", 3, Keys.TWO, "Renames a key if the new one does not exist.", "fast")
                .write("copy", -3, Keys.TWO, "Copies the value of a key to another key.", "denyoom")
                .write("restore", -4, "Creates a key from the reply of DUMP.", "denyoom")
                .read("expiretime", 2, "Returns when a key expires, in seconds since 1970.", "fast")
                .read("pexpiretime", 2, "Returns when a key expires, in milliseconds since 1970.", "fast")
                .read("ttl", 2, "Returns the time to live of a key, in seconds.", "fast")
                .read("pttl", 2, "Returns the time to live of a key, in milliseconds.", "fast")
                .write("expire", -3, "Lets a key expire after some seconds.", "fast")
                .write("pexpire", -3, "Lets a key expire after some milliseconds.", "fast")
                .write("expireat", -3, "Lets a key expire at a time in seconds since 1970.", "fast")
                .write("pexpireat", -3, "Lets a key expire at a time in milliseconds since 1970.", "fast")
                .write("persist", 2, "Removes the time to live of a key.", "fast")
                .write(
                        "sort",
                        -2,
                        Keys.found(GenericRows::sortKeys),
                        "Sorts a list or a set, and returns or stores the result.",
                        "denyoom",
                        "movablekeys")
                .read("sort_ro", -2, "Sorts a list or a set, and returns the result.", "movablekeys")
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
