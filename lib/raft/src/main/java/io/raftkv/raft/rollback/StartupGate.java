package io.raftkv.raft.rollback;

import io.raftkv.raft.Configuration;
import io.raftkv.raft.EventLoop;
import io.raftkv.raft.core.RaftCore;
import java.util.concurrent.TimeUnit;

/**
 * Keeps a replica silent after its start until a majority has accepted the boot epoch of this server, because the data
 * folder may be an older copy. Opens after a time limit in any case: the configuration of the replica may contain
 * only former members.
 *
 * <p>Threads: the group's event loop.
 */
public final class StartupGate {
    private final BootHandshake handshake;
    private final RaftCore core;
    private final EventLoop loop;
    private final long endNanos;
    private boolean isOpen;

    /** @param electionMaxMs half of the time limit */
    public StartupGate(BootHandshake handshake, RaftCore core, EventLoop loop, int electionMaxMs) {
        this.handshake = handshake;
        this.core = core;
        this.loop = loop;
        this.endNanos = loop.nowNanos() + 2 * TimeUnit.MILLISECONDS.toNanos(electionMaxMs);
    }

    /** Returns whether the replica may send messages. If not, introduces this server to the members of the group. */
    public boolean isOpen() {
        if (!isOpen) {
            isOpen = isAcceptedByMajority() || loop.nowNanos() - endNanos >= 0;
            if (!isOpen) {
                core.configuration().members().stream()
                        .filter(member -> !member.equals(core.self()))
                        .forEach(member -> handshake.greet(member.server()));
            }
        }
        return isOpen;
    }

    private boolean isAcceptedByMajority() {
        Configuration configuration = core.configuration();
        return configuration.voters().isEmpty()
                || configuration.hasQuorum(
                        voter -> voter.equals(core.self()) || handshake.isAcceptedBy(voter.server()));
    }
}
