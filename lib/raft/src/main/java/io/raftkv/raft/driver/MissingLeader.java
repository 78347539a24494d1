package io.raftkv.raft.driver;

import io.raftkv.raft.Configuration;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.core.Message;
import io.raftkv.raft.core.RaftCore;
import io.raftkv.raft.replica.Replica;
import io.raftkv.raft.transport.Transport;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Explains why a replica has no leader. A voter logs the reason once if several elections have brought none.
 *
 * <p>Threads: the group's event loop.
 */
final class MissingLeader {
    private static final Logger LOG = LoggerFactory.getLogger(MissingLeader.class);

    /** Election time-outs until the log line. A server that starts can be silent for two. */
    private static final int PATIENCE = 4;

    private final Replica replica;
    private final RaftCore core;
    private final Transport transport;
    private final long electionNanos;
    /** When each server last sent a message to this replica. Empty while there is a leader. */
    private final Map<Long, Long> receivedNanos = new HashMap<>();

    /** The servers whose last reply has shown another group with the same id. Empty while there is a leader. */
    private final Set<Long> ofOtherGroup = new HashSet<>();

    private boolean isMissing;
    private long sinceNanos;
    private boolean isLogged;

    MissingLeader(Replica replica, Transport transport, int electionMaxMs) {
        this.replica = replica;
        this.core = replica.core();
        this.transport = transport;
        this.electionNanos = TimeUnit.MILLISECONDS.toNanos(electionMaxMs);
    }

    void received(ReplicaId from, Message message) {
        if (core.leader() == null) {
            receivedNanos.put(from.server(), replica.loop().nowNanos());
            if (message instanceof Message.OtherGroup) {
                ofOtherGroup.add(from.server());
            } else if (message instanceof Message.VoteResponse) {
                ofOtherGroup.remove(from.server());
            }
        }
    }

    /** Called at least once for each election time-out. */
    void update() {
        if (core.leader() != null) {
            isMissing = false;
            receivedNanos.clear();
            ofOtherGroup.clear();
            return;
        }
        long now = replica.loop().nowNanos();
        if (!isMissing || !core.configuration().isVoter(core.self())) {
            isMissing = true;
            isLogged = false;
            sinceNanos = now;
        } else if (!isLogged && now - sinceNanos >= PATIENCE * electionNanos) {
            isLogged = true;
            LOG.warn(
                    "group {} {}: no leader for {} ms, so requests fail: {}",
                    replica.groupId(),
                    core.self(),
                    TimeUnit.NANOSECONDS.toMillis(now - sinceNanos),
                    reason());
        }
    }

    /** Returns null if there is a leader. */
    @Nullable
    String reason() {
        if (replica.failure() != null) {
            return "this replica has stopped: " + replica.failure();
        }
        if (replica.isClosed()) {
            return "this replica is closed";
        }
        if (core.leader() != null) {
            return null;
        }
        Configuration configuration = core.configuration();
        if (!configuration.isVoter(core.self())) {
            return "this replica is not a voter, and waits for a message from a leader";
        }
        List<String> reasons = new ArrayList<>();
        if (core.isRecovering()) {
            reasons.add("this replica has lost data, and does not vote until the others have elected a leader");
        }
        if (ofOtherGroup.isEmpty() && configuration.hasQuorum(voter -> problem(voter) == null)) {
            reasons.add("a majority of the voters replies, but has elected no leader yet");
        }
        configuration.members().stream()
                .filter(configuration::isVoter)
                .map(this::problem)
                .filter(Objects::nonNull)
                .forEach(reasons::add);
        return String.join("; ", reasons);
    }

    /** Returns why the vote of {@code voter} cannot arrive, or null. */
    private @Nullable String problem(ReplicaId voter) {
        if (voter.equals(core.self())) {
            return null;
        }
        if (ofOtherGroup.contains(voter.server())) {
            return "server " + Long.toHexString(voter.server()) + " belongs to another group with the same id";
        }
        String unreachable = transport.whyUnreachable(voter.server());
        Long received = receivedNanos.get(voter.server());
        boolean isSilent = received == null || replica.loop().nowNanos() - received > 2 * electionNanos;
        return unreachable == null && isSilent
                ? "no reply from server " + Long.toHexString(voter.server())
                : unreachable;
    }
}
