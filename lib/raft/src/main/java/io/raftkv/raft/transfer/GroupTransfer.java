package io.raftkv.raft.transfer;

import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.core.Input;
import io.raftkv.raft.core.RaftCore;
import io.raftkv.raft.replica.Replica;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Transfers the leadership of one group: to its preferred leader, and while the whole node drains. Threads: the group's
 * event loop.
 */
public final class GroupTransfer {
    private final Replica replica;
    private final RaftCore core;
    private final AtomicReference<@Nullable Replica> transferring;
    private final BooleanSupplier areProposalsDone;
    /** The preferred leader, if the core requested a transfer in this loop iteration. */
    private @Nullable ReplicaId target;

    private @Nullable NodeDrain drain;
    private boolean ledBeforeDrain;

    /**
     * @param transferring the only replica of the node that may transfer to a preferred leader now, so that the clients
     *     of few groups wait at a time
     * @param areProposalsDone whether no proposal waits for its result
     */
    public GroupTransfer(
            Replica replica, AtomicReference<@Nullable Replica> transferring, BooleanSupplier areProposalsDone) {
        this.replica = replica;
        this.core = replica.core();
        this.transferring = transferring;
        this.areProposalsDone = areProposalsDone;
    }

    /** The core requests a transfer to the preferred leader. */
    public void request(ReplicaId preferred) {
        target = preferred;
    }

    /** The node starts to drain. The replica gives up leadership, and does not campaign before {@link #endDrain}. */
    public void startDrain(NodeDrain ofNode) {
        if (replica.isClosed() || ofNode.isEnded()) {
            ofNode.settled(replica, false);
            return;
        }
        drain = ofNode;
        ledBeforeDrain = replica.isLeader();
        replica.input(new Input.StandAside(true));
    }

    /** The drain of the node has ended. */
    public void endDrain() {
        drain = null;
        replica.input(new Input.StandAside(false));
    }

    /** Starts and ends transfers. Called in each loop iteration, after all other inputs. */
    public void update(Consumer<Input> step) {
        if (target != null && transferring.compareAndSet(null, replica)) {
            step.accept(new Input.TransferLeadership(target));
        }
        target = null;
        if (!core.isTransferring()) {
            endTransfer();
        }
        // The next leader may need this replica's vote, and pending proposals need their results. So wait for both.
        if (drain != null
                && !core.canTransfer()
                && (replica.isLeader()
                        || areProposalsDone.getAsBoolean() && (core.leader() != null || !ledBeforeDrain))) {
            drain.settled(replica, replica.isLeader());
        }
    }

    private void endTransfer() {
        // Reads first, because this runs in each iteration, and a write would slow down the other event loops.
        if (transferring.get() == replica) {
            transferring.set(null);
        }
    }

    /** The replica was closed. If it led until then, its leadership was not transferred. */
    public void close() {
        endTransfer();
        if (drain != null) {
            drain.settled(replica, replica.isLeader());
        }
    }
}
