package io.raftkv.protocol;

import io.raftkv.protocol.CommandRows.Keys;
import io.raftkv.resp.CommandSpec;
import java.util.List;

/** The commands on lists. */
final class ListRows {
    private ListRows() {}

    static List<CommandSpec> all() {
        return new CommandRows("list")
                .read("lindex", 3, "Returns the element at an index.")
                .read("llen", 2, "Returns the number of elements.", "fast")
                .read("lrange", 4, "Returns the elements of a range.")
                .read("lpos", -3, "Returns the indexes of equal elements.")
                .write("lpush", -3, "Inserts elements at the beginning of a list.", "denyoom", "fast")
                .write("lpushx", -3, "Inserts elements at the beginning if the list exists.", "denyoom", "fast")
                .write("rpush", -3, "Appends elements to a list.", "denyoom", "fast")
                .write("rpushx", -3, "Appends elements if the list exists.", "denyoom", "fast")
                .write("lpop", -2, "Removes and returns the first elements.", "fast")
                .write("rpop", -2, "Removes and returns the last elements.", "fast")
                .write("linsert", 5, "Inserts an element before or after another one.", "denyoom")
                .write("lset", 4, "Replaces the element at an index.", "denyoom")
                .write("lrem", 4, "Removes equal elements.")
                .write("ltrim", 4, "Removes all elements outside of a range.")
                .write("rpoplpush", 3, Keys.TWO, "Moves the last element to the beginning of another list.", "denyoom")
                .write(
                        "lmove",
                        5,
                        Keys.TWO,
                        "Moves an element from one end of a list to one end of another.",
                        "denyoom")
                .write("lmpop", -4, Keys.counted(1), "Removes and returns elements of the first list.", "movablekeys")
                .write("blpop", -3, Keys.ALL_BUT_LAST, "As LPOP; waits for an element.", "noscript", "blocking")
                .write("brpop", -3, Keys.ALL_BUT_LAST, "As RPOP; waits for an element.", "noscript", "blocking")
                .write(
                        "brpoplpush",
                        4,
                        Keys.TWO,
                        "As RPOPLPUSH; waits for an element.",
                        "denyoom",
                        "noscript",
                        "blocking")
                .write("blmove", 6, Keys.TWO, "As LMOVE; waits for an element.", "denyoom", "noscript", "blocking")
                .write("blmpop", -5, Keys.counted(2), "As LMPOP; waits for an element.", "blocking", "movablekeys")
                .all();
    }
}
