package io.raftkv.kvserver.feed;

import io.raftkv.config.DatabaseSet;
import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Decimal;
import io.raftkv.kvserver.command.Errors;
import io.raftkv.kvserver.command.Limits;
import io.raftkv.protocol.ChangePage;
import io.raftkv.resp.CommandSpec;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * The arguments of {@code RKV.CHANGES cursor [DB list] [MATCH pattern] [COUNT n] [BLOCK ms] [DUMP]}.
 *
 * @param cursor null for the oldest record, or for the present
 * @param blockMs {@link #NO_WAIT}, or 0 to wait without a limit
 */
@SuppressWarnings("ArrayRecordComponent") // Never compared.
record ChangesRequest(
        @Nullable FeedCursor cursor,
        boolean isPresent,
        DatabaseSet databases,
        byte @Nullable [] pattern,
        int count,
        long blockMs,
        boolean asDump) {

    static final long NO_WAIT = -1;

    private static final int DEFAULT_COUNT = 100;

    static ChangesRequest parse(byte[][] args, Limits limits) throws CommandException {
        DatabaseSet databases = DatabaseSet.ALL;
        byte[] pattern = null;
        long count = DEFAULT_COUNT;
        long blockMs = NO_WAIT;
        boolean asDump = false;
        for (int at = 2; at < args.length; ) {
            String option = CommandSpec.lowerCase(args[at++]);
            if (option.equals("dump")) {
                asDump = true;
                continue;
            } else if (at == args.length) {
                throw new CommandException(Errors.SYNTAX);
            }
            byte[] value = args[at++];
            switch (option) {
                case "db" -> databases = databases(value);
                case "match" -> pattern = limits.key(value).bytes();
                case "count" -> count = atLeast(1, value, "ERR COUNT must be positive");
                case "block" -> blockMs = atLeast(0, value, "ERR timeout is negative");
                default -> throw new CommandException(Errors.SYNTAX);
            }
        }
        boolean isPresent = Args.is(args[1], ChangePage.NOW);
        FeedCursor cursor = isPresent || Args.is(args[1], ChangePage.OLDEST) ? null : FeedCursor.parse(args[1]);
        return new ChangesRequest(
                cursor, isPresent, databases, pattern, (int) Math.min(count, Integer.MAX_VALUE), blockMs, asDump);
    }

    static DatabaseSet databases(byte[] list) throws CommandException {
        try {
            return DatabaseSet.parse(new String(list, 0, Math.min(list.length, 100), StandardCharsets.ISO_8859_1));
        } catch (IllegalArgumentException e) {
            throw new CommandException("ERR " + e.getMessage());
        }
    }

    private static long atLeast(long least, byte[] text, String error) throws CommandException {
        long number = Decimal.parse(text);
        if (number < least) {
            throw new CommandException(error);
        }
        return number;
    }
}
