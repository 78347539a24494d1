package io.raftkv.kvserver.command.set;

import io.raftkv.kvserver.command.Members;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.function.Predicate;

/** Combines sets. All sets have the same order of members, and the result has this order too. */
enum SetOperation {
    /** Merges the sets, so that it remembers no members. */
    UNION {
        @Override
        void run(List<Members> sets, Predicate<byte[]> visitor) {
            PriorityQueue<Members.Cursor> cursors = new PriorityQueue<>(Members::compare);
            for (Members set : sets) {
                if (!set.isEmpty()) {
                    addNext(cursors, set.at(0));
                }
            }
            boolean wantsMore = true;
            while (wantsMore && !cursors.isEmpty()) {
                Members.Cursor lowest = cursors.remove();
                wantsMore = visitor.test(lowest.member());
                while (!cursors.isEmpty() && Members.compare(cursors.element(), lowest) == 0) {
                    addNext(cursors, cursors.remove());
                }
                addNext(cursors, lowest);
            }
        }
    },
    /** Looks for the members of the smallest set in the others. */
    INTERSECTION {
        @Override
        void run(List<Members> sets, Predicate<byte[]> visitor) {
            List<Members> bySize = new ArrayList<>(sets);
            bySize.sort(Comparator.comparingLong(Members::size));
            select(bySize, true, visitor);
        }
    },
    /** Looks for the members of the first set in the others. */
    DIFFERENCE {
        @Override
        void run(List<Members> sets, Predicate<byte[]> visitor) {
            select(sets, false, visitor);
        }
    };

    /**
     * Visits the members of the result.
     *
     * @param sets at least one
     * @param visitor returns whether it wants more members
     */
    abstract void run(List<Members> sets, Predicate<byte[]> visitor);

    private static void addNext(PriorityQueue<Members.Cursor> cursors, Members.Cursor cursor) {
        if (cursor.next()) {
            cursors.add(cursor);
        }
    }

    /** Visits the members of the first set that all other sets have, or that no other set has. */
    private static void select(List<Members> sets, boolean inOthers, Predicate<byte[]> visitor) {
        Members first = sets.get(0);
        List<Members> others = sets.subList(1, sets.size());
        if (first.isEmpty()) {
            return;
        }
        boolean wantsMore = true;
        for (Members.Cursor at = first.at(0); wantsMore && at.next(); ) {
            if (have(others, at, inOthers)) {
                wantsMore = visitor.test(at.member());
            }
        }
    }

    /** Returns whether all sets have the member of the cursor, or whether none has it. */
    private static boolean have(List<Members> sets, Members.Cursor member, boolean expected) {
        for (Members set : sets) {
            if (set.contains(member) != expected) {
                return false;
            }
        }
        return true;
    }
}
