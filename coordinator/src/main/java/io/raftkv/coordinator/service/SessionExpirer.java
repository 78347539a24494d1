package io.raftkv.coordinator.service;

import io.raftkv.coordinator.state.Command;
import io.raftkv.coordinator.state.CommandCodec;
import io.raftkv.coordinator.state.CoordinatorState;
import io.raftkv.coordinator.state.ServiceSession;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.Completion;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.session.SessionCommand;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends the sessions whose clients sent no heartbeat within their time-out. Only the leader has the times of the last
 * heartbeats. The end itself is a command, so all nodes agree on it.
 *
 * <p>A new leader has received no heartbeats yet, and gives each session a full time-out. So does a leader whose process was
 * paused, because the heartbeats of that time may still be in its queues.
 *
 * <p>A client counts on a full time-out from each heartbeat that is confirmed. So no heartbeat is confirmed once the end of its session
 * is proposed.
 *
 * <p>Threads: the group's loop.
 */
final class SessionExpirer {
    private static final Logger LOG = LoggerFactory.getLogger(SessionExpirer.class);
    /** The time between two checks; it adds to the time-out. */
    static final long TICK_NANOS = 50_000_000L;
    /** A check that is this late means that the process was paused. */
    private static final long PAUSE_NANOS = 500_000_000L;

    private final RaftGroup group;
    private final CoordinatorState state;
    private final Map<Long, Long> lastHeartbeatNanos = new HashMap<>();
    /** Sessions whose end this node has proposed. A later leader may still commit it. */
    private final Set<Long> ending = new HashSet<>();

    private boolean leading;
    private boolean expiring;
    private long lastTickNanos;

    SessionExpirer(RaftGroup group, CoordinatorState state) {
        this.group = group;
        this.state = state;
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

    /** Notes heartbeats, and returns the sessions among them that have ended. */
    RespValue addHeartbeats(Collection<Long> sessions) {
        long now = group.loop().nowNanos();
        List<RespValue> ended = new ArrayList<>();
        for (long session : sessions) {
            if (state.session(session) == null || ending.contains(session)) {
                ended.add(RespValue.integer(session));
            } else {
                lastHeartbeatNanos.put(session, now);
            }
        }
        return RespValue.array(ended);
    }

    /** Ends the sessions that have timed out. To be called every {@link #TICK_NANOS}. */
    void tick() {
        long now = group.loop().nowNanos();
        boolean paused = now - lastTickNanos > PAUSE_NANOS;
        lastTickNanos = now;
        if (!leading) {
            return;
        }
        if (paused) {
            lastHeartbeatNanos.clear();
        }
        List<Long> silent = new ArrayList<>();
        for (ServiceSession session : state.sessions()) {
            long lastHeartbeat = lastHeartbeatNanos.computeIfAbsent(session.id(), id -> now);
            if (now - lastHeartbeat > session.timeoutMs() * 1_000_000L || ending.contains(session.id())) {
                silent.add(session.id());
            }
        }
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
