package io.raftkv.protocol;

import static io.raftkv.protocol.KeyUse.INSERT;
import static io.raftkv.protocol.KeyUse.LOOK;
import static io.raftkv.protocol.KeyUse.REMOVE;
import static io.raftkv.protocol.KeyUse.TAKE;
import static io.raftkv.protocol.KeyUse.UPDATE;

import io.raftkv.protocol.CommandRows.Keys;
import java.util.List;

/** The commands on lists. */
final class ListRows {
    private ListRows() {}

    static List<KvRow> all() {
        return new CommandRows("list")
                .read("lindex", 3, "Returns the element at an index.")
                .read("llen", 2, "Returns the number of elements.", "fast")
                .uses(LOOK)
                .read("lrange", 4, "Returns the elements of a range.")
                .read("lpos", -3, "Returns the indexes of equal elements.")
                .write("lpush", -3, "Inserts elements at the beginning of a list.", "denyoom", "fast")
                .uses(INSERT)
                .event('l', "lpush")
                .write("lpushx", -3, "Inserts elements at the beginning if the list exists.", "denyoom", "fast")
                .uses(INSERT)
                .event('l', "lpush")
                .write("rpush", -3, "Appends elements to a list.", "denyoom", "fast")
                .uses(INSERT)
                .event('l', "rpush")
                .write("rpushx", -3, "Appends elements if the list exists.", "denyoom", "fast")
                .uses(INSERT)
                .event('l', "rpush")
                .write("lpop", -2, "Removes and returns the first elements.", "fast")
                .uses(TAKE)
                .event('l', "lpop")
                .write("rpop", -2, "Removes and returns the last elements.", "fast")
                .uses(TAKE)
                .event('l', "rpop")
                .write("linsert", 5, "Inserts an element before or after another one.", "denyoom")
                .uses(INSERT)
                .event('l', "linsert")
                .write("lset", 4, "Replaces the element at an index.", "denyoom")
                .uses(UPDATE)
                .event('l', "lset")
                .write("lrem", 4, "Removes equal elements.")
                .uses(REMOVE)
                .event('l', "lrem")
                .write("ltrim", 4, "Removes all elements outside of a range.")
                .uses(REMOVE)
                .event('l', "ltrim")
                .write("rpoplpush", 3, Keys.TWO, "Moves the last element to the beginning of another list.", "denyoom")
                .uses(TAKE.at(1), INSERT.at(2))
                .write(
                        "lmove",
                        5,
                        Keys.TWO,
                        "Moves an element from one end of a list to one end of another.",
                        "denyoom")
                .uses(TAKE.at(1), INSERT.at(2))
                .write("lmpop", -4, Keys.counted(1), "Removes and returns elements of the first list.", "movablekeys")
                .uses(TAKE.counted(1))
                .write("blpop", -3, Keys.ALL_BUT_LAST, "As LPOP; waits for an element.", "blocking")
                .uses(TAKE)
                .event('l', "lpop")
                .differs("Of several keys with elements, the first one counts, whatever key has changed first.")
                .write("brpop", -3, Keys.ALL_BUT_LAST, "As RPOP; waits for an element.", "blocking")
                .uses(TAKE)
                .event('l', "rpop")
                .differs("Of several keys with elements, the first one counts, whatever key has changed first.")
                .write("brpoplpush", 4, Keys.TWO, "As RPOPLPUSH; waits for an element.", "denyoom", "blocking")
                .uses(TAKE.at(1), INSERT.at(2))
                .differs("Of several keys with elements, the first one counts, whatever key has changed first.")
                .write("blmove", 6, Keys.TWO, "As LMOVE; waits for an element.", "denyoom", "blocking")
                .uses(TAKE.at(1), INSERT.at(2))
                .differs("Of several keys with elements, the first one counts, whatever key has changed first.")
                .write("blmpop", -5, Keys.counted(2), "As LMPOP; waits for an element.", "blocking", "movablekeys")
                .uses(TAKE.counted(2))
                .differs("Of several keys with elements, the first one counts, whatever key has changed first.")
                .all();
    }
}
