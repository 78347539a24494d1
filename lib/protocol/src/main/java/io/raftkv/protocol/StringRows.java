package io.raftkv.protocol;

import static io.raftkv.protocol.KeyUse.BY_OPTIONS;
import static io.raftkv.protocol.KeyUse.CREATE;
import static io.raftkv.protocol.KeyUse.INSERT;
import static io.raftkv.protocol.KeyUse.LOOK;
import static io.raftkv.protocol.KeyUse.OVERWRITE;
import static io.raftkv.protocol.KeyUse.READ_AND_UPDATE;
import static io.raftkv.protocol.KeyUse.TAKE;
import static io.raftkv.protocol.KeyUse.UPDATE;

import io.raftkv.protocol.CommandRows.Keys;
import java.util.List;

/** The commands on strings. */
final class StringRows {
    private StringRows() {}

    static List<KvRow> all() {
        return new CommandRows("string")
                .read("get", 2, "Returns the value of a key.", "fast")
                .read("mget", -2, Keys.ALL, "Returns the values of one or more keys.", "fast")
                .tips("request_policy:multi_shard")
                .read("strlen", 2, "Returns the length of the value of a key.", "fast")
                .uses(LOOK)
                .read("getrange", 4, "Returns a part of the value of a key.")
                .read("substr", 4, "Returns a part of the value of a key.")
                .read("digest", 2, "Returns the hash of the value of a key, for IFDEQ and IFDNE.", "fast")
                .read("lcs", -3, Keys.TWO, "Returns the longest common subsequence of two strings.")
                .write("set", -3, "Sets the value of a key.", "denyoom")
                .uses(BY_OPTIONS)
                .event('$', "set")
                .write("setnx", 3, "Sets a key only if it does not exist.", "denyoom", "fast")
                .uses(CREATE)
                .event('$', "set")
                .write("setex", 4, "Sets a key that expires after some seconds.", "denyoom")
                .uses(OVERWRITE)
                .event('$', "set")
                .write("psetex", 4, "Sets a key that expires after some milliseconds.", "denyoom")
                .uses(OVERWRITE)
                .event('$', "set")
                .write("getset", 3, "Sets a key, and returns its old value.", "denyoom", "fast")
                .uses(READ_AND_UPDATE)
                .event('$', "set")
                .write("getdel", 2, "Deletes a key, and returns its value.", "fast")
                .uses(TAKE)
                .eventIfKept('g', "del")
                .write("getex", -2, "Returns the value of a key, and changes its time to live.", "fast")
                .uses(READ_AND_UPDATE)
                .write("delex", -2, "Deletes a key if its value meets a condition.", "fast")
                .uses(KeyUse.REMOVE_BY_OPTIONS)
                .write("delifeq", 3, "Deletes a key if it has a value.", "fast")
                .uses(KeyUse.DELETE)
                .write("append", 3, "Appends to the value of a key.", "denyoom", "fast")
                .uses(INSERT)
                .event('$', "append")
                .write("setrange", 4, "Overwrites a part of the value of a key.", "denyoom")
                .uses(UPDATE)
                .event('$', "setrange")
                .write("incr", 2, "Increments the integer of a key by one.", "denyoom", "fast")
                .uses(READ_AND_UPDATE)
                .event('$', "incrby")
                .write("decr", 2, "Decrements the integer of a key by one.", "denyoom", "fast")
                .uses(READ_AND_UPDATE)
                .event('$', "incrby")
                .write("incrby", 3, "Increments the integer of a key.", "denyoom", "fast")
                .uses(READ_AND_UPDATE)
                .event('$', "incrby")
                .write("decrby", 3, "Decrements the integer of a key.", "denyoom", "fast")
                .uses(READ_AND_UPDATE)
                .event('$', "incrby")
                .write(
                        "incrbyfloat",
                        3,
                        "Increments the number of a key, which may have a fraction.",
                        "denyoom",
                        "fast")
                .uses(READ_AND_UPDATE)
                .event('$', "incrbyfloat")
                .write("increx", -2, "Increments a number within bounds, and sets its time to live.", "denyoom", "fast")
                .uses(READ_AND_UPDATE)
                .write("mset", -3, Keys.PAIRS, "Sets several keys of one slot.", "denyoom")
                .uses(OVERWRITE)
                .event('$', "set")
                .tips("request_policy:multi_shard", "response_policy:all_succeeded")
                .write(
                        "msetex",
                        -4,
                        Keys.countedPairs(),
                        "Sets several keys of one slot, with a time to live.",
                        "denyoom",
                        "movablekeys")
                .uses(OVERWRITE.countedPairs(1))
                .tips("request_policy:multi_shard", "response_policy:all_succeeded")
                .write("msetnx", -3, Keys.PAIRS, "Sets several keys of one slot if none exists.", "denyoom")
                .uses(CREATE)
                .event('$', "set")
                .all();
    }
}
