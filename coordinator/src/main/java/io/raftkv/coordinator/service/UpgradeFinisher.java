package io.raftkv.coordinator.service;

import io.raftkv.coordinator.state.Command;
import io.raftkv.coordinator.state.CommandCodec;
import io.raftkv.coordinator.state.CoordinatorState;
import io.raftkv.protocol.FeatureLevels;
import io.raftkv.raft.Completion;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.session.SessionCommand;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finishes an upgrade that no operator finishes, when all processes have run the new release for {@link FeatureLevels#QUIET_MS}. Acts on
 * the leader.
 *
 * <p>Threads: the group's loop.
 */
final class UpgradeFinisher {
    private static final Logger LOG = LoggerFactory.getLogger(UpgradeFinisher.class);
    private static final long INTERVAL_NANOS = 60_000_000_000L;

    private final RaftGroup group;
    private final CoordinatorState state;
    private boolean leading;
    private long lastCheckNanos;

    UpgradeFinisher(RaftGroup group, CoordinatorState state) {
        this.group = group;
        this.state = state;
    }

    /** @param now whether this node leads and has applied all earlier commands */
    void leading(boolean now) {
        leading = now;
        lastCheckNanos = group.loop().nowNanos();
    }

    /** To be called each second. */
    void tick() {
        long now = group.loop().nowNanos();
        if (!leading || now - lastCheckNanos < INTERVAL_NANOS) {
            return;
        }
        lastCheckNanos = now;
        FeatureLevels levels = state.levels();
        if (levels.isUnfinished()
                && levels.older().isEmpty()
                && group.clusterTimeMs() - levels.changedMs() >= FeatureLevels.QUIET_MS) {
            finish(levels);
        }
    }

    private void finish(FeatureLevels levels) {
        LOG.info(
                "all servers have run the new release for 24 hours; finishing the upgrade from feature level {} to {}",
                levels.cluster(),
                levels.newest());
        group.propose(SessionCommand.plain(CommandCodec.encode(new Command.RaiseLevel())), new Completion() {
            @Override
            public void succeeded(@Nullable Object result) {}

            @Override
            public void failed(RaftException failure) {
                LOG.info("could not finish the upgrade ({}); retrying in a minute", failure.getMessage());
            }
        });
    }
}
