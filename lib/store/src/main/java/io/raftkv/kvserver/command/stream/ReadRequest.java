package io.raftkv.kvserver.command.stream;

import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Decimal;
import io.raftkv.kvserver.command.Errors;
import io.raftkv.kvserver.command.WaitingTime;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.protocol.Feature;
import io.raftkv.resp.RespValue;
import java.util.List;

/**
 * The arguments of XREAD or XREADGROUP.
 *
 * @param most the highest number of entries from each stream
 * @param group the index of the group, which the consumer follows; 0 for XREAD
 * @param isAcknowledged whether delivered entries do not become pending
 * @param claimMs the time after which the consumer takes over a pending entry, or {@link #NO_CLAIM}
 * @param firstKey the index of the first key; the ids follow the keys
 */
record ReadRequest(
        Args args,
        long timeoutMs,
        long most,
        int group,
        boolean isAcknowledged,
        long claimMs,
        int firstKey,
        int streams) {

    static final long NO_CLAIM = -1;

    static ReadRequest of(Args args, boolean needsGroup) throws CommandException {
        long timeoutMs = Command.Timeout.NO_WAIT;
        long most = Long.MAX_VALUE;
        int group = 0;
        boolean isAcknowledged = false;
        long claimMs = NO_CLAIM;
        for (int i = 1; i < args.count(); i++) {
            int behind = args.count() - i - 1;
            if (args.is(i, "BLOCK") && behind >= 1) {
                timeoutMs = WaitingTime.ofMs(args.get(++i));
            } else if (args.is(i, "COUNT") && behind >= 1) {
                long count = args.integer(++i);
                most = count <= 0 ? Long.MAX_VALUE : count;
            } else if (args.is(i, "GROUP") && behind >= 2) {
                checkIsGroupOption(needsGroup, "GROUP");
                group = i + 1;
                i += 2;
            } else if (args.is(i, "NOACK")) {
                checkIsGroupOption(needsGroup, "NOACK");
                isAcknowledged = true;
            } else if (args.is(i, "CLAIM") && behind >= 1 && args.has(Feature.REDIS_8)) {
                checkIsGroupOption(needsGroup, "CLAIM");
                claimMs = Decimal.parse(args.get(++i), "ERR min-idle-time is not an integer or out of range");
                if (claimMs < 0) {
                    throw new CommandException("ERR min-idle-time must be a positive integer");
                }
            } else if (!args.is(i, "STREAMS") || behind == 0) {
                break;
            } else if (behind % 2 != 0) {
                throw new CommandException(
                        args.has(Feature.REDIS_8) ? unbalanced(needsGroup) : EarlyStreams.UNBALANCED);
            } else if (needsGroup && group == 0) {
                throw new CommandException("ERR Missing GROUP option for XREADGROUP");
            } else {
                return new ReadRequest(args, timeoutMs, most, group, isAcknowledged, claimMs, i + 1, behind / 2);
            }
        }
        throw new CommandException(Errors.SYNTAX);
    }

    private static String unbalanced(boolean needsGroup) {
        return "ERR Unbalanced '" + (needsGroup ? "xreadgroup" : "xread") + "' list of streams: for each stream key an "
                + (needsGroup ? "ID or '>'" : "ID, '+', or '$'") + " must be specified.";
    }

    private static void checkIsGroupOption(boolean needsGroup, String option) throws CommandException {
        if (!needsGroup) {
            throw new CommandException(
                    "ERR The " + option + " option is only supported by XREADGROUP. You called XREAD instead.");
        }
    }

    byte[] name(int stream) {
        return args.get(firstKey + stream);
    }

    Key key(int stream) {
        return args.key(firstKey + stream);
    }

    byte[] id(int stream) {
        return args.get(firstKey + streams + stream);
    }

    /** Returns the reply of both commands. */
    static RespValue reply(List<RespValue> namesAndEntries) {
        return namesAndEntries.isEmpty() ? RespValue.nullArray() : new RespValue.PairedMap(namesAndEntries);
    }
}
