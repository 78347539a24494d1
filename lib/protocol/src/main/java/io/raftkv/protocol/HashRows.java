package io.raftkv.protocol;

import io.raftkv.resp.CommandSpec;
import java.util.List;

/** The commands on hashes. */
final class HashRows {
    private HashRows() {}

    static List<CommandSpec> all() {
        return new CommandRows("hash")
                .read("hget", 3, "Returns the value of a field.", "fast")
                .read("hmget", -3, "Returns the values of fields.", "fast")
                .read("hgetall", 2, "Returns all fields and values of a hash.")
                .read("hkeys", 2, "Returns all fields of a hash.")
                .read("hvals", 2, "Returns all values of a hash.")
                .read("hlen", 2, "Returns the number of fields in a hash.", "fast")
                .read("hstrlen", 3, "Returns the length of the value of a field.", "fast")
                .read("hexists", 3, "Returns whether a hash has a field.", "fast")
                .read("hrandfield", -2, "Returns random fields of a hash.")
                .read("hscan", -3, "Returns a page of the fields and values of a hash.")
                .write("hset", -4, "Sets fields of a hash.", "denyoom", "fast")
                .write("hmset", -4, "Sets fields of a hash.", "denyoom", "fast")
                .write("hsetnx", 4, "Sets a field only if it does not exist.", "denyoom", "fast")
                .write("hdel", -3, "Deletes fields of a hash.", "fast")
                .write("hincrby", 4, "Increments the integer of a field.", "denyoom", "fast")
                .write(
                        "hincrbyfloat",
                        4,
                        "Increments the number of a field, which may have a fraction.",
                        "denyoom",
                        "fast")
                .all();
    }
}
