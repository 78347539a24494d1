package io.raftkv.protocol;

import static io.raftkv.protocol.KeyUse.INSERT;
import static io.raftkv.protocol.KeyUse.LOOK;
import static io.raftkv.protocol.KeyUse.OVERWRITE;
import static io.raftkv.protocol.KeyUse.READ;
import static io.raftkv.protocol.KeyUse.REMOVE;
import static io.raftkv.protocol.KeyUse.TAKE;

import io.raftkv.protocol.CommandRows.Keys;
import java.util.List;

/** The commands on sets. */
final class SetRows {
    private SetRows() {}

    static List<KvRow> all() {
        return new CommandRows("set")
                .read("scard", 2, "Returns the number of members in a set.", "fast")
                .uses(LOOK)
                .read("sismember", 3, "Returns whether a set has a member.", "fast")
                .uses(LOOK)
                .read("smismember", -3, "Returns which of the members a set has.", "fast")
                .read("smembers", 2, "Returns all members of a set.")
                .tips("nondeterministic_output_order")
                .differs("The members have no particular order. Redis sorts small sets of integers.")
                .read("srandmember", -2, "Returns random members of a set.")
                .tips("nondeterministic_output")
                .differs("The members have no particular order. Redis sorts small sets of integers.")
                .read("sscan", -3, "Returns a page of the members of a set.")
                .tips("nondeterministic_output")
                .differs("The members have no particular order. Redis sorts small sets of integers.")
                .read("sunion", -2, Keys.ALL, "Returns the members that at least one of the sets has.")
                .tips("nondeterministic_output_order")
                .read("sinter", -2, Keys.ALL, "Returns the members that all sets have.")
                .tips("nondeterministic_output_order")
                .read(
                        "sintercard",
                        -3,
                        Keys.counted(1),
                        "Returns the number of members that all sets have.",
                        "movablekeys")
                .uses(READ.counted(1))
                .read("sdiff", -2, Keys.ALL, "Returns the members of the first set that no other set has.")
                .tips("nondeterministic_output_order")
                .write("sadd", -3, "Adds members to a set.", "denyoom", "fast")
                .uses(INSERT)
                .event('s', "sadd")
                .write("srem", -3, "Removes members from a set.", "fast")
                .uses(REMOVE)
                .event('s', "srem")
                .write("spop", -2, "Removes random members from a set, and returns them.", "fast")
                .uses(TAKE)
                .event('s', "spop")
                .tips("nondeterministic_output")
                .differs("The members have no particular order. Redis sorts small sets of integers.")
                .write("smove", 4, Keys.TWO, "Moves a member from one set to another.", "fast")
                .uses(TAKE.at(1), INSERT.at(2))
                .write("sunionstore", -3, Keys.ALL, "Stores the union of sets.", "denyoom")
                .uses(OVERWRITE.at(1), READ.from(2))
                .eventIfKept('s', "sunionstore")
                .write("sinterstore", -3, Keys.ALL, "Stores the intersection of sets.", "denyoom")
                .uses(OVERWRITE.at(1), READ.from(2))
                .eventIfKept('s', "sinterstore")
                .write("sdiffstore", -3, Keys.ALL, "Stores the difference of sets.", "denyoom")
                .uses(OVERWRITE.at(1), READ.from(2))
                .eventIfKept('s', "sdiffstore")
                .all();
    }
}
