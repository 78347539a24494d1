package io.raftkv.kvserver.migration;

import io.netty.channel.EventLoop;
import io.raftkv.raft.sim.world.SimLoop;
import io.raftkv.raft.sim.world.SimWorld;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespHandler;
import io.raftkv.resp.RespValue;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The connection of a client to a {@link SimulatedServer}. Commands and replies keep their order, as on a socket. */
final class SimulatedConnection {
    /** The reply to each open command when the server has died. */
    static final RespValue LOST = RespValue.error("UNKNOWN the connection is lost");

    /** What the server has sent besides replies. */
    final List<RespValue> messages = new ArrayList<>();

    Consumer<RespValue> onMessage = messages::add;

    private final SimLoop loop;
    private final EventLoop nettyLoop;
    private final RespHandler handler;
    private final long id;
    private final boolean isPlain;
    private final RespConnection serverSide;
    private final Queue<Runnable> input = new ArrayDeque<>();
    private final List<Pending> pending = new ArrayList<>();
    private Object attachment;
    private Object user;
    private int pauses;
    private boolean isLost;

    SimulatedConnection(SimLoop loop, EventLoop nettyLoop, RespHandler handler, long id, boolean isPlain) {
        this.loop = loop;
        this.nettyLoop = nettyLoop;
        this.handler = handler;
        this.id = id;
        this.isPlain = isPlain;
        this.serverSide = Proxies.of(RespConnection.class, this::called);
        loop.execute(() -> handler.connected(serverSide));
    }

    private Object called(Object self, Method method, Object[] args) throws Throwable {
        switch (method.getName()) {
            case "attach" -> attachment = args[0];
            case "setUser" -> user = args[0];
            case "pauseInput" -> pauses++;
            case "resumeInput" ->
                loop.execute(() -> {
                    pauses--;
                    process();
                });
            case "push", "message" -> onMessage.accept((RespValue) args[0]);
            case "messageBehindReplies" -> loop.runInLoop(() -> behindReplies((RespValue) args[0]));
            default -> {
                return switch (method.getName()) {
                    case "attachment" -> attachment;
                    case "user" -> user;
                    case "eventLoop" -> nettyLoop;
                    case "id" -> id;
                    case "protocol" -> 3;
                    case "isAtSecondPort" -> isPlain;
                    case "name", "remoteAddress" -> null;
                    default -> InvocationHandler.invokeDefault(self, method, args);
                };
            }
        }
        return null;
    }

    private void behindReplies(RespValue message) {
        int at = pending.size();
        while (at > 0 && pending.get(at - 1).value == null) {
            at--;
        }
        Pending place = new Pending(new byte[0][], onMessage);
        place.value = message;
        pending.add(at, place);
        flush();
    }

    /** Sends a command, whose words are separated by spaces. Does not wait for earlier replies. */
    void send(String command, Consumer<RespValue> result) {
        send(
                Stream.of(command.split(" "))
                        .map(word -> word.getBytes(StandardCharsets.UTF_8))
                        .toArray(byte[][]::new),
                result);
    }

    void send(byte[][] args, Consumer<RespValue> result) {
        Pending reply = new Pending(args, result);
        pending.add(reply);
        if (isLost) {
            lose();
            return;
        }
        loop.execute(() -> {
            input.add(() -> handler.command(serverSide, args, reply));
            process();
        });
    }

    private void process() {
        while (pauses == 0 && !input.isEmpty()) {
            input.remove().run();
        }
    }

    boolean isLost() {
        return isLost;
    }

    /** Ends the connection, because its server has died. */
    void lose() {
        isLost = true;
        pending.forEach(reply -> reply.value = LOST);
        flush();
    }

    private void flush() {
        while (!pending.isEmpty() && pending.get(0).value != null) {
            Pending next = pending.remove(0);
            loop.world.after(SimWorld.millis(0.1), () -> next.result.accept(next.value));
        }
    }

    private final class Pending implements Reply {
        private final String command;
        private final Consumer<RespValue> result;
        private RespValue value;

        Pending(byte[][] args, Consumer<RespValue> result) {
            this.command = Stream.of(args)
                    .map(arg -> new String(arg, StandardCharsets.UTF_8))
                    .collect(Collectors.joining(" "));
            this.result = result;
        }

        @Override
        public void send(RespValue reply) {
            loop.runInLoop(() -> {
                loop.world.trace(() -> loop + " connection " + id + ": " + command + " -> " + reply);
                if (value != null && !isLost) {
                    throw loop.world.failure(command + " has two replies: " + value + " and " + reply);
                }
                value = isLost ? LOST : reply;
                flush();
            });
        }

        @Override
        public void ok() {
            send(RespValue.ok());
        }

        @Override
        public void simple(String text) {
            send(RespValue.simple(text));
        }

        @Override
        public void error(String messageWithCode) {
            send(RespValue.error(messageWithCode));
        }

        @Override
        public void integer(long number) {
            send(RespValue.integer(number));
        }

        @Override
        public void bulk(byte[] bytes) {
            send(bytes == null ? RespValue.nil() : RespValue.bulk(bytes));
        }

        @Override
        public void nil() {
            send(RespValue.nil());
        }

        @Override
        public void none() {
            nil();
        }

        @Override
        public RespConnection connection() {
            return serverSide;
        }
    }
}
