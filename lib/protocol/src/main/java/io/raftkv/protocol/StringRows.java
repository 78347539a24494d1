package io.raftkv.protocol;

import io.raftkv.protocol.CommandRows.Keys;
import io.raftkv.resp.CommandSpec;
import java.util.List;

/** The commands on strings. */
final class StringRows {
    private StringRows() {}

    static List<CommandSpec> all() {
        return new CommandRows("string")
                .read("get", 2, "Returns the value of a key.", "fast")
                .read("mget", -2, Keys.ALL, "Returns the values of one or more keys.", "fast")
                .read("strlen", 2, "Returns the length of the value of a key.", "fast")
                .read("getrange", 4, "Returns a part of the value of a key.")
                .read("substr", 4, "Returns a part of the value of a key.")
                .read("digest", 2, "Returns the hash of the value of a key, for IFDEQ and IFDNE.", "fast")
                .read("lcs", -3, Keys.TWO, "Returns the longest common subsequence of two strings.")
                .write("set", -3, "Sets the value of a key.", "denyoom")
                .write("setnx", 3, "Sets a key only if it does not exist.", "denyoom", "fast")
                .write("setex", 4, "Sets a key that expires after some seconds.", "denyoom")
                .write("psetex", 4, "Sets a key that expires after some milliseconds.", "denyoom")
                .write("getset", 3, "Sets a key, and returns its old value.", "denyoom", "fast")
                .write("getdel", 2, "Deletes a key, and returns its value.", "fast")
                .write("getex", -2, "Returns the value of a key, and changes its time to live.", "fast")
                .write("delex", -2, "Deletes a key if its value meets a condition.", "fast")
                .write("append", 3, "Appends to the value of a key.", "denyoom", "fast")
                .write("setrange", 4, "Overwrites a part of the value of a key.", "denyoom")
                .write("incr", 2, "Increments the integer of a key by one.", "denyoom", "fast")
                .write("decr", 2, "Decrements the integer of a key by one.", "denyoom", "fast")
                .write("incrby", 3, "Increments the integer of a key.", "denyoom", "fast")
                .write("decrby", 3, "Decrements the integer of a key.", "denyoom", "fast")
                .write(
                        "incrbyfloat",
                        3,
                        "Increments the number of a key, which may have a fraction.",
                        "denyoom",
                        "fast")
                .write("mset", -3, Keys.PAIRS, "Sets several keys of one slot.", "denyoom")
                .write("msetnx", -3, Keys.PAIRS, "Sets several keys of one slot if none exists.", "denyoom")
                .all();
    }
}
