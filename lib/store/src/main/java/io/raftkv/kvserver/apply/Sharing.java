package io.raftkv.kvserver.apply;

import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.Decimal;
import io.raftkv.kvserver.command.PlainDatabases;
import io.raftkv.kvserver.command.Queued;
import io.raftkv.kvserver.command.script.ScriptRights;
import io.raftkv.kvserver.engine.LimitException;
import io.raftkv.protocol.Feature;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.session.SessionCommand;
import io.raftkv.resp.RespValue;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * How far a database of the plain port is from being a view of the cluster's keys, as the log of its shard has decided. The shard refuses the
 * commands of servers that still take the database for a whole one.
 *
 * <p>Threads: immutable.
 *
 * @param database as the engine numbers it; 0 in phase {@link Phase#WHOLE}
 * @param run the highest fencing token of the steps since the writes were stopped. A later run may remove the copies of an earlier one
 */
public record Sharing(int database, Phase phase, long run) {
    public static final Sharing NONE = new Sharing(0, Phase.WHOLE, 0);

    /** The result of a write while the keys are copied. Sessions do not keep it, so the server of the client repeats the write. */
    public static final RespValue PAUSED = RespValue.error(
            "TRYAGAIN the database is being shared; if that was interrupted," + " run raftkv ctl database share again");

    private static final String CODE = "SHARED";

    /** The order is part of the format. */
    public enum Phase {
        WHOLE,
        /** Writes wait. The cluster has no copies of the keys. */
        FROZEN,
        /** Writes wait. No key was on both sides before, so an equal key of the cluster is a copy. */
        COPYING,
        /** For good. */
        SHARED
    }

    /** The order is part of the format. A step that does not fit the phase changes nothing. */
    public enum Step {
        /** Changes nothing. */
        STATE,
        /** Shares a whole database that is empty. */
        SHARE,
        FREEZE,
        COPY,
        /** Deletes the keys that were copied, and shares the database. Not after a step of a later run. */
        SWITCH,
        /** Makes a database whole again that is not shared yet. */
        OPEN
    }

    /** Encodes a step, to be executed once. Its result is the {@linkplain #toReply state} afterwards. */
    public static Bytes encode(int database, Step step, long run, long session, long sequence) {
        byte[][] args = {{}, Decimal.bytesOf(step.ordinal()), Decimal.bytesOf(run)};
        byte[] encoded = LoggedCommand.encode(
                Feature.ONE_KEYSPACE.level(), LoggedCommand.SHARING, database, args, SessionCommand.ROOM_BYTES);
        return SessionCommand.commandAround(encoded, session, sequence, sequence);
    }

    /** Returns the state after a step. */
    Sharing after(int ofStep, byte[][] args, boolean isEmpty) {
        if (phase == Phase.SHARED || phase != Phase.WHOLE && ofStep != database) {
            return this;
        }
        long ofRun = Decimal.valueOf(args[2]);
        Phase next =
                switch (Step.values()[(int) Decimal.valueOf(args[1])]) {
                    case STATE -> phase;
                    case SHARE -> phase == Phase.WHOLE && isEmpty ? Phase.SHARED : phase;
                    case FREEZE -> phase == Phase.WHOLE ? Phase.FROZEN : phase;
                    case COPY -> phase == Phase.FROZEN ? Phase.COPYING : phase;
                    case SWITCH -> phase == Phase.COPYING && ofRun >= run ? Phase.SHARED : phase;
                    case OPEN -> Phase.WHOLE;
                };
        return next == Phase.WHOLE ? NONE : new Sharing(ofStep, next, Math.max(run, ofRun));
    }

    /** Returns {@code [database, phase]}, with the number that clients use; -1 in phase {@code whole}. */
    public RespValue toReply() {
        return RespValue.array(
                RespValue.integer(PlainDatabases.forClients(database)),
                RespValue.bulk(phase.name().toLowerCase(Locale.ROOT)));
    }

    public static Sharing of(RespValue reply) {
        List<RespValue> row = reply.asRow(2);
        return new Sharing(
                PlainDatabases.inEngine((int) row.get(0).asLong()),
                Phase.valueOf(row.get(1).asText().toUpperCase(Locale.ROOT)),
                0);
    }

    public boolean isShared(int inEngine) {
        return phase == Phase.SHARED && inEngine == database;
    }

    /** Returns the result of a command that has used the shared database as a whole one. Clients never receive it. */
    public RespValue redirection() {
        return RespValue.error(CODE + " " + database);
    }

    /** Returns the database that a {@link #redirection} names, or 0 for another result. */
    public static int redirectedIn(RespValue result) {
        return result instanceof RespValue.Error error && error.message().matches(CODE + " \\d\\d?")
                ? Integer.parseInt(error.message().substring(CODE.length() + 1))
                : 0;
    }

    /** Returns the result of a write whose first command, or one of whose commands, must not begin now; or null. */
    @Nullable
    RespValue refusal(Queued call) {
        if (phase == Phase.WHOLE || call.database() != database && !isFlushAll(call)) {
            return null;
        } else if (phase == Phase.SHARED) {
            return redirection();
        }
        return !call.command().isWrite() || ScriptRights.onlyReads(call.command(), call.args()) ? null : PAUSED;
    }

    private static boolean isFlushAll(Queued call) {
        return call.command().spec().name().equals("flushall");
    }

    /**
     * Ends a write that reaches the database from another one.
     *
     * @throws LimitException if the command does so
     */
    void check(Queued call) {
        if (phase != Phase.WHOLE && (refusal(call) != null || names(call))) {
            throw new LimitException("ERR database " + PlainDatabases.forClients(database) + " is "
                    + (phase == Phase.SHARED ? "shared" : "being shared")
                    + ", so commands and scripts of other databases cannot use it");
        }
    }

    private boolean names(Queued call) {
        byte[][] args = call.args();
        byte[] number = Decimal.bytesOf(PlainDatabases.forClients(database));
        return switch (call.command().spec().name()) {
            case "move" -> Arrays.equals(args[2], number);
            case "swapdb" -> Arrays.equals(args[1], number) || Arrays.equals(args[2], number);
            case "copy" ->
                call.database() != 0
                        && IntStream.range(4, args.length)
                                .anyMatch(i -> Args.is(args[i - 1], "DB") && Arrays.equals(args[i], number));
            default -> false;
        };
    }
}
