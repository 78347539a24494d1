package io.raftkv.kvserver.shard;

import io.raftkv.kvserver.apply.Allowance;
import io.raftkv.kvserver.apply.CommandEncoder;
import io.raftkv.kvserver.apply.Recall;
import io.raftkv.kvserver.apply.WriteParts;
import io.raftkv.kvserver.command.Errors;
import io.raftkv.kvserver.resources.ServerMemory;
import io.raftkv.kvserver.shard.loop.Unobserved;
import io.raftkv.kvserver.shard.request.Request;
import io.raftkv.kvserver.shard.state.ShardIds;
import io.raftkv.kvserver.shard.state.ShardStateMachine;
import io.raftkv.kvserver.shard.upkeep.KeyEviction;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.Completion;
import io.raftkv.raft.MemoryState;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.session.SessionMachine;
import io.raftkv.resp.RequestHeap;
import io.raftkv.resp.RespValue;
import org.jspecify.annotations.Nullable;

/**
 * Proposes the writes of one shard, as far as memory, disk and earlier slow writes allow.
 *
 * <p>Threads: the loop of the shard.
 */
final class WriteProposer {
    /** The result of {@link #propose} for a write that must wait. */
    static final RespValue LATER = RespValue.error("TRYAGAIN earlier commands take long");
    /** The same, for a write that must wait for memory. */
    static final RespValue AFTER_EVICTION = RespValue.error("TRYAGAIN keys are being evicted");

    /** The same, for a write that would copy pages while little memory is left for them. */
    static final RespValue SLOWED = RespValue.error("TRYAGAIN old pages use up the memory");

    /** The copies that a request has reserved for its execution: the arguments of the replica, and the new value. */
    private static final long EXECUTED_COPIES = 2;

    private final RaftGroup group;
    private final ShardStateMachine state;
    private final ServerMemory memory;
    private final PartProposals parts;
    private final KeyEviction eviction;
    private final MemoryReports reports;
    private final StepThrottle slow = new StepThrottle();
    private final WriteBrake brake = new WriteBrake();
    /** {@link io.raftkv.kvserver.apply.CommandLog#addedBytes} when the last write of a client was proposed. */
    private long addedAtProposal;

    WriteProposer(
            RaftGroup group,
            ShardStateMachine state,
            SessionMachine sessions,
            ServerMemory memory,
            KeyEviction eviction,
            MemoryReports reports) {
        this.reports = reports;
        this.eviction = eviction;
        this.group = group;
        this.state = state;
        this.memory = memory;
        this.parts = new PartProposals(group, state, sessions);
    }

    /**
     * Proposes a write. {@link #applied} or {@link #refused} must follow its completion.
     *
     * @return null; or, if nothing was proposed, the reply, {@link #LATER}, {@link #SLOWED} or {@link #AFTER_EVICTION}
     */
    @Nullable
    RespValue propose(Request request, Bytes write, Completion completion) {
        boolean takesMemory = request.task.takesMemory();
        if (request.task.endsTransaction()) {
            proposeOwn(write, completion);
            return null;
        }
        addedAtProposal = state.log().addedBytes();
        if (takesMemory && group.lacksDiskSpace()) {
            // A held request would delay the deletions behind it.
            return FullDiskText.refusal(ShardIds.shardOf(group.id()));
        }
        eviction.beforeWrite();
        MemoryState room = memoryState();
        if (room != MemoryState.FREE && request.task.blocking() == null && canEvictionHelp()) {
            eviction.writeWaits();
            return AFTER_EVICTION; // Also a script, which may need memory.
        } else if (room != MemoryState.FREE
                && (takesMemory || request.task.blocking() == null)
                && memory.state() == MemoryState.FREE
                && reports.holds(request)) {
            return LATER;
        } else if (takesMemory && room != MemoryState.FREE) {
            Bytes refused = CommandEncoder.noMemoryInPlaceOf(write);
            if (refused == null) {
                return Errors.NO_MEMORY_REPLY;
            }
            group.propose(refused, completion);
        } else if (WriteParts.isNeeded(write)) {
            proposeInParts(write, room, completion);
        } else if (request.task.blocking() == null && isSlowed()) {
            return SLOWED;
        } else if (request.task.blocking() == null && (lacksRoomFor(write) || !slow.begin(request))) {
            return LATER; // A blocking command has its place among the others that wait, and takes few steps.
        } else if (takesMemory) {
            group.propose(allowance(room, write).before(write), completion);
        } else {
            group.proposeUsingReserve(allowance(room, write).before(write), completion);
        }
        return null;
    }

    /** Proposes a command of the server itself, whatever memory and disk allow for clients. */
    void proposeOwn(Bytes command, Completion completion) {
        if (WriteParts.isNeeded(command)) {
            proposeInParts(command, MemoryState.FREE, completion);
        } else {
            group.proposeUsingReserve(command, completion);
        }
    }

    /** The stored parts are a further copy, which the write frees before it is executed. */
    private void proposeInParts(Bytes write, MemoryState room, Completion completion) {
        parts.propose(write, () -> allowance(room, (EXECUTED_COPIES + 1) * write.length()), completion);
    }

    /** Returns whether the log has recalled the writes that were proposed until now. No further write may overtake them. */
    boolean areRecalled() {
        return Recall.covers(state.log().addedBytes() - addedAtProposal);
    }

    /** Returns whether no write would be refused for a lack of memory or disk space. */
    boolean hasRoom() {
        return memory.state() == MemoryState.FREE && !group.lacksMemory() && !group.lacksDiskSpace();
    }

    /** A long write with an earlier allowance may have taken the room that a large request has reserved. */
    private boolean lacksRoomFor(Bytes write) {
        return write.length() > RequestHeap.LARGE_BYTES
                && memory.bytesUntilClosing() < EXECUTED_COPIES * write.length();
    }

    private boolean isSlowed() {
        if (state.engine().isFrozen() && memory.isShort()) {
            return brake.holds(group.loop().nowNanos(), memory.oldPageBytes(), memory.bytesUntilPause());
        }
        brake.release();
        return false;
    }

    /** A leader whose shards are on disk also evicts for followers that keep them in memory. */
    private boolean canEvictionHelp() {
        return memory.cache().canFreeMemory()
                || memory.state() == MemoryState.FREE && memory.cache().hasCandidates();
    }

    private Allowance allowance(MemoryState room, Bytes write) {
        return allowance(room, EXECUTED_COPIES * write.length());
    }

    private Allowance allowance(MemoryState room, long reservedBytes) {
        // Scripts may use the reserve of the disk to delete data, but must not add any.
        boolean lacksDisk = room == MemoryState.FREE && group.lacksDiskSpace();
        return memory.allowance(lacksDisk ? MemoryState.FULL : room, state.log().addedBytes(), reservedBytes);
    }

    /** Returns the memory of this server. It counts as full if a server that a majority needs has no memory for more data. */
    private MemoryState memoryState() {
        MemoryState own = memory.state();
        if (own != MemoryState.FREE || !group.lacksMemory()) {
            return own;
        }
        // Makes the followers report their memory again, even if the group hibernates.
        group.read(Unobserved.INSTANCE);
        return MemoryState.FULL;
    }

    /** The log refuses a script for a full disk as it does for full memory. Returns the result with the true cause. */
    RespValue withCause(RespValue result) {
        if (!group.lacksDiskSpace() || memory.state() != MemoryState.FREE || group.lacksMemory()) {
            return result;
        }
        return result instanceof RespValue.Array unit
                ? RespValue.array(unit.items().stream().map(this::withDisk).toList())
                : withDisk(result);
    }

    private RespValue withDisk(RespValue reply) {
        return reply.isError() && reply.errorMessage().startsWith(Errors.NO_MEMORY)
                ? RespValue.error("OOM command not allowed, because " + FullDiskText.of(ShardIds.shardOf(group.id()))
                        + "." + reply.errorMessage().substring(Errors.NO_MEMORY.length()))
                : reply;
    }

    /** Notes that a write was applied. Returns whether writes that wait should be proposed now. */
    boolean applied(Request request) {
        // After a recall, a few writes are proposed at a time. Otherwise most of them would be recalled again.
        slow.applied(request, Math.max(state.log().lastSteps(), areRecalled() ? StepThrottle.MAX_STEPS : 0));
        return slow.isLow();
    }

    void refused(Request request) {
        slow.ended(request);
    }

    void leaderChanged() {
        parts.removeUnused();
    }
}
