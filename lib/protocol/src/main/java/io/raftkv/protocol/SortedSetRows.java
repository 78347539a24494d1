package io.raftkv.protocol;

import static io.raftkv.protocol.KeyUse.LOOK;
import static io.raftkv.protocol.KeyUse.OVERWRITE;
import static io.raftkv.protocol.KeyUse.READ;
import static io.raftkv.protocol.KeyUse.READ_AND_UPDATE;
import static io.raftkv.protocol.KeyUse.REMOVE;
import static io.raftkv.protocol.KeyUse.TAKE;
import static io.raftkv.protocol.KeyUse.UPDATE;

import io.raftkv.protocol.CommandRows.Keys;
import java.util.List;

/** The commands on sorted sets. */
final class SortedSetRows {
    private SortedSetRows() {}

    static List<KvRow> all() {
        CommandRows rows = new CommandRows("sorted-set");
        members(rows);
        ranges(rows);
        pops(rows);
        combinations(rows);
        return rows.all();
    }

    private static void members(CommandRows rows) {
        rows.write("zadd", -4, "Adds members with scores, or changes scores.", "denyoom", "fast")
                .uses(UPDATE)
                .event('z', "zadd")
                .differs("The score `-0` is stored as `0`. Redis does so in small sorted sets only.")
                .write("zincrby", 4, "Increments the score of a member.", "denyoom", "fast")
                .uses(READ_AND_UPDATE)
                .event('z', "zincr")
                .differs("The score `-0` is stored as `0`. Redis does so in small sorted sets only.")
                .write("zrem", -3, "Removes members.", "fast")
                .uses(REMOVE)
                .event('z', "zrem")
                .read("zcard", 2, "Returns the number of members.", "fast")
                .uses(LOOK)
                .read("zscore", 3, "Returns the score of a member.", "fast")
                .read("zmscore", -3, "Returns the scores of members.", "fast")
                .read("zrank", -3, "Returns the rank of a member, from the lowest score.", "fast")
                .read("zrevrank", -3, "Returns the rank of a member, from the highest score.", "fast")
                .read("zrandmember", -2, "Returns random members.")
                .tips("nondeterministic_output")
                .read("zscan", -3, "Returns a page of the members and their scores.")
                .tips("nondeterministic_output");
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
                .uses(OVERWRITE.at(1), READ.at(2))
                .eventIfKept('z', "zrangestore")
                .write("zremrangebyrank", 4, "Removes members by rank.")
                .uses(REMOVE)
                .event('z', "zremrangebyrank")
                .write("zremrangebyscore", 4, "Removes members by score.")
                .uses(REMOVE)
                .event('z', "zremrangebyscore")
                .write("zremrangebylex", 4, "Removes members by their bytes, if all scores are equal.")
                .uses(REMOVE)
                .event('z', "zremrangebylex");
    }

    private static void pops(CommandRows rows) {
        rows.write("zpopmin", -2, "Removes and returns the members with the lowest scores.", "fast")
                .uses(TAKE)
                .event('z', "zpopmin")
                .write("zpopmax", -2, "Removes and returns the members with the highest scores.", "fast")
                .uses(TAKE)
                .event('z', "zpopmax")
                .write(
                        "zmpop",
                        -4,
                        Keys.counted(1),
                        "Removes and returns members of the first set that has any.",
                        "movablekeys")
                .uses(TAKE.counted(1))
                .write("bzpopmin", -3, Keys.ALL_BUT_LAST, "As ZPOPMIN; waits for a member.", "blocking", "fast")
                .uses(TAKE)
                .event('z', "zpopmin")
                .differs("Of several keys with elements, the first one counts, whatever key has changed first.")
                .write("bzpopmax", -3, Keys.ALL_BUT_LAST, "As ZPOPMAX; waits for a member.", "blocking", "fast")
                .uses(TAKE)
                .event('z', "zpopmax")
                .differs("Of several keys with elements, the first one counts, whatever key has changed first.")
                .write("bzmpop", -5, Keys.counted(2), "As ZMPOP; waits for a member.", "blocking", "movablekeys")
                .uses(TAKE.counted(2))
                .differs("Of several keys with elements, the first one counts, whatever key has changed first.");
    }

    private static void combinations(CommandRows rows) {
        rows.read("zunion", -3, Keys.counted(1), "Returns the members of any of the sets.", "movablekeys")
                .uses(READ.counted(1))
                .read("zinter", -3, Keys.counted(1), "Returns the members of all sets.", "movablekeys")
                .uses(READ.counted(1))
                .read("zdiff", -3, Keys.counted(1), "Returns the members of only the first set.", "movablekeys")
                .uses(READ.counted(1))
                .read("zintercard", -3, Keys.counted(1), "Returns the number of members of all sets.", "movablekeys")
                .uses(READ.counted(1))
                .write(
                        "zunionstore",
                        -4,
                        Keys.storedCounted(),
                        "Stores the result of ZUNION.",
                        "denyoom",
                        "movablekeys")
                .uses(OVERWRITE.at(1), READ.counted(2))
                .eventIfKept('z', "zunionstore")
                .write(
                        "zinterstore",
                        -4,
                        Keys.storedCounted(),
                        "Stores the result of ZINTER.",
                        "denyoom",
                        "movablekeys")
                .uses(OVERWRITE.at(1), READ.counted(2))
                .eventIfKept('z', "zinterstore")
                .write("zdiffstore", -4, Keys.storedCounted(), "Stores the result of ZDIFF.", "denyoom", "movablekeys")
                .uses(OVERWRITE.at(1), READ.counted(2))
                .eventIfKept('z', "zdiffstore");
    }
}
