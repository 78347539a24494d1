package io.raftkv.protocol;

import io.raftkv.protocol.CommandRows.Keys;
import io.raftkv.resp.CommandSpec;
import java.util.List;

/** The commands on sorted sets. */
final class SortedSetRows {
    private SortedSetRows() {}

    static List<CommandSpec> all() {
        CommandRows rows = new CommandRows("sorted-set");
        members(rows);
        ranges(rows);
        pops(rows);
        combinations(rows);
        return rows.all();
    }

    private static void members(CommandRows rows) {
        rows.write("zadd", -4, "Adds members with scores, or changes scores.", "denyoom", "fast")
                .write("zincrby", 4, "Increments the score of a member.", "denyoom", "fast")
                .write("zrem", -3, "Removes members.", "fast")
                .read("zcard", 2, "Returns the number of members.", "fast")
                .read("zscore", 3, "Returns the score of a member.", "fast")
                .read("zmscore", -3, "Returns the scores of members.", "fast")
                .read("zrank", 3, "Returns the rank of a member, from the lowest score.", "fast")
                .read("zrevrank", 3, "Returns the rank of a member, from the highest score.", "fast")
                .read("zrandmember", -2, "Returns random members.")
                .read("zscan", -3, "Returns a page of the members and their scores.");
    }

    private static void ranges(CommandRows rows) {
        rows.read("zrange", -4, "Returns members by rank, by score, or by their bytes.")
                .read("zrevrange", -4, "Returns members by rank, from the highest score.")
                .read("zrangebyscore", -4, "Returns members by score.")
                .read("zrevrangebyscore", -4, "Returns members by score, from the highest.")
                .read("zrangebylex", -4, "Returns members by their bytes, if all scores are equal.")
                .read("zrevrangebylex", -4, "Returns members by their bytes, in the reverse order.")
                .read("zcount", 4, "Returns the number of members with scores in a range.", "fast")
                .read("zlexcount", 4, "Returns the number of members whose bytes are in a range.", "fast")
                .write("zrangestore", -5, Keys.TWO, "Stores the result of ZRANGE.", "denyoom")
                .write("zremrangebyrank", 4, "Removes members by rank.")
                .write("zremrangebyscore", 4, "Removes members by score.")
                .write("zremrangebylex", 4, "Removes members by their bytes, if all scores are equal.");
    }

    private static void pops(CommandRows rows) {
        rows.write("zpopmin", -2, "Removes and returns the members with the lowest scores.", "fast")
                .write("zpopmax", -2, "Removes and returns the members with the highest scores.", "fast")
                .write(
                        "zmpop",
                        -4,
                        Keys.counted(1),
                        "Removes and returns members of the first set that has any.",
                        "movablekeys")
                .write(
                        "bzpopmin",
                        -3,
                        Keys.ALL_BUT_LAST,
                        "As ZPOPMIN; waits for a member.",
                        "noscript",
                        "blocking",
                        "fast")
                .write(
                        "bzpopmax",
                        -3,
                        Keys.ALL_BUT_LAST,
                        "As ZPOPMAX; waits for a member.",
                        "noscript",
                        "blocking",
                        "fast")
                .write("bzmpop", -5, Keys.counted(2), "As ZMPOP; waits for a member.", "blocking", "movablekeys");
    }

    private static void combinations(CommandRows rows) {
        rows.read("zunion", -3, Keys.counted(1), "Returns the members of any of the sets.", "movablekeys")
                .read("zinter", -3, Keys.counted(1), "Returns the members of all sets.", "movablekeys")
                .read("zdiff", -3, Keys.counted(1), "Returns the members of only the first set.", "movablekeys")
                .read("zintercard", -3, Keys.counted(1), "Returns the number of members of all sets.", "movablekeys")
                .write(
                        "zunionstore",
                        -4,
                        Keys.storedCounted(),
                        "Stores the result of ZUNION.",
                        "denyoom",
                        "movablekeys")
                .write(
                        "zinterstore",
                        -4,
                        Keys.storedCounted(),
                        "Stores the result of ZINTER.",
                        "denyoom",
                        "movablekeys")
                .write("zdiffstore", -4, Keys.storedCounted(), "Stores the result of ZDIFF.", "denyoom", "movablekeys");
    }
}
