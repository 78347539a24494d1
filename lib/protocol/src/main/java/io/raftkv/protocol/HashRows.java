package io.raftkv.protocol;

import static io.raftkv.protocol.KeyUse.INSERT;
import static io.raftkv.protocol.KeyUse.LOOK;
import static io.raftkv.protocol.KeyUse.READ_AND_UPDATE;
import static io.raftkv.protocol.KeyUse.REMOVE;
import static io.raftkv.protocol.KeyUse.TAKE;
import static io.raftkv.protocol.KeyUse.UPDATE;

import java.util.List;

/** The commands on hashes. */
final class HashRows {
    private HashRows() {}

    static List<KvRow> all() {
        return new CommandRows("hash")
                .read("hget", 3, "Returns the value of a field.", "fast")
                .read("hmget", -3, "Returns the values of fields.", "fast")
                .read("hgetall", 2, "Returns all fields and values of a hash.")
                .tips("nondeterministic_output_order")
                .read("hkeys", 2, "Returns all fields of a hash.")
                .tips("nondeterministic_output_order")
                .read("hvals", 2, "Returns all values of a hash.")
                .tips("nondeterministic_output_order")
                .read("hlen", 2, "Returns the number of fields in a hash.", "fast")
                .uses(LOOK)
                .read("hstrlen", 3, "Returns the length of the value of a field.", "fast")
                .uses(LOOK)
                .read("hexists", 3, "Returns whether a hash has a field.", "fast")
                .uses(LOOK)
                .read("hrandfield", -2, "Returns random fields of a hash.")
                .tips("nondeterministic_output")
                .read("hscan", -3, "Returns a page of the fields and values of a hash.")
                .tips("nondeterministic_output")
                .write("hset", -4, "Sets fields of a hash.", "denyoom", "fast")
                .uses(UPDATE)
                .event('h', "hset")
                .write("hmset", -4, "Sets fields of a hash.", "denyoom", "fast")
                .uses(UPDATE)
                .event('h', "hset")
                .write("hsetnx", 4, "Sets a field only if it does not exist.", "denyoom", "fast")
                .uses(INSERT)
                .event('h', "hset")
                .write("hdel", -3, "Deletes fields of a hash.", "fast")
                .uses(REMOVE)
                .event('h', "hdel")
                .write("hincrby", 4, "Increments the integer of a field.", "denyoom", "fast")
                .uses(READ_AND_UPDATE)
                .event('h', "hincrby")
                .write(
                        "hincrbyfloat",
                        4,
                        "Increments the number of a field, which may have a fraction.",
                        "denyoom",
                        "fast")
                .uses(READ_AND_UPDATE)
                .event('h', "hincrbyfloat")
                .write("hexpire", -6, "Lets fields expire after some seconds.", "fast")
                .uses(UPDATE)
                .event('h', "hexpire")
                .write("hpexpire", -6, "Lets fields expire after some milliseconds.", "fast")
                .uses(UPDATE)
                .event('h', "hexpire")
                .write("hexpireat", -6, "Lets fields expire at a time in seconds since 1970.", "fast")
                .uses(UPDATE)
                .event('h', "hexpire")
                .write("hpexpireat", -6, "Lets fields expire at a time in milliseconds since 1970.", "fast")
                .uses(UPDATE)
                .event('h', "hexpire")
                .read("httl", -5, "Returns the time to live of fields, in seconds.", "fast")
                .tips("nondeterministic_output")
                .read("hpttl", -5, "Returns the time to live of fields, in milliseconds.", "fast")
                .tips("nondeterministic_output")
                .read("hexpiretime", -5, "Returns when fields expire, in seconds since 1970.", "fast")
                .read("hpexpiretime", -5, "Returns when fields expire, in milliseconds since 1970.", "fast")
                .write("hpersist", -5, "Removes the deadlines of fields.", "fast")
                .uses(UPDATE)
                .event('h', "hpersist")
                .write("hgetdel", -5, "Returns the values of fields, and deletes them.", "fast")
                .uses(TAKE)
                .event('h', "hdel")
                .write("hgetex", -5, "Returns the values of fields, and changes their deadlines.", "fast")
                .uses(READ_AND_UPDATE)
                .write("hsetex", -6, "Sets fields and their deadlines.", "denyoom", "fast")
                .uses(UPDATE)
                .all();
    }
}
