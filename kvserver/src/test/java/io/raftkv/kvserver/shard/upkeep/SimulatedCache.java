package io.raftkv.kvserver.shard.upkeep;

import io.raftkv.config.EvictionPolicy;
import io.raftkv.config.EvictionSettings;
import io.raftkv.kvserver.apply.AnswerCodec;
import io.raftkv.kvserver.apply.CommandEncoder;
import io.raftkv.kvserver.apply.DataCommands;
import io.raftkv.kvserver.apply.Ownership;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Limits;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.View;
import io.raftkv.kvserver.resources.ServerMemory;
import io.raftkv.kvserver.shard.FakeGroup;
import io.raftkv.kvserver.shard.loop.Unobserved;
import io.raftkv.kvserver.shard.state.ShardStateMachine;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.EventLoop;
import io.raftkv.raft.MemoryState;
import io.raftkv.raft.StateMachine;
import io.raftkv.raft.session.SessionMachine;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** The eviction of servers that hold the same shards, on one thread and on virtual time. */
final class SimulatedCache {
    static final int MAX_BYTES = 2 << 20;

    private static final Limits LIMITS = new Limits(1024, 1 << 16);
    private static final Command SET = DataCommands.all().stream()
            .filter(command -> command.spec().name().equals("set"))
            .findFirst()
            .orElseThrow();

    private final Loop loop = new Loop();
    private final List<ServerMemory> servers = new ArrayList<>();

    /** @param limitsDisk whether {@code maxdisk-mb} is the limit, as with the engine on disk */
    SimulatedCache(int serverCount, boolean limitsDisk) {
        for (int i = 0; i < serverCount; i++) {
            ServerMemory memory = new ServerMemory(limitsDisk ? 1 << 28 : MAX_BYTES, 1 << 30);
            memory.cache().begin(EvictionSettings.NONE, () -> FeatureLevel.NEWEST, limitsDisk);
            servers.add(memory);
        }
    }

    void use(EvictionPolicy policy) {
        EvictionSettings settings = EvictionSettings.NONE.withPolicy(policy).withMaxdiskMb(MAX_BYTES >> 20);
        servers.forEach(memory -> memory.cache().change(settings));
    }

    void run(long ms) {
        loop.advance(ms);
    }

    /** Lets time pass while no server runs. */
    void standStill(long ms) {
        loop.nowNanos += TimeUnit.MILLISECONDS.toNanos(ms);
    }

    /** Adds a shard. The servers lead in turn, by the number of the shard. */
    Shard shard(int number) {
        return new Shard(number);
    }

    final class Shard implements StateMachine {
        final FakeGroup group;

        private final List<SessionMachine> replicas = new ArrayList<>();
        private final ServerMemory memory;
        private ShardStateMachine state;
        private KeyEviction eviction;

        private Shard(int number) {
            group = new FakeGroup(number, loop, this);
            memory = servers.get(number % servers.size());
            for (ServerMemory server : servers) {
                ShardStateMachine replica = new ShardStateMachine(null, Ownership.ALL, server);
                replicas.add(new SessionMachine(replica, AnswerCodec.INSTANCE));
                if (server == memory) {
                    state = replica;
                    eviction = new KeyEviction(group, replica, server);
                    eviction.start(() -> {});
                } else {
                    FakeGroup follower = new FakeGroup(number, loop, replica);
                    follower.lead(FakeGroup.OTHER, 1, false);
                    new KeyEviction(follower, replica, server).start(() -> {});
                }
            }
        }

        /** Writes a key, and returns true; or returns false if the write must wait for room. */
        boolean set(String key, int bytes, long seconds) throws CommandException {
            eviction.beforeWrite();
            if (memory.state() != MemoryState.FREE) {
                eviction.writeWaits();
                return false;
            }
            byte[][] args = Stream.of("set", key, "x".repeat(bytes), "EX", Long.toString(seconds))
                    .map(word -> word.getBytes(StandardCharsets.UTF_8))
                    .toArray(byte[][]::new);
            group.propose(CommandEncoder.encode(SET, FeatureLevel.NEWEST, args, LIMITS), Unobserved.INSTANCE);
            return true;
        }

        /** Returns whether a key exists, and notes its use. */
        boolean touch(String key) {
            View view = state.engine().read(0, group.clusterTimeMs());
            boolean exists = view.contains(Key.of(key));
            if (exists) {
                view.use(Key.of(key));
            }
            return exists;
        }

        long size() {
            return state.engine().size();
        }

        @Override
        public Object apply(EntryInfo entry, Bytes command) {
            Object result = null;
            for (SessionMachine replica : replicas) {
                result = replica.apply(entry, command);
            }
            return result;
        }

        @Override
        public FrozenState freeze() {
            throw new UnsupportedOperationException("not used here");
        }

        @Override
        public Runnable load(InputStream in) {
            throw new UnsupportedOperationException("not used here");
        }
    }

    /** Runs a task at once, or behind the one that is running. */
    private static final class Loop implements EventLoop {
        private record Timer(long nanos, int order, Runnable task) {}

        private final ArrayDeque<Runnable> tasks = new ArrayDeque<>();
        private final PriorityQueue<Timer> timers =
                new PriorityQueue<>(Comparator.comparingLong(Timer::nanos).thenComparingInt(Timer::order));
        private long nowNanos = TimeUnit.DAYS.toNanos(20_000);
        private int order;

        void advance(long ms) {
            long end = nowNanos + TimeUnit.MILLISECONDS.toNanos(ms);
            while (!timers.isEmpty() && timers.peek().nanos <= end) {
                Timer timer = timers.remove();
                nowNanos = Math.max(nowNanos, timer.nanos);
                execute(timer.task);
            }
            nowNanos = end;
        }

        @Override
        public void execute(Runnable task) {
            tasks.add(task);
            if (tasks.size() == 1) {
                for (; !tasks.isEmpty(); tasks.remove()) {
                    tasks.element().run();
                }
            }
        }

        @Override
        public boolean inLoop() {
            return true;
        }

        @Override
        public long nowNanos() {
            return nowNanos;
        }

        @Override
        public long wallClockMs() {
            return TimeUnit.NANOSECONDS.toMillis(nowNanos);
        }

        @Override
        public Scheduled schedule(long delayNanos, Runnable task) {
            Timer timer = new Timer(nowNanos + delayNanos, order++, task);
            timers.add(timer);
            return () -> timers.remove(timer);
        }
    }
}
