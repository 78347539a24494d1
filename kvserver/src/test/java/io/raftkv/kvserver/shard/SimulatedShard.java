package io.raftkv.kvserver.shard;

import io.netty.channel.EventLoop;
import io.netty.channel.embedded.EmbeddedChannel;
import io.raftkv.config.HostPort;
import io.raftkv.kvserver.apply.CommandEncoder;
import io.raftkv.kvserver.apply.DataCommands;
import io.raftkv.kvserver.apply.Ownership;
import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Limits;
import io.raftkv.kvserver.command.Queued;
import io.raftkv.kvserver.command.Watched;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.View;
import io.raftkv.kvserver.resources.ServerMemory;
import io.raftkv.kvserver.shard.delivery.Delivery;
import io.raftkv.kvserver.shard.delivery.PipelineOrder;
import io.raftkv.kvserver.shard.request.BlockingCall;
import io.raftkv.kvserver.shard.request.ShardTask;
import io.raftkv.kvserver.shard.state.ShardStateMachine;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.protocol.SlotOwners;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.Completion;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.session.SessionExpiry;
import io.raftkv.raft.session.SessionMachine;
import io.raftkv.raft.sim.Service;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Runs the {@link ShardGroup} of a server in the simulator. Redirections and other replies that ask the client to repeat the command
 * become failures of the request.
 */
final class SimulatedShard implements Service<SimulatedShard.Sent> {
    /** A command that a client sends. */
    interface Sent {
        /** Returns the name of the command and its arguments. */
        List<String> words();

        /** Returns when the client closes its connection, if it has no reply; 0 for never. */
        default int leavesAfterMs() {
            return 0;
        }

        /** Returns the transaction that {@code exec} executes, or null. */
        default Transaction transaction() {
            return null;
        }
    }

    /** The name of a request for strings, as the server reads them for WATCH and GET. The reply contains each key, its version and value. */
    static final String WATCH = "watch";
    /** The name of a request that lets the replicas compare their data. */
    static final String MARK = "mark";

    /** The commands between MULTI and EXEC, and the keys that must not have changed. */
    record Transaction(List<Watched> watched, List<List<String>> commands) {}

    /**
     * A reply, and the limits of the cluster time at which the command was executed.
     *
     * @param fromMs 0 if the replica did not lead when the request arrived
     */
    record Executed(RespValue reply, long fromMs, long toMs) {}

    private static final Limits LIMITS = new Limits(1024, 1 << 16);
    private static final int LEVEL = FeatureLevel.NEWEST;
    private static final long MEMORY_BYTES = 1L << 40;
    private static final Map<String, Command> COMMANDS = new HashMap<>();

    static {
        DataCommands.all().forEach(command -> COMMANDS.put(command.spec().name(), command));
    }

    private final RaftGroup group;
    private final ShardGroup shard;
    private final ShardStateMachine state;
    private final Directory directory = new Directory();

    SimulatedShard(RaftGroup group, ShardStateMachine state, SessionMachine sessions) {
        this.group = group;
        this.state = state;
        this.shard = new ShardGroup(
                group,
                state,
                sessions,
                directory,
                directory.memory,
                (changed, before) -> {},
                SessionExpiry.DEFAULT_TTL_MS);
        shard.start();
    }

    /** Returns a command for the log, or null if it only reads. */
    static Bytes write(Sent sent) {
        try {
            if (sent.transaction() != null) {
                List<Queued> queued = sent.transaction().commands().stream()
                        .map(words -> new Queued(0, COMMANDS.get(words.get(0)), bytes(words)))
                        .toList();
                return CommandEncoder.transaction(LEVEL, sent.transaction().watched(), queued, LIMITS);
            }
            Command command = COMMANDS.get(sent.words().get(0));
            return command != null && command.isWrite()
                    ? CommandEncoder.encode(command, LEVEL, bytes(sent.words()), LIMITS)
                    : null;
        } catch (CommandException e) {
            throw new IllegalStateException(e);
        }
    }

    private static byte[][] bytes(List<String> words) {
        return words.stream().map(word -> word.getBytes(StandardCharsets.UTF_8)).toArray(byte[][]::new);
    }

    /** Returns the keys of a command, or the first key of a transaction. */
    private static Key[] keys(Sent sent) {
        List<String> words = sent.transaction() == null
                ? sent.words()
                : sent.transaction().commands().get(0);
        byte[][] args = bytes(words);
        if (words.get(0).equals(WATCH)) {
            return words.stream().skip(1).map(Key::of).toArray(Key[]::new);
        }
        try {
            return COMMANDS.get(words.get(0)).keys(args, LIMITS);
        } catch (CommandException e) {
            throw new IllegalStateException(e);
        }
    }

    @Override
    public void serve(Sent sent, Completion completion) {
        String name = sent.words().get(0);
        if (name.equals(MARK)) {
            shard.propose(state.mark(), completion);
            return;
        }
        byte[][] args = bytes(sent.words());
        Key[] keys = keys(sent);
        PipelineOrder order = new PipelineOrder();
        Reply reply = reply(sent, group.isLeader() ? group.clusterTimeMs() : 0, completion);
        Bytes write = write(sent);
        Command command = COMMANDS.get(name);
        Command.Blocking blocking = command == null ? null : command.blocking();
        if (blocking != null) {
            BlockingCall call = blockingCall(sent, blocking, args);
            new Delivery(
                            order,
                            directory,
                            ShardTask.blocking(call.keys()[0].key().hashSlot(), write, true, call),
                            reply)
                    .submit();
            if (sent.leavesAfterMs() > 0) {
                group.loop().schedule(TimeUnit.MILLISECONDS.toNanos(sent.leavesAfterMs()), order::close);
            }
        } else if (write != null) {
            new Delivery(order, directory, ShardTask.write(keys, write, true), reply).submit();
        } else if (name.equals(WATCH)) {
            new Delivery(order, directory, ShardTask.read(keys, view -> watch(view, keys)), reply).submit();
        } else {
            new Delivery(
                            order,
                            directory,
                            ShardTask.read(keys, view -> command.run(view, new Args(args, LEVEL)))
                                    .atAnyReplica(),
                            reply)
                    .submit();
        }
    }

    private static RespValue watch(View view, Key[] keys) {
        List<RespValue> items = new ArrayList<>();
        for (Key key : keys) {
            byte[] value = view.get(key);
            items.add(RespValue.bulk(key.bytes()));
            items.add(RespValue.integer(view.version(key)));
            items.add(value == null ? RespValue.nil() : RespValue.bulk(value));
        }
        return RespValue.array(items);
    }

    private static BlockingCall blockingCall(Sent sent, Command.Blocking blocking, byte[][] args) {
        Command command = COMMANDS.get(sent.words().get(0));
        try {
            long timeoutMs = blocking.timeout().ms(new Args(args, LEVEL));
            return new BlockingCall(
                    command, blocking, 0, command.keys(args, LIMITS), args, LEVEL, timeoutMs, Long.MAX_VALUE);
        } catch (CommandException e) {
            throw new IllegalStateException(e);
        }
    }

    @Override
    public void close() {
        shard.close();
    }

    /** Returns an object that implements only the methods that {@code Request} calls. */
    private Reply reply(Sent sent, long fromMs, Completion completion) {
        return proxy(Reply.class, (name, args) -> switch (name) {
            case "send" -> {
                if (sent.leavesAfterMs() > 0 && ((RespValue) args[0]).isNull()) {
                    completion.failed(new RaftException.NotLeader(null)); // A client that has left takes nothing.
                } else {
                    complete((RespValue) args[0], fromMs, completion);
                }
                yield null;
            }
            case "reserve" -> true;
            case "continued" -> null;
            case "connection" -> Connection.ONLY;
            default -> throw new UnsupportedOperationException(name);
        });
    }

    private void complete(RespValue reply, long fromMs, Completion completion) {
        if (reply instanceof RespValue.Error error) {
            switch (error.code()) {
                case "MOVED" -> {
                    long server = Long.parseLong(
                            error.message().substring(error.message().lastIndexOf(':') + 1));
                    completion.failed(new RaftException.NotLeader(new ReplicaId(server, 1)));
                    return;
                }
                case "CLUSTERDOWN", "TRYAGAIN" -> {
                    completion.failed(new RaftException.NotLeader(null));
                    return;
                }
                case "UNKNOWN" -> {
                    completion.failed(new RaftException.OutcomeUnknown(error.message()));
                    return;
                }
                default -> {}
            }
        }
        long nowMs = group.clusterTimeMs();
        // Only the time of a leader never goes back. A former leader serves its confirmed reads by its own estimate.
        completion.succeeded(new Executed(reply, group.isLeader() ? fromMs : Math.min(fromMs, nowMs), nowMs));
    }

    private interface Method {
        Object call(String name, Object[] args);
    }

    private static <T> T proxy(Class<T> type, Method method) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(),
                new Class<?>[] {type},
                (self, called, args) -> method.call(called.getName(), args)));
    }

    /** The connection of all clients. Every thread is its loop. */
    private static final class Connection {
        private static final EventLoop LOOP = new EmbeddedChannel().eventLoop();
        private static final RespConnection ONLY = proxy(RespConnection.class, (name, args) -> switch (name) {
            case "eventLoop" -> LOOP;
            case "maxReplyBytes" -> Long.MAX_VALUE;
            case "pauseInput", "resumeInput", "watchEnd" -> null; // A client sends one request at a time.
            default -> throw new UnsupportedOperationException(name);
        });
    }

    /** Servers have their ids as ports. */
    private final class Directory implements ShardFinder {
        private final ServerMemory memory = new ServerMemory(MEMORY_BYTES, MEMORY_BYTES);

        Directory() {
            memory.limitWrites(250_000, MEMORY_BYTES); // A little more than a short write may take.
        }

        @Override
        public SlotOwners owners() {
            return Ownership.ALL.owners();
        }

        @Override
        public ShardGroup group(long number) {
            return shard;
        }

        @Override
        public HostPort addressOf(long serverId) {
            return new HostPort("server", (int) serverId);
        }

        @Override
        public RespValue redirect(int number, int hashSlot) {
            return RespValue.error("CLUSTERDOWN this server has no replica");
        }

        @Override
        public RespValue leaderless(int number, int hashSlot, boolean ledLast) {
            return RespValue.error("CLUSTERDOWN no leader is known");
        }
    }
}
