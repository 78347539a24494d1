package io.raftkv.kvserver.apply;

import io.raftkv.kvserver.command.Decimal;
import io.raftkv.protocol.Feature;
import io.raftkv.protocol.WriteStop;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.session.SessionCommand;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * Encodes and applies the entries that change the {@link WriteStops} of a shard. Each may be repeated. The step stands in place of the
 * database.
 *
 * <pre>
 * STOP owner lease   adds or renews a stop
 * RESUME owner       ends the stop of an owner. With an empty owner, it ends all lasting stops
 * EXPIRE             ends the stops whose lease is over
 * REFUSE             stands in place of a write, and has the result {@link WriteStops#PAUSED}
 * </pre>
 *
 * <p>Threads: any; no state.
 */
public final class StopEntries {
    private static final int STOP = 0;
    private static final int RESUME = 1;
    private static final int EXPIRE = 2;
    private static final int REFUSE = 3;

    private static final int MAX_STOPS = 64;

    private StopEntries() {}

    /**
     * The result of an entry.
     *
     * @param rests whether the entry has at most renewed a lease, no transaction has a lock, and no slots are on their way
     * @param shards the cluster has at least so many
     */
    public record Outcome(List<WriteStop> stops, boolean rests, int shards) {
        public static Outcome of(RespValue reply) {
            List<RespValue> row = reply.asRow(3);
            return new Outcome(
                    row.get(0).asList(WriteStop::of),
                    row.get(1).asLong() == 1,
                    row.get(2).asInt());
        }

        private RespValue toReply() {
            return RespValue.array(
                    WriteStop.toReply(stops), RespValue.integer(rests ? 1 : 0), RespValue.integer(shards));
        }
    }

    /** @param leaseMs in log time, or {@link WriteStops#LASTING} */
    public static Bytes stop(String owner, long leaseMs) {
        return plain(STOP, new byte[][] {{}, owner.getBytes(StandardCharsets.UTF_8), Decimal.bytesOf(leaseMs)});
    }

    /** @param owner empty for all lasting stops */
    public static Bytes resume(String owner) {
        return plain(RESUME, new byte[][] {{}, owner.getBytes(StandardCharsets.UTF_8)});
    }

    public static Bytes expire() {
        return plain(EXPIRE, new byte[][] {{}});
    }

    /** Returns what is proposed in place of a write that will be refused. Only the log shows whether a copy of the write was executed. */
    public static Bytes inPlaceOf(Bytes write) {
        Bytes refusal = plain(REFUSE, new byte[][] {{}});
        return SessionCommand.isInSession(write)
                ? SessionCommand.withPayload(write, refusal.slice(SessionCommand.payloadAt(refusal), refusal.length()))
                : refusal;
    }

    private static Bytes plain(int step, byte[][] args) {
        return SessionCommand.plainAround(LoggedCommand.encode(
                Feature.WRITE_STOP.level(), LoggedCommand.STOPS, step, args, SessionCommand.ROOM_BYTES));
    }

    static RespValue apply(int step, byte[][] args, EntryInfo entry, CommandLog log) {
        if (step == REFUSE) {
            return WriteStops.PAUSED;
        }
        WriteStops before = log.stops();
        String owner = args.length > 1 ? new String(args[1], StandardCharsets.UTF_8) : "";
        WriteStops after =
                switch (step) {
                    case STOP -> before.with(owner, Decimal.valueOf(args[2]), entry);
                    case RESUME -> owner.isEmpty() ? before.withoutLasting() : before.without(owner);
                    case EXPIRE -> before.withoutExpired(entry);
                    default ->
                        throw new IllegalStateException(
                                "command " + LoggedCommand.STOPS + " in the log has step " + step);
                };
        if (after.all().size() > Math.max(MAX_STOPS, before.all().size())) {
            return RespValue.error(
                    "ERR the cluster has " + MAX_STOPS + " write stops; end them with: raftkv ctl writes resume");
        }
        log.setStops(after);
        boolean rests = after.all().equals(before.all())
                && log.transactions().counts().locks() == 0
                && log.ownership().outgoing() == null;
        return new Outcome(after.all(), rests, log.feed().end().shards()).toReply();
    }
}
