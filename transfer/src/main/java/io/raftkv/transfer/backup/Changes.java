package io.raftkv.transfer.backup;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/**
 * Names the things of one kind in which a cluster differs from a backup, for the report of a restore.
 *
 * @param added those that the cluster lacks
 * @param replaced those that get the content of the backup
 * @param kept those that differ, and stay
 */
record Changes(Collection<String> added, Collection<String> replaced, Collection<String> kept) {
    Changes(Collection<String> missing, Collection<String> different, boolean replaces) {
        this(missing, replaces ? different : List.of(), replaces ? List.of() : different);
    }

    boolean isEmpty() {
        return added.isEmpty() && replaced.isEmpty() && kept.isEmpty();
    }

    /** @param remedy the options that replace what is kept */
    String describe(boolean isDone, String remedy) {
        List<String> parts = new ArrayList<>();
        if (!added.isEmpty()) {
            parts.add((isDone ? "added " : "would add ") + String.join(", ", added));
        }
        if (!replaced.isEmpty()) {
            parts.add((isDone ? "replaced " : "would replace ") + String.join(", ", replaced));
        }
        if (!kept.isEmpty()) {
            parts.add((isDone ? "kept " : "would keep ") + String.join(", ", kept) + ", unlike the backup (to replace: "
                    + remedy + ")");
        }
        return String.join("; ", parts);
    }
}
