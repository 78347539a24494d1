package io.raftkv.raft.sim.clients;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.Completion;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.ReadMode;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.StateMachine;
import io.raftkv.raft.sim.Client;
import io.raftkv.raft.sim.Operation;
import io.raftkv.raft.sim.RunCounters;
import io.raftkv.raft.sim.Service;
import io.raftkv.raft.sim.Workload;
import io.raftkv.raft.sim.cluster.SimNode;
import io.raftkv.raft.sim.cluster.SimServer;
import io.raftkv.raft.sim.world.SimWorld;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * A client of one group, which runs one operation at a time. It sends each request to the presumed leader, and to
 * another server after a refusal that guarantees that the command was not executed. It never repeats a command that may
 * have been executed.
 *
 * <p>Some clients never change their server, and only read by its lease while it leads. Other clients would avoid a
 * leader that has lost its majority.
 */
public final class SimClient<M extends StateMachine, I> implements Client {
    private static final ReadMode[] READ_MODES = ReadMode.values();
    private static final long TIMEOUT_NANOS = SimWorld.seconds(3);
    /** The duration of a quiet phase, and of the busy phase after it. */
    private static final long QUIET_PHASE_NANOS = SimWorld.seconds(4);

    private static final long LATENCY_NANOS = 300_000;

    private final SimWorld world;
    private final Workload<M, I> workload;
    private final int id;
    private final long groupId;
    private final List<SimServer> servers;
    private final double thinkNanos;
    private final boolean hasQuietPhases;
    private final boolean stays;
    private final List<Operation<I>> history;
    private final RunCounters counters;
    private int target;
    private int numbers;
    private long answers;
    private Object lastResult;
    private boolean stopping;
    /** The requests without a reply from a running server. */
    private int unanswered;

    private Attempt attempt;

    public SimClient(
            SimWorld world,
            Workload<M, I> workload,
            int id,
            long groupId,
            List<SimServer> servers,
            double thinkNanos,
            boolean hasQuietPhases,
            boolean stays,
            List<Operation<I>> history,
            RunCounters counters) {
        this.world = world;
        this.workload = workload;
        this.id = id;
        this.groupId = groupId;
        this.servers = servers;
        this.thinkNanos = thinkNanos;
        this.hasQuietPhases = hasQuietPhases;
        this.stays = stays;
        this.history = history;
        this.counters = counters;
        this.target = id % servers.size();
    }

    public void start() {
        world.after(world.exponential(thinkNanos), this::next);
    }

    /** Starts no new operations. */
    public void stop() {
        stopping = true;
    }

    /** Returns the number of operations with a known outcome. */
    public long answers() {
        return answers;
    }

    /** Returns whether each request has a reply, possibly a late one. */
    public boolean isAnswered() {
        return unanswered == 0;
    }

    public boolean isIdle() {
        return attempt == null;
    }

    private void next() {
        long nap = hasQuietPhases ? world.elapsedNanos() % (2 * QUIET_PHASE_NANOS) - QUIET_PHASE_NANOS : -1;
        if (nap >= 0 && !stopping && !servers.get(target).hasImmediateRequests()) {
            long rest = stays ? 0 : QUIET_PHASE_NANOS - nap;
            world.after(rest + world.exponential(thinkNanos), this::next);
        } else if (!stopping && attempt == null) {
            if (stays && !servers.get(target).isLeader(groupId)) {
                world.after(world.exponential(thinkNanos), this::next);
                return;
            }
            if (world.chance(0.2)) {
                // Some clients find a new leader while others still use the old one.
                moveOn(null);
            }
            I input = stays ? workload.nextRead(this) : workload.next(this);
            if (input != null) {
                run(input);
            }
        }
    }

    /** Returns whether this client stays at its server and reads by lease. */
    public boolean stays() {
        return stays;
    }

    /** Runs one operation. The client must be idle. */
    public void run(I input) {
        attempt = new Attempt(input);
        attempt.send();
    }

    /** Runs one operation, and sends it to {@code server} first. The client must be idle. */
    public void run(I input, SimServer server) {
        target = servers.indexOf(server);
        run(input);
    }

    @Override
    public int id() {
        return id;
    }

    @Override
    public long group() {
        return groupId;
    }

    @Override
    public RandomGenerator random() {
        return world.random;
    }

    @Override
    public long elapsedMs() {
        return TimeUnit.NANOSECONDS.toMillis(world.elapsedNanos());
    }

    @Override
    public long rightTimeMs() {
        return world.rightTimeMs();
    }

    @Override
    public int nextNumber() {
        return numbers++;
    }

    @Override
    public Object lastResult() {
        return lastResult;
    }

    private void finished(I input, long called, boolean answered, Object result) {
        attempt = null;
        history.add(new Operation<>(id, input, called, answered ? world.nowNanos() : Operation.NEVER, result));
        counters.operations++;
        if (workload.command(input) == null) {
            counters.reads++;
        }
        if (answered) {
            answers++;
            lastResult = result;
        } else {
            counters.unknownOutcomes++;
        }
        world.mix(answered ? 1 : 2);
        world.trace(() -> "client " + id + (answered ? " done " : " gave up ") + input + " -> " + result);
        world.after(world.exponential(thinkNanos), this::next);
    }

    /** Throws an exception sometimes, as user code may. It must affect only its own call. */
    private void throwSometimes(String what) {
        if (world.chance(0.002)) {
            throw new IllegalStateException("thrown by " + what);
        }
    }

    /** One operation, which may be sent to several servers. */
    private final class Attempt {
        private final I input;
        private final ReadMode readMode = stays ? ReadMode.LEASE : READ_MODES[world.random.nextInt(READ_MODES.length)];
        private final boolean forwards = world.chance(0.3);
        private final long called = world.nowNanos();
        private final long deadline = called + TIMEOUT_NANOS;
        /** Increases with each attempt, so that late replies to earlier attempts are recognised. */
        private int sending;

        private boolean done;

        Attempt(I input) {
            this.input = input;
        }

        void send() {
            int number = ++sending;
            boolean anyServes = workload.command(input) == null ? readMode == ReadMode.ANY : forwards;
            if (anyServes && world.chance(0.7)) {
                moveOn(null);
            }
            SimServer server = servers.get(target);
            world.after(Math.max(0, deadline - world.nowNanos()), () -> unknown(number));
            world.after(
                    world.exponential(LATENCY_NANOS),
                    () -> server.serve(node -> arrive(node, number), () -> refused(number, null)));
        }

        /** Runs the request on the event loop of the server. The reply returns through the network. */
        private void arrive(SimNode node, int number) {
            RaftGroup group = node.group(groupId);
            if (group == null) {
                world.after(world.exponential(LATENCY_NANOS), () -> refused(number, null));
                return;
            }
            node.onDeath(() -> unknown(number));
            boolean leads = node.isLeader(groupId);
            boolean byLease = readMode == ReadMode.LEASE && node.holdsLease(groupId);
            long committed = node.committedIndex(groupId);
            Service<I> service = node.service(groupId);
            Bytes command = workload.command(input);
            if (service != null) {
                service.serve(input, new Answer(number, node) {
                    @Override
                    public void succeeded(Object result) {
                        if (command == null) {
                            node.reads(groupId, committed);
                            counters.leaseReads += node.holdsLease(groupId) ? 1 : 0;
                        }
                        reply(result);
                    }
                });
            } else if (command == null) {
                Supplier<Object> query = () -> {
                    throwSometimes("a query");
                    return node.machine(groupId).read(this::query);
                };
                group.read(readMode, query, new Answer(number, node) {
                    @Override
                    public void succeeded(Object result) {
                        node.reads(groupId, committed);
                        counters.leaseReads += byLease ? 1 : 0;
                        counters.followerReads += leads || node.isLeader(groupId) ? 0 : 1;
                        reply(result);
                    }
                });
            } else {
                Answer answer = new Answer(number, node) {
                    @Override
                    public void succeeded(Object result) {
                        counters.forwards += forwards && !leads ? 1 : 0;
                        reply(workload.result(result));
                    }
                };
                if (forwards && node.machine(groupId).resultCodec() != null) {
                    group.forward(command, answer);
                } else {
                    group.propose(command, answer);
                }
            }
        }

        /** All replicas run the state machine of the workload. */
        @SuppressWarnings("unchecked")
        private Object query(StateMachine machine) {
            return workload.query((M) machine, input);
        }

        private void unknown(int number) {
            if (number == sending && !done) {
                finish(false, null);
                moveOn(null);
            }
        }

        /** The command was not executed and never will be. The client sends it to another server later. */
        private void refused(int number, ReplicaId hint) {
            if (number != sending || done) {
                return;
            }
            moveOn(hint);
            if (world.nowNanos() > deadline || stays) {
                // The operation had no effect, so the history does not contain it.
                done = true;
                attempt = null;
                world.after(world.exponential(thinkNanos), SimClient.this::next);
            } else {
                sending++;
                world.after(world.exponential(hint == null ? 50e6 : 2e6), this::send);
            }
        }

        private void finish(boolean answered, Object result) {
            done = true;
            finished(input, called, answered, result);
        }

        /** Receives the reply to one attempt. */
        private abstract class Answer implements Completion {
            private final int number;
            private final SimNode node;
            private int calls;
            private boolean open = true;

            Answer(int number, SimNode node) {
                this.number = number;
                this.node = node;
                unanswered++;
                node.onDeath(this::noLongerOpen);
            }

            final void reply(Object result) {
                back(() -> {
                    if (number == sending && !done) {
                        finish(true, result);
                    }
                });
                throwFromCompletion();
            }

            /** Services do not expect exceptions, because sending a reply throws none. */
            private void throwFromCompletion() {
                if (node.service(groupId) == null) {
                    throwSometimes("a completion");
                }
            }

            @Override
            public final void failed(RaftException failure) {
                counters.refusedWithoutSpace +=
                        String.valueOf(failure.getMessage()).contains("nearly full") ? 1 : 0;
                if (failure instanceof RaftException.OutcomeUnknown) {
                    back(() -> unknown(number));
                } else {
                    ReplicaId hint = failure instanceof RaftException.NotLeader refusal ? refusal.leader() : null;
                    back(() -> refused(number, hint));
                }
                throwFromCompletion();
            }

            private void noLongerOpen() {
                unanswered -= open ? 1 : 0;
                open = false;
            }

            private void back(Runnable task) {
                if (++calls > 1) {
                    throw world.failure(input + " has two replies from " + node);
                }
                noLongerOpen();
                if (node.isAlive()) {
                    world.at(world.presentNanos() + world.exponential(LATENCY_NANOS), null, task);
                }
            }
        }
    }

    private void moveOn(ReplicaId hint) {
        if (stays) {
            return;
        }
        target = hint == null ? world.random.nextInt(servers.size()) : (int) hint.server() - 1;
    }
}
