package io.raftkv.kvserver.shard;

import io.raftkv.kvserver.apply.AnswerCodec;
import io.raftkv.kvserver.apply.Ownership;
import io.raftkv.kvserver.engine.CacheMemory;
import io.raftkv.kvserver.engine.StoredEngine;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.StateMachine;
import io.raftkv.raft.session.SessionMachine;
import io.raftkv.raft.sim.Service;
import io.raftkv.raft.sim.Workload;
import java.io.IOException;
import java.util.Map;
import java.util.WeakHashMap;

/** A workload whose requests pass through the service of a shard. */
abstract class SimulatedWorkload<C extends SimulatedShard.Sent> implements Workload<SessionMachine, C> {
    /** Less than the data, so that pages are evicted and read again. */
    private static final int CACHE_BYTES = 20_000;

    private final Map<SessionMachine, ShardStateMachine> states = new WeakHashMap<>();

    @Override
    public SessionMachine machine() {
        return create(null);
    }

    /** A third of the servers keep the shard on disk. Another third have a thread for its data. */
    @Override
    public SessionMachine machine(Host host) throws IOException {
        return switch (host.server() % 3) {
            case 0 -> create(null);
            case 1 -> create(new ShardLoop(host.thread(), host.thread()));
            default -> createOnDisk(host);
        };
    }

    private SessionMachine create(ShardLoop loop) {
        ShardStateMachine state = new ShardStateMachine(loop);
        return add(state, state);
    }

    private SessionMachine createOnDisk(Host host) throws IOException {
        SimulatedPageWriter writer = new SimulatedPageWriter(host.thread());
        // The engine reads the clock before it waits for the writer.
        CacheMemory memory = new CacheMemory(CACHE_BYTES, () -> {
            writer.finish();
            return 0;
        });
        ShardStateMachine state = new ShardStateMachine(
                new ShardLoop(host.thread(), host.thread()),
                Ownership.ALL,
                rest -> new StoredEngine(new SimulatedStore(host.disk(), host.group()), memory, writer, rest));
        return add(state, new InlineSync(state, writer));
    }

    private SessionMachine add(ShardStateMachine state, StateMachine inGroup) {
        SessionMachine machine = new SessionMachine(inGroup, AnswerCodec.INSTANCE);
        states.put(machine, state);
        return machine;
    }

    @Override
    @SuppressWarnings("unchecked")
    public Service<C> service(RaftGroup group, SessionMachine machine) {
        return (Service<C>) (Service<?>) new SimulatedShard(group, state(machine), machine);
    }

    final ShardStateMachine state(SessionMachine machine) {
        return states.get(machine);
    }

    @Override
    public Bytes command(C call) {
        return SimulatedShard.write(call);
    }

    @Override
    public Object query(SessionMachine machine, C call) {
        throw new UnsupportedOperationException("the service of the shard reads");
    }

    @Override
    public int hashEvery() {
        return 4;
    }
}
