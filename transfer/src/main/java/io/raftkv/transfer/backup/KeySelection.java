package io.raftkv.transfer.backup;

import io.raftkv.config.DatabasePolicies;
import io.raftkv.config.DatabaseSet;
import io.raftkv.resp.Glob;
import io.raftkv.transfer.ServerLink;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * The keys of a backup that a restore writes.
 *
 * <p>Threads: immutable.
 *
 * @param databases null for all
 * @param pattern as in SCAN; null for all keys
 */
public record KeySelection(
        @Nullable DatabaseSet databases, @Nullable String pattern) {
    /** Returns whether the user has selected nothing. Only such a restore changes more than keys. */
    public boolean isWhole() {
        return databases == null && pattern == null;
    }

    /** @param database of the plain port, or {@link DatabasePolicies#CLUSTER} */
    boolean names(int database) {
        return databases == null || databases.contains(database);
    }

    /** Returns the selected databases of a backup. A shared database and {@code cluster} are two names for the same keys. */
    DatabaseSet databasesOf(Manifest backup) {
        if (databases == null) {
            return DatabaseSet.ALL;
        }
        return Manifest.leftOutWith(databases.complement(), backup.shared()).complement();
    }

    boolean matches(byte[] key) {
        if (pattern == null) {
            return true;
        }
        Glob glob = new Glob(pattern.getBytes(StandardCharsets.UTF_8));
        boolean matches = glob.matches(key);
        if (glob.isSpent()) {
            throw new IllegalArgumentException(
                    "--match takes too many steps for the key " + ServerLink.shown(key) + "; use a shorter pattern");
        }
        return matches;
    }
}
