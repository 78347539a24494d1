package io.raftkv.kvserver.shard.request;

import io.raftkv.kvserver.apply.StopEntries;
import io.raftkv.kvserver.apply.StoppedCommands;
import io.raftkv.kvserver.apply.WriteStops;
import io.raftkv.kvserver.resources.ServerMemory;
import io.raftkv.kvserver.shard.loop.Unobserved;
import io.raftkv.kvserver.shard.state.ShardStateMachine;
import io.raftkv.protocol.StopText;
import io.raftkv.protocol.WriteStop;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.RaftGroup;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Takes the writes that have met a {@link WriteStops write stop} at a leader. A lasting stop refuses them. Otherwise they wait without a limit,
 * and the leader ends the stops whose lease is over.
 *
 * <p>Threads: the loop of the shard.
 */
public final class StoppedWrites {
    private static final long CHECK_NANOS = TimeUnit.SECONDS.toNanos(1);
    /** Up to this size of the waiting writes, their connections are still read. So the server notices a client that has given up. */
    private static final long WATCHED_BYTES = 1 << 20;

    private static final RespValue LEFT =
            RespValue.error("TRYAGAIN the command was not executed, because the client has left during a pause");

    private final RaftGroup group;
    private final ShardStateMachine state;
    private final ServerMemory memory;
    private final Consumer<Request> again;

    private List<Request> waiting = new ArrayList<>();
    private long waitingBytes;
    private boolean leads;
    private boolean hasTimer;

    /** @param again gets a write for another attempt, and must keep the order of arrival */
    public StoppedWrites(RaftGroup group, ShardStateMachine state, ServerMemory memory, Consumer<Request> again) {
        this.group = group;
        this.state = state;
        this.memory = memory;
        this.again = again;
    }

    private WriteStops stops() {
        return state.log().stops();
    }

    /** Returns whether a write must not be proposed now. */
    public boolean covers(Bytes write) {
        return !(stops().isEmpty() && waiting.isEmpty()) && StoppedCommands.contain(write);
    }

    /** Takes a write that was not executed. */
    public void add(Request request) {
        WriteStop lasting = stops().lasting();
        if (lasting != null) {
            request.replyWith(StopText.refusal(lasting));
        } else if (request.isRepeatedBySender()) {
            request.replyWith(WriteStops.PAUSED);
        } else if (!leads || stops().isEmpty() && waiting.isEmpty()) {
            again.accept(request);
        } else if (memory.hold(request.bytes())) {
            waiting.add(request);
            waitingBytes += request.bytes();
            if (waitingBytes > WATCHED_BYTES) {
                request.holdClient();
            }
        } else {
            request.replyWith(RespValue.error(
                    WriteStops.PAUSED.errorMessage() + ", and " + memory.heldRequests.refusal(request.bytes())));
        }
    }

    /** Removes a write. Returns false if it does not wait here. */
    public boolean remove(Request request) {
        boolean isRemoved = waiting.remove(request);
        if (isRemoved) {
            forget(request);
        }
        return isRemoved;
    }

    private void forget(Request request) {
        memory.release(request.bytes());
        waitingBytes -= request.bytes();
    }

    /** @param isLeader false also for a replica that has ended */
    public void leaderChanged(boolean isLeader) {
        leads = isLeader;
        check();
    }

    /** Ends the waiting of the writes that can go on. Must be called after each change of the stops. */
    public void check() {
        boolean goOn = !leads || stops().isEmpty() || stops().lasting() != null;
        List<Request> all = waiting;
        waiting = new ArrayList<>();
        for (Request request : all) {
            if (request.reply().connection().isClosing()) {
                forget(request);
                request.replyWith(LEFT);
            } else if (goOn) {
                forget(request);
                // The pause is no overload, and no delay of the command.
                request.arrived(request.arrival(), group.loop().nowNanos());
                request.reply().continued();
                again.accept(request);
            } else {
                waiting.add(request);
            }
        }
        if (leads && !hasTimer && stops().hasLease()) {
            hasTimer = true;
            group.loop().schedule(CHECK_NANOS, this::expire);
        }
    }

    private void expire() {
        hasTimer = false;
        if (leads && stops().hasLease()) {
            group.proposeUsingReserve(StopEntries.expire(), Unobserved.INSTANCE); // The next check repeats it.
        }
        check();
    }
}
