package io.raftkv.kvserver.command.feed;

import io.raftkv.access.User;
import io.raftkv.config.DatabaseSet;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.PlainDatabases;
import io.raftkv.kvserver.engine.View;
import io.raftkv.protocol.KvCommands;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.Glob;
import org.jspecify.annotations.Nullable;

/**
 * The records that a reader wants, and may see.
 *
 * <p>Threads: immutable.
 *
 * @param pattern null for all keys
 * @param user null for all rights
 * @param shared the number of the shared database at the plain port, or -1
 */
@SuppressWarnings("ArrayRecordComponent") // Never compared.
public record FeedFilter(
        DatabaseSet databases,
        byte @Nullable [] pattern,
        @Nullable User user,
        int shared) {

    public static final CommandSpec COMMAND = KvCommands.get("rkv.changes");

    private static final int COMPARISONS_PER_STEP = 256;

    /** Returns whether the reader gets a record. Counts the steps of the pattern. */
    boolean admits(FeedRecord record, View feed) throws CommandException {
        return switch (record.kind()) {
            case KEY -> {
                byte[] key = record.key();
                yield admits(record.database(), key) && matches(key, feed);
            }
            case FLUSH -> admits(record.database(), null);
            case SWAP -> admits(record.database(), null) || admits(record.otherDatabase(), null);
            case ARRIVAL -> false;
        };
    }

    /** The keys of the cluster have the rights of database 0 at one port, and those of the shared database at the other. */
    private boolean admits(int inEngine, byte @Nullable [] key) {
        boolean isShared = inEngine == 0 && shared >= 0;
        boolean isWanted =
                databases.contains(PlainDatabases.forClients(inEngine)) || isShared && databases.contains(shared);
        return isWanted
                && (user == null
                        || user.mayRead(COMMAND, PlainDatabases.forRights(inEngine), key)
                        || isShared && user.mayRead(COMMAND, shared, key));
    }

    private boolean matches(byte[] key, View feed) throws CommandException {
        if (pattern == null) {
            return true;
        }
        Glob glob = new Glob(pattern);
        boolean matches = glob.matches(key);
        if (glob.isSpent()) {
            throw new CommandException(Glob.SPENT.errorMessage());
        }
        feed.step((glob.steps() + pattern.length) / COMPARISONS_PER_STEP);
        return matches;
    }
}
