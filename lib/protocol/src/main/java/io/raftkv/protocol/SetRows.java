package io.raftkv.protocol;

import io.raftkv.protocol.CommandRows.Keys;
import io.raftkv.resp.CommandSpec;
import java.util.List;

/** The commands on sets. */
final class SetRows {
    private SetRows() {}

    static List<CommandSpec> all() {
        return new CommandRows("set")
                .read("scard", 2, "Returns the number of members in a set.", "fast")
                .read("sismember", 3, "Returns whether a set has a member.", "fast")
                .read("smismember", -3, "Returns which of the members a set has.", "fast")
                .read("smembers", 2, "Returns all members of a set.")
                .read("srandmember", -2, "Returns random members of a set.")
                .read("sscan", -3, "Returns a page of the members of a set.")
                .read("sunion", -2, Keys.ALL, "Returns the members that at least one of the sets has.")
                .read("sinter", -2, Keys.ALL, "Returns the members that all sets have.")
                .read(
                        "sintercard",
                        -3,
                        Keys.counted(1),
                        "Returns the number of members that all sets have.",
                        "movablekeys")
                .read("sdiff", -2, Keys.ALL, "Returns the members of the first set that no other set has.")
                .write("sadd", -3, "Adds members to a set.", "denyoom", "fast")
                .write("srem", -3, "Removes members from a set.", "fast")
                .write("spop", -2, "Removes random members from a set, and returns them.", "fast")
                .write("smove", 4, Keys.TWO, "Moves a member from one set to another.", "fast")
                .write("sunionstore", -3, Keys.ALL, "Stores the union of sets.", "denyoom")
                .write("sinterstore", -3, Keys.ALL, "Stores the intersection of sets.", "denyoom")
                .write("sdiffstore", -3, Keys.ALL, "Stores the difference of sets.", "denyoom")
                .all();
    }
}
