package io.raftkv.coordinator.service;

import io.raftkv.coordinator.state.Command;
import io.raftkv.coordinator.state.CommandCodec;
import io.raftkv.coordinator.state.CoordinatorState;
import io.raftkv.coordinator.state.ServiceSession;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.Completion;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.ReadMode;
import io.raftkv.raft.session.SessionCommand;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends the sessions whose clients sent no heartbeat within their time-out. Only the leader has the times of the last
 * heartbeats. The end itself is a command, so all nodes agree on it.
 *
 * <p>Time-outs run on a {@link ListeningClock}. A new leader has received no heartbeats yet, and gives each session a full time-out.
 *
 * <p>A client counts on a full time-out from each heartbeat that is confirmed. So no heartbeat is confirmed once the end of its session
 * is proposed.
 *
 * <p>Threads: the group's loop.
 */
final class SessionExpirer {
    private static final Logger LOG = LoggerFactory.getLogger(SessionExpirer.class);
    /** The protocol demands so many of a client. */
    private static final int HEARTBEATS_PER_TIMEOUT = 3;

    /** While no heartbeat is overdue. So a pause of this process takes little more than this part of a time-out. */
    private static final int TICKS_PER_TIMEOUT = 8;

    private static final long LONGEST_PAUSE_NANOS = 1_000_000_000L;

    private final RaftGroup group;
    private final CoordinatorState state;
    private final ListeningClock clock;
    private final Map<Long, Long> lastHeartbeatNanos = new HashMap<>();
    /** Sessions whose end this node has proposed. A later leader may still commit it. */
    private final Set<Long> ending = new HashSet<>();

    private boolean leading;
    private boolean expiring;

    /** @param afterClients runs a task on the group's loop, behind the requests that the clients of this node have sent */
    SessionExpirer(RaftGroup group, CoordinatorState state, Executor afterClients) {
        this.group = group;
        this.state = state;
        clock = new ListeningClock(
                group.loop(), done -> afterClients.execute(() -> group.read(ReadMode.LEADER, () -> true, done)));
    }

    /** @param now whether this node leads and has applied all earlier commands */
    void leading(boolean now) {
        boolean wasLeading = leading;
        leading = now;
        if (now && !wasLeading) {
            ending.clear();
        }
        lastHeartbeatNanos.clear();
    }

    /** Notes heartbeats at their arrival. That can only lengthen a session, so it needs no proof that this node still leads. */
    void noteHeartbeats(Collection<Long> sessions) {
        Long now = clock.nowNanos();
        sessions.forEach(session -> lastHeartbeatNanos.replace(session, now));
    }

    /** Returns the sessions whose heartbeats must not be confirmed. */
    RespValue endedAmong(Collection<Long> sessions) {
        return RespValue.array(sessions.stream()
                .filter(session -> state.session(session) == null || ending.contains(session))
                .<RespValue>map(RespValue::integer)
                .toList());
    }

    /** Returns the time within which {@link #tick} must be called again. */
    long pauseNanos() {
        return leading ? clock.pauseNanos() : LONGEST_PAUSE_NANOS;
    }

    /** Ends the sessions that have timed out. Must also be called soon after a new session, and after a new leader. */
    void tick() {
        if (!leading) {
            return;
        }
        long now = clock.nowNanos();
        boolean isOverdue = false;
        long restNanos = LONGEST_PAUSE_NANOS;
        List<Long> silent = new ArrayList<>();
        for (ServiceSession session : state.sessions()) {
            long silentNanos = now - lastHeartbeatNanos.computeIfAbsent(session.id(), id -> now);
            long timeoutNanos = session.timeoutMs() * 1_000_000L;
            restNanos = Math.min(restNanos, timeoutNanos / TICKS_PER_TIMEOUT);
            isOverdue |= silentNanos > timeoutNanos / HEARTBEATS_PER_TIMEOUT;
            if (silentNanos > timeoutNanos || ending.contains(session.id())) {
                silent.add(session.id());
            }
        }
        clock.tick(isOverdue || !silent.isEmpty(), restNanos);
        lastHeartbeatNanos.keySet().removeIf(id -> state.session(id) == null);
        ending.removeIf(id -> state.session(id) == null);
        if (!silent.isEmpty() && !expiring) {
            expire(silent);
        }
    }

    private void expire(List<Long> silent) {
        expiring = true;
        ending.addAll(silent);
        String text = silent.stream().map(this::describe).collect(Collectors.joining(", "));
        LOG.info("ending {}: no heartbeat within the time-out", text);
        Bytes end = SessionCommand.plain(CommandCodec.encode(new Command.ExpireSessions(silent)));
        group.propose(end, new Completion() {
            @Override
            public void succeeded(@Nullable Object result) {
                expiring = false;
            }

            @Override
            public void failed(RaftException failure) {
                expiring = false; // The next check tries again if this node still leads.
                LOG.debug("could not end {}: {}", text, failure.getMessage());
            }
        });
    }

    private String describe(long id) {
        ServiceSession session = state.session(id);
        ServiceSession.Member member = session == null ? null : session.member();
        return "session " + id + (member == null ? "" : " (" + member.address().toUtf8() + ")");
    }
}
