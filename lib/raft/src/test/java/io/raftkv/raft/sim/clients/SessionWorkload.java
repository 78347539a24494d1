package io.raftkv.raft.sim.clients;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.session.SessionReply;
import io.raftkv.raft.sim.Client;
import io.raftkv.raft.sim.Model;
import io.raftkv.raft.sim.SimFailure;
import io.raftkv.raft.sim.Workload;
import io.raftkv.raft.sim.world.StateFile;

/** Runs clients with sessions ({@link SessionClient}) in addition to the clients of {@link KvWorkload}. */
public final class SessionWorkload implements Workload<SessionKv, KvCommand> {
    /** The size of a result that may exceed a limit. */
    private static final long ONE_RESULT = 100;

    private final KvWorkload kv = new KvWorkload();
    private final boolean isDurable;

    public SessionWorkload() {
        this(false);
    }

    /** @param isDurable whether state machines keep their state on disk, and half of them run on their own executor */
    public SessionWorkload(boolean isDurable) {
        this.isDurable = isDurable;
    }

    @Override
    public SessionKv machine() {
        return new SessionKv();
    }

    @Override
    public SessionKv machine(Host host) {
        if (!isDurable) {
            return machine();
        }
        return new SessionKv(new StateFile(host.disk(), host.group()), host.server() % 2 == 0 ? host.thread() : null);
    }

    @Override
    public KvCommand next(Client client) {
        return kv.next(client);
    }

    @Override
    public KvCommand nextRead(Client client) {
        return kv.nextRead(client);
    }

    @Override
    public KvCommand last(Client client, int number) {
        return kv.last(client, number);
    }

    @Override
    public Bytes command(KvCommand input) {
        return kv.command(input);
    }

    @Override
    public Object query(SessionKv machine, KvCommand input) {
        return kv.query(machine.kv(), input);
    }

    @Override
    public Object result(Object applied) {
        return applied instanceof SessionReply ? applied : kv.result(applied);
    }

    @Override
    public int hashEvery() {
        return 4;
    }

    /** Checks that the memory of the sessions is bounded. */
    @Override
    public void check(SessionKv machine) {
        if (machine.sessions().sessions() > SessionClient.LIMITS.maxSessions()
                || machine.sessions().resultBytes() > SessionClient.LIMITS.maxTotalBytes() + ONE_RESULT) {
            throw new SimFailure(machine.sessions().sessions() + " sessions keep "
                    + machine.sessions().resultBytes() + " bytes, the limits being " + SessionClient.LIMITS);
        }
    }

    @Override
    public Model<KvCommand> model() {
        return kv;
    }
}
