package io.raftkv.raft.sim.careless;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.Completion;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.ReadMode;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.session.RaftSession;
import io.raftkv.raft.session.SessionCommand;
import io.raftkv.raft.session.SessionLimits;
import io.raftkv.raft.session.SessionLink;
import io.raftkv.raft.session.SessionOptions;
import io.raftkv.raft.sim.world.SimWorld;
import java.util.Comparator;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.LongStream;

/** Calls each method of a group and of a session, with completions and queries that do mischief. */
final class CarelessCalls {
    private static final SessionOptions SESSION = new SessionOptions(16, 3000, 100);

    private final SimWorld world;
    private final Ledger ledger;
    private final CarelessMachine.Mischief mischief;
    private final RaftGroup group;
    private final CarelessMachine machine;
    private final int servers;
    private RaftSession session;

    CarelessCalls(
            SimWorld world,
            Ledger ledger,
            CarelessMachine.Mischief mischief,
            RaftGroup group,
            CarelessMachine machine,
            int servers) {
        this.world = world;
        this.ledger = ledger;
        this.mischief = mischief;
        this.group = group;
        this.machine = machine;
        this.servers = servers;
    }

    /** Makes one call at random. Threads: any, also inside a callback. */
    void any() {
        switch (world.random.nextInt(20)) {
            case 0 -> group.takeSnapshot(completion(ledger.begin("takeSnapshot"), index -> {}));
            case 1 -> changeMembers();
            case 2 -> withoutResult();
            case 3, 4, 5 -> read();
            case 6, 7, 8, 9 -> inSession();
            case 10, 11, 12, 13 -> {
                long call = ledger.begin("forward");
                group.forward(SessionCommand.plain(CarelessMachine.bytes(call)), command(call));
            }
            default -> propose();
        }
    }

    void propose() {
        long call = ledger.begin("propose");
        group.propose(SessionCommand.plain(CarelessMachine.bytes(call)), command(call));
    }

    private void read() {
        long atLeast = ledger.acknowledged();
        Supplier<Long> query = () -> {
            mischief.inside("query", 0.2);
            return machine.count();
        };
        group.read(
                world.chance(0.5) ? ReadMode.LEADER : ReadMode.ANY,
                query,
                completion(ledger.begin("read"), count -> ledger.check((Long) count >= atLeast, "a read is stale")));
    }

    /** Only adds servers, so that no replica has to be dropped. */
    private void changeMembers() {
        int count = 3 + world.random.nextInt(servers - 2);
        SortedSet<ReplicaId> voters = new TreeSet<>(Comparator.reverseOrder());
        LongStream.rangeClosed(1, count).forEach(server -> voters.add(new ReplicaId(server, 1)));
        if (count > 3 && world.chance(0.1)) {
            group.changeMembers(voters, count, completion(ledger.begin("changeMembers"), none -> {}));
        } else {
            group.askWhetherRemoved(voters);
        }
        voters.clear();
    }

    private void withoutResult() {
        if (world.chance(0.1)) {
            group.transferLeadership(new ReplicaId(1 + world.random.nextInt(servers), 1));
        } else {
            group.setListener((leader, term, ready) -> mischief.inside("listener", 0.3));
        }
    }

    private void inSession() {
        if (session == null) {
            await(
                    "openSession",
                    RaftSession.open(link(), group.loop(), SESSION, "careless").thenAccept(opened -> session = opened));
        } else if (world.chance(0.02)) {
            RaftSession closing = session;
            session = null;
            await("closeSession", closing.close());
        } else {
            long call = ledger.begin("session");
            session.run(CarelessMachine.bytes(call), command(call));
        }
    }

    private void await(String name, CompletionStage<?> stage) {
        long call = ledger.begin(name);
        stage.whenComplete(
                (result, failure) -> ledger.end(call, failure == null ? null : (RaftException) failure.getCause()));
    }

    /** Returns a link that may throw before and after it has sent a request. */
    private SessionLink link() {
        return new SessionLink() {
            private void send(Bytes command, Completion completion) {
                mischief.inside("link", 0.05);
                group.forward(command, completion);
                mischief.inside("link", 0.05);
            }

            @Override
            public void register(String label, Completion completion) {
                send(SessionCommand.register(label, SessionLimits.DEFAULT), completion);
            }

            @Override
            public void command(long id, long sequence, long ackedBelow, Bytes command, Completion completion) {
                send(SessionCommand.command(id, sequence, ackedBelow, command), completion);
            }

            @Override
            public void close(long id, Completion completion) {
                send(SessionCommand.close(id), completion);
            }
        };
    }

    private Completion command(long call) {
        return completion(call, position -> ledger.acknowledged((Long) position, call));
    }

    private Completion completion(long call, Consumer<Object> check) {
        return new Completion() {
            @Override
            public void succeeded(Object result) {
                check.accept(result);
                ledger.end(call, null);
                mischief.inside("completion", 0.2);
            }

            @Override
            public void failed(RaftException failure) {
                ledger.end(call, failure);
                mischief.inside("completion", 0.2);
            }
        };
    }
}
