package io.raftkv.kvserver.shard;

import io.raftkv.kvserver.apply.Ownership;
import io.raftkv.kvserver.shard.state.ShardStateMachine;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.session.SessionMachine;
import io.raftkv.raft.sim.Service;
import io.raftkv.raft.sim.Workload;
import java.io.IOException;
import java.util.Map;
import java.util.WeakHashMap;

/** A workload whose requests pass through the service of a shard. */
abstract class SimulatedWorkload<C extends SimulatedShard.Sent> implements Workload<SessionMachine, C> {
    private final Map<SessionMachine, ShardStateMachine> states = new WeakHashMap<>();

    @Override
    public SessionMachine machine() {
        return add(SimulatedMachine.inMemory(null, Ownership.ALL));
    }

    @Override
    public SessionMachine machine(Host host) throws IOException {
        return add(SimulatedMachine.of(host.server(), host, Ownership.ALL));
    }

    private SessionMachine add(SimulatedMachine machine) {
        states.put(machine.sessions(), machine.state());
        return machine.sessions();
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
