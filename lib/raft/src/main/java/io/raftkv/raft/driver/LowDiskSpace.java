package io.raftkv.raft.driver;

import io.raftkv.raft.RaftException;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.RaftOptions;
import io.raftkv.raft.core.DiskState;
import io.raftkv.raft.core.Entry;
import io.raftkv.raft.core.Message;
import io.raftkv.raft.log.SharedLog;
import io.raftkv.raft.replica.Replica;
import org.jspecify.annotations.Nullable;

/**
 * Decides what one replica still stores while disks are nearly full ({@link RaftOptions#reserveBytes}).
 *
 * <p>A leader refuses commands if its own disk or the disks of a majority have reached the reserve. Commands that {@linkplain
 * RaftGroup#proposeUsingReserve may use the reserve} get its first half. A follower cannot distinguish commands, so it stores all
 * of them in this half. After that, it stores only what a new leader needs to serve reads.
 *
 * <p>Threads: any, except {@link #update}.
 */
final class LowDiskSpace {
    private static final int RETRY_MS = 1000;

    /** A shortage often ends within so many election time-outs, because the servers shorten their logs. */
    private static final int SHORT_LIVED = 3;

    private final Replica replica;
    private final SharedLog log;
    private final RaftOptions options;
    private final Shortages shortages;
    private volatile DiskState ofMajority = DiskState.FREE;
    private volatile boolean isLacking;
    /** When {@link #ofMajority} was last {@code FREE}; valid while it is not. */
    private long sinceNanos;

    LowDiskSpace(Replica replica, NodeResources node) {
        this.replica = replica;
        this.log = node.log();
        this.options = node.raft();
        this.shortages = node.shortages();
    }

    /** Follows the state of the core. Threads: the group's event loop, in each iteration. */
    void update() {
        DiskState next = replica.core().diskOfMajority();
        if (next == DiskState.FREE && ofMajority == DiskState.FREE) {
            return;
        }
        long now = replica.loop().nowNanos();
        if (ofMajority == DiskState.FREE) {
            sinceNanos = now;
        }
        ofMajority = next;
        isLacking = next != DiskState.FREE && now - sinceNanos >= SHORT_LIVED * options.electionMaxNanos();
    }

    /** See {@link RaftGroup#lacksDiskSpace}. */
    boolean isLacking() {
        return isLacking;
    }

    /** Returns why a proposal of this size must be refused, or null. */
    RaftException.@Nullable Busy refusal(int bytes, boolean mayUseReserve) {
        if (!log.fits(bytes) || (!mayUseReserve && (log.isDiskNearlyFull() || shortages.isReclaimerBehind()))) {
            return new RaftException.Busy("the disk of this server is nearly full; free some space", RETRY_MS);
        }
        if (ofMajority == DiskState.FULL || (!mayUseReserve && ofMajority == DiskState.LOW)) {
            return new RaftException.Busy(
                    "a majority of group " + replica.groupId()
                            + " needs a server whose disk is nearly full; free some space",
                    RETRY_MS);
        }
        return null;
    }

    /** Removes the entries for which there is no room. Returns null to drop the message. Senders retry in both cases. */
    @Nullable
    Message accepted(Message message) {
        if (message instanceof Message.AppendEntries append) {
            return append.entries().isEmpty() || log.fits(append.entryBytes()) ? append : neededPart(append);
        }
        boolean isTooLarge = message instanceof Message.InstallSnapshot chunk
                && log.isDiskNearlyFull()
                && !log.fits(chunk.totalBytes() - chunk.offset());
        return isTooLarge ? null : message;
    }

    /**
     * Keeps the entries of Raft itself, which are as small as votes. Reads wait for the first entry of a leader (Raft §6.4). So the
     * commands of earlier terms may use a further quarter of the reserve.
     */
    private Message neededPart(Message.AppendEntries append) {
        int count = 0;
        long bytes = 0;
        for (Entry entry : append.entries()) {
            bytes += entry.bytes();
            boolean isOfRaft = entry.isReadable() && entry.type() != Entry.Type.COMMANDS;
            boolean isInherited = entry.term() < append.term();
            if (!isOfRaft && !(isInherited && log.fits(bytes - options.reserveBytes / 4))) {
                break;
            }
            count++;
        }
        return append.withFirstEntries(count);
    }
}
