package io.raftkv.kvserver.shard;

import io.raftkv.kvserver.apply.AnswerCodec;
import io.raftkv.kvserver.apply.Ownership;
import io.raftkv.kvserver.engine.CacheMemory;
import io.raftkv.kvserver.engine.StoredEngine;
import io.raftkv.kvserver.shard.loop.ShardLoop;
import io.raftkv.kvserver.shard.state.ShardStateMachine;
import io.raftkv.raft.session.SessionMachine;
import io.raftkv.raft.sim.Workload;
import java.io.IOException;

/** The state machine of a shard in the simulator, and the sessions around it. */
public record SimulatedMachine(ShardStateMachine state, SessionMachine sessions) {
    /** Less than the data, so that pages are evicted and read again. */
    private static final int CACHE_BYTES = 20_000;

    /** A third of the kinds keep the shard on disk. Another third have a thread for its data. */
    public static SimulatedMachine of(int kind, Workload.Host host, Ownership first) throws IOException {
        return switch (kind % 3) {
            case 0 -> inMemory(null, first);
            case 1 -> inMemory(new ShardLoop(host.thread(), host.thread()), first);
            default -> onDisk(host, first);
        };
    }

    static SimulatedMachine inMemory(ShardLoop loop, Ownership first) {
        ShardStateMachine state = new ShardStateMachine(loop, first);
        return new SimulatedMachine(state, new SessionMachine(state, AnswerCodec.INSTANCE));
    }

    private static SimulatedMachine onDisk(Workload.Host host, Ownership first) throws IOException {
        SimulatedPageWriter writer = new SimulatedPageWriter(host.thread());
        // The engine reads the clock before it waits for the writer.
        CacheMemory memory = new CacheMemory(CACHE_BYTES, () -> {
            writer.finish();
            return 0;
        });
        ShardStateMachine state = new ShardStateMachine(
                new ShardLoop(host.thread(), host.thread()),
                first,
                rest -> new StoredEngine(new SimulatedStore(host.disk(), host.group()), memory, writer, rest));
        return new SimulatedMachine(state, new SessionMachine(new InlineSync(state, writer), AnswerCodec.INSTANCE));
    }
}
