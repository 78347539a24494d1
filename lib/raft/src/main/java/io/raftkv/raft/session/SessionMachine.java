package io.raftkv.raft.session;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.DurableState;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.ResultCodec;
import io.raftkv.raft.StateMachine;
import io.raftkv.raft.UnsupportedFormat;
import io.raftkv.raft.replica.UserCode;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PushbackInputStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Wraps a state machine and executes the commands of sessions exactly once (Raft §6.3).
 *
 * <pre>{@code
 * SessionMachine machine = new SessionMachine(new Tickets(), ResultCodec.BYTES); // Tickets returns Bytes
 * RaftGroup group = server.openGroup(1, machine);
 * SessionExpiry.start(group, machine, SessionExpiry.DEFAULT_TTL_MS);
 * }</pre>
 *
 * <p>The commands are those of {@link SessionCommand}, the results are {@link SessionReply}. A plain command is passed
 * to the wrapped state machine, and its result is returned unchanged. The leader refuses other commands. A replica stops if
 * its log has only such commands; to add sessions to a group that exists, see {@link #addedTo}.
 *
 * <p>A session keeps the results of its commands until the client acknowledges them, within {@link SessionLimits}. If
 * all sessions together need too much memory, large results of idle sessions are dropped; a repeated command then
 * learns only that it was executed; {@link BoundedResults} spares active sessions. Commands may arrive in any order and repeatedly. The log decides which copy of a
 * command is executed, so all replicas agree.
 *
 * <p>A session ends by {@link SessionCommand#close} or, after a long idle time, by {@link SessionExpiry}. Snapshots
 * contain the sessions, followed by the state of the wrapped state machine.
 *
 * <p>If the wrapped state machine has a {@link DurableState}, the sessions are stored there.
 *
 * <p>Threads: see {@link StateMachine}.
 */
public final class SessionMachine implements StateMachine {
    /** The feature that begins the sessions of a machine from {@link #addedTo}. */
    public static final String FEATURE = "sessions";

    private final StateMachine inner;
    private final ResultCodec results;
    private final @Nullable DurableState durable;
    private final boolean isAdded;
    /** False while added sessions are not enabled. */
    private volatile boolean hasSessions;

    private SessionTable table;
    /** Log time of the last applied command. Used only by {@link SessionExpiry}; not part of the state. */
    private long lastTimeMs;

    /** @param results must accept each result of {@code inner}. Otherwise the call fails after its command was executed */
    public SessionMachine(StateMachine inner, ResultCodec results) {
        this(inner, results, false);
    }

    /**
     * Wraps the state machine of a group that runs without sessions. Restart one replica after the other with this wrapper, and keep
     * it for good. Then pass {@link #FEATURE} to {@link io.raftkv.raft.RaftGroup#enable}. Until then, the replica applies its log as one
     * without the wrapper.
     *
     * <p>Bare commands keep working, unless they begin with the byte 1, as those of {@link SessionCommand} do. Hold these back from the
     * first restart until the sessions are enabled, and send them as {@link SessionCommand#plain} from then on.
     */
    public static SessionMachine addedTo(StateMachine inner, ResultCodec results) {
        return new SessionMachine(inner, results, true);
    }

    private SessionMachine(StateMachine inner, ResultCodec results, boolean isAdded) {
        this.isAdded = isAdded;
        this.hasSessions = !isAdded;
        this.inner = inner;
        this.results = results;
        DurableState state = inner.durableState();
        this.durable = state == null ? null : new StateWithSessions(state);
        this.table = noted(new SessionTable(SessionLimits.DEFAULT, 0));
    }

    /** Returns the table, which notes its changes if they are stored. */
    private SessionTable noted(SessionTable next) {
        if (durable != null) {
            next.noteChanges();
        }
        return next;
    }

    /** Returns the approximate number of sessions. Threads: any. */
    public int sessions() {
        return table.size();
    }

    /** Returns the approximate memory of all unacknowledged results, in bytes. Threads: any. */
    public long resultBytes() {
        return table.totalBytes();
    }

    /** Returns the approximate heap memory of all sessions, in bytes. Threads: any. */
    public long heapBytes() {
        return table.heapBytes();
    }

    /** Returns the further memory that a frozen state keeps for sessions that have changed since, in bytes. Threads: any. */
    public long frozenBytes() {
        return table.frozenBytes();
    }

    /** Returns whether a command of a session was executed, so that a copy of it gets the same result. Threads: as {@link #apply}. */
    public boolean wasExecuted(Bytes command) {
        SessionRecord session = SessionCommand.isInSession(command) ? table.get(SessionCommand.session(command)) : null;
        return session != null && session.result(SessionCommand.sequence(command)) != null;
    }

    /**
     * Returns the log time of the last use of the session that has been idle longest, or {@code Long.MAX_VALUE} if
     * there is no session. Approximate while the state machine runs on its own executor; {@link SessionExpiry} only needs
     * to know when to propose a command.
     */
    long oldestTimeMs() {
        return table.oldestTimeMs();
    }

    long lastTimeMs() {
        return lastTimeMs;
    }

    @Override
    public @Nullable Executor executor() {
        return inner.executor();
    }

    @Override
    public @Nullable DurableState durableState() {
        return durable;
    }

    /** Stores the sessions with the state of the wrapped state machine. */
    private final class StateWithSessions implements DurableState {
        private final DurableState state;

        StateWithSessions(DurableState state) {
            this.state = state;
        }

        @Override
        public Map<Bytes, Bytes> records() throws IOException {
            Map<Bytes, Bytes> records = new HashMap<>(state.records());
            SessionTable stored = SessionRecords.take(records);
            if (stored == null && !records.isEmpty() && !isAdded) {
                throw new UnsupportedFormat("the state on disk does not contain sessions; " + SessionSnapshot.REMEDY);
            } else if (stored != null) {
                stored.noteChanges();
                stored.takeChanges();
                table = stored;
                lastTimeMs = stored.newestTimeMs();
            }
            return records;
        }

        @Override
        public void commit(Map<Bytes, Bytes> changed) throws IOException {
            Map<Bytes, Bytes> records = new HashMap<>(changed);
            if (hasSessions) {
                boolean inPieces = inner instanceof BoundedResults bounded && bounded.boundsResults();
                SessionRecords.putChanges(table, records, inPieces);
            }
            state.commit(records);
        }

        @Override
        public void sync() throws IOException {
            state.sync();
        }

        @Override
        public void close() {
            state.close();
        }
    }

    /** Supports {@linkplain io.raftkv.raft.RaftGroup#forward forwarding}, also of plain commands. */
    @Override
    public ResultCodec resultCodec() {
        SessionReplyCodec replies = new SessionReplyCodec(results);
        return isAdded ? new MixedReplyCodec(results, replies) : replies;
    }

    @Override
    public boolean supports(String feature) {
        return feature.equals(FEATURE) ? isAdded : inner.supports(feature);
    }

    @Override
    public void featuresChanged(Set<String> enabled) {
        hasSessions = !isAdded || enabled.contains(FEATURE);
        inner.featuresChanged(enabled);
    }

    @Override
    public void termBegins() {
        inner.termBegins();
    }

    @Override
    public boolean canApply(Bytes command) {
        int kind = SessionCommand.kindOf(command);
        return switch (kind) {
            case SessionCommand.MALFORMED -> isAdded && inner.canApply(command);
            case SessionCommand.PLAIN, SessionCommand.COMMAND, SessionCommand.OPENING ->
                hasSessions && inner.canApply(SessionCommand.payload(kind, command));
            default -> hasSessions;
        };
    }

    @Override
    public @Nullable Object apply(EntryInfo entry, Bytes command) {
        long timeMs = entry.logTimeMs();
        lastTimeMs = timeMs;
        int kind = SessionCommand.kindOf(command);
        if (!hasSessions) {
            // Bare commands often look like plain ones, and hardly ever like the other kinds.
            if (kind != SessionCommand.MALFORMED && kind != SessionCommand.PLAIN) {
                throw new IllegalStateException("the command has the form of a SessionCommand, but the sessions of"
                        + " SessionMachine.addedTo are not enabled; open the group with its former state machine");
            }
            return inner.apply(entry, command);
        }
        return switch (kind) {
            case SessionCommand.PLAIN -> inner.apply(entry, SessionCommand.payload(kind, command));
            case SessionCommand.REGISTER -> register(entry.index(), timeMs, command);
            case SessionCommand.COMMAND, SessionCommand.OPENING -> command(kind, entry, command);
            case SessionCommand.CLOSE -> close(command);
            case SessionCommand.ACKNOWLEDGE -> acknowledge(timeMs, command);
            case SessionCommand.EXPIRE -> expire(timeMs, command);
            case SessionCommand.MALFORMED -> isAdded ? inner.apply(entry, command) : SessionReply.MALFORMED;
            default -> throw new IllegalStateException("unknown command kind " + kind);
        };
    }

    /** @deprecated call {@link #apply(EntryInfo, Bytes)} */
    @Deprecated
    @Override
    @SuppressWarnings("InlineMeSuggester")
    public @Nullable Object apply(long index, long timeMs, Bytes command) {
        return apply(new EntryInfo(index, timeMs, 0), command);
    }

    @Override
    public void lookAhead(List<Bytes> commands) {
        if (!hasSessions) {
            inner.lookAhead(commands);
            return;
        }
        List<Bytes> payloads = new ArrayList<>(commands.size());
        for (Bytes command : commands) {
            int at = SessionCommand.payloadAt(command);
            if (at >= 0) {
                payloads.add(command.slice(at, command.length()));
            }
        }
        inner.lookAhead(payloads);
    }

    private SessionReply register(long index, long timeMs, Bytes command) {
        long id = table.register(index, timeMs, SessionCommand.label(command), SessionCommand.limits(command));
        return id == 0 ? SessionReply.TOO_MANY_SESSIONS : new SessionReply(SessionReply.Status.REGISTERED, id, null);
    }

    private SessionReply command(int kind, EntryInfo entry, Bytes command) {
        long timeMs = entry.logTimeMs();
        long id = SessionCommand.session(command);
        SessionRecord session = table.use(id, timeMs);
        if (session == null && kind == SessionCommand.OPENING) {
            session = table.open(id, timeMs);
            if (session == null) {
                return SessionReply.TOO_MANY_SESSIONS;
            }
        }
        if (session == null) {
            return SessionReply.NO_SESSION;
        }
        table.acknowledge(session, SessionCommand.ackedBelow(command));
        long sequence = SessionCommand.sequence(command);
        if (sequence < session.ackedBelow) {
            return SessionReply.ALREADY_ACKED;
        }
        Bytes known = session.result(sequence);
        if (isDropped(known)) {
            return SessionReply.RESULT_DROPPED;
        }
        if (known != null) {
            return repeated(known);
        }
        Bytes payload = SessionCommand.payload(SessionCommand.COMMAND, command);
        return inner instanceof BoundedResults bounded && bounded.boundsResultOf(payload)
                ? executeWithin(bounded, session, sequence, entry, payload)
                : executeAndDrop(session, sequence, entry, payload);
    }

    private SessionReply executeWithin(
            BoundedResults bounded, SessionRecord session, long sequence, EntryInfo entry, Bytes payload) {
        if (isBeyondWindow(session, sequence)) {
            return SessionReply.WINDOW_FULL;
        }
        long room = table.makeRoom(session, sequence);
        Object result = room == 0 ? BoundedResults.DECLINED : bounded.applyWithin(entry, payload, room);
        return result == BoundedResults.DECLINED ? SessionReply.GROUP_FULL : keep(session, sequence, result, false);
    }

    private SessionReply executeAndDrop(SessionRecord session, long sequence, EntryInfo entry, Bytes payload) {
        if (sequence != session.ackedBelow
                && table.totalBytes() >= table.limits().maxTotalBytes()) {
            return SessionReply.GROUP_FULL;
        }
        return isBeyondWindow(session, sequence)
                ? SessionReply.WINDOW_FULL
                : keep(session, sequence, inner.apply(entry, payload), true);
    }

    private SessionReply keep(SessionRecord session, long sequence, @Nullable Object result, boolean dropsOthers) {
        SessionReply reply = new SessionReply(SessionReply.Status.EXECUTED, 0, result);
        Bytes kept;
        try {
            kept = UserCode.get(() -> result == null || results.isKept(result) ? encode(result) : null);
        } catch (UserCode.Threw e) {
            // The command has changed the state on all replicas, so only its caller must fail.
            reply = codecFailed("encode", e);
            kept = SessionRecord.DROPPED_RESULT;
        }
        if (kept != null) {
            table.store(session, sequence, kept);
            if (dropsOthers) {
                table.dropResults();
            }
        }
        return reply;
    }

    private SessionReply repeated(Bytes known) {
        try {
            return UserCode.get(() -> new SessionReply(SessionReply.Status.REPEATED, 0, decode(known)));
        } catch (UserCode.Threw e) {
            return codecFailed("decode", e);
        }
    }

    private static SessionReply codecFailed(String method, UserCode.Threw e) {
        return new SessionReply(
                SessionReply.Status.RESULT_DROPPED, 0, "the codec could not " + method + " it: " + e.unlessFatal());
    }

    /** The first unacknowledged command never is. Without its reply, the client could not acknowledge anything. */
    private boolean isBeyondWindow(SessionRecord session, long sequence) {
        SessionLimits limits = table.limits();
        long ahead = sequence - session.ackedBelow;
        return ahead > 0 && (ahead >= limits.maxResults() || session.resultBytes() >= limits.maxResultBytes());
    }

    @SuppressWarnings("ReferenceEquality")
    private static boolean isDropped(@Nullable Bytes known) {
        return known == SessionRecord.DROPPED_RESULT;
    }

    /** Compact, because a result may be a slice of a larger array, which must not stay in memory. */
    private Bytes encode(@Nullable Object result) {
        return result == null
                ? SessionRecord.NULL_RESULT
                : results.encode(result).compact();
    }

    @SuppressWarnings("ReferenceEquality")
    private @Nullable Object decode(Bytes known) {
        return known == SessionRecord.NULL_RESULT ? null : results.decode(known);
    }

    private SessionReply acknowledge(long timeMs, Bytes command) {
        SessionRecord session = table.use(SessionCommand.session(command), timeMs);
        if (session == null) {
            return SessionReply.NO_SESSION;
        }
        table.acknowledge(session, SessionCommand.doneBelow(command));
        return SessionReply.ACKNOWLEDGED;
    }

    private SessionReply close(Bytes command) {
        table.remove(SessionCommand.session(command));
        return SessionReply.CLOSED;
    }

    private SessionReply expire(long timeMs, Bytes command) {
        int expired = table.expire(SessionCommand.ttlMs(command), timeMs, SessionCommand.most(command));
        return new SessionReply(SessionReply.Status.SESSIONS_EXPIRED, 0, expired);
    }

    @Override
    public FrozenState freeze() {
        // First, because the table would stay frozen after an exception.
        FrozenState state = inner.freeze();
        return hasSessions ? new Frozen(table, new SessionSnapshot(table), state) : state;
    }

    private record Frozen(SessionTable table, SessionSnapshot sessions, FrozenState state) implements FrozenState {
        @Override
        public void writeTo(OutputStream out) throws IOException {
            sessions.writeTo(out);
            state.writeTo(out);
        }

        @Override
        public void close() {
            table.thaw();
            state.close();
        }
    }

    @Override
    public void clear() {
        table = noted(new SessionTable(SessionLimits.DEFAULT, 0));
        inner.clear();
    }

    @Override
    public Runnable load(InputStream source) throws IOException {
        PushbackInputStream in = new PushbackInputStream(source, SessionSnapshot.HEADER_BYTES);
        boolean withSessions = !isAdded || SessionSnapshot.begins(in);
        SessionTable loaded = withSessions ? SessionSnapshot.read(in) : new SessionTable(SessionLimits.DEFAULT, 0);
        Runnable swap = inner.load(in);
        return () -> {
            if (withSessions != hasSessions) {
                throw new IllegalStateException("the group has had sessions from its beginning; use the constructor of"
                        + " SessionMachine, not addedTo");
            }
            table = noted(loaded);
            lastTimeMs = loaded.newestTimeMs();
            swap.run();
        };
    }
}
