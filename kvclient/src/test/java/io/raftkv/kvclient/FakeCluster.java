package io.raftkv.kvclient;

import static org.awaitility.Awaitility.await;

import io.raftkv.config.HostPort;
import io.raftkv.protocol.KeySlot;
import io.raftkv.protocol.ScriptError;
import io.raftkv.protocol.WrongShard;
import io.raftkv.resp.ConnectionCommands;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespHandler;
import io.raftkv.resp.RespServer;
import io.raftkv.resp.RespValue;
import java.net.BindException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;

/**
 * Simulates a coordinator and KV servers with real sockets and one map of keys for all servers. A script may replace the reply to a
 * command. A command that is repeated in a session gets its first reply; the script and the log do not see the repetition. Script
 * and log contain the command alone, also if it was sent in a session.
 *
 * <p>Threads: the servers' loops. Tests may use all members on any thread.
 */
final class FakeCluster implements AutoCloseable {
    /** Decides what happens to a command. Null executes the command. */
    interface Script {
        Action on(int server, List<String> command);
    }

    /** The reaction of a server to a command. */
    interface Action {
        Action DROP_CONNECTION = (connection, reply) -> connection.close();
        Action NEVER_ANSWER = (connection, reply) -> {};

        static Action answer(String error) {
            return (connection, reply) -> reply.error(error);
        }

        void run(RespConnection connection, Reply reply);
    }

    final int shards;
    final List<Integer> leaders = new CopyOnWriteArrayList<>();
    final List<String> log = new CopyOnWriteArrayList<>();
    final Map<String, String> data = new ConcurrentSkipListMap<>();
    volatile Script script = (server, command) -> null;
    /** Decides what happens to RKV.SESSION. */
    volatile Script sessionScript = (server, command) -> null;
    /** Decides what the coordinator does with ROUTING. */
    volatile Script coordinatorScript = (server, command) -> null;
    /** The feature level in the reply to ROUTING. */
    volatile int level;
    /** The reply to RKV.MARK; at first that of release 0.4. */
    volatile RespValue markReply = RespValue.error("ERR unknown command 'RKV.MARK'");
    /** Whether the coordinator has no leader. */
    volatile boolean coordinatorIsStale;
    /** Servers that never reply, as if their hosts were cut off. */
    final Set<Integer> silent = ConcurrentHashMap.newKeySet();
    /** Selects the commands whose reply is lost, because the connection breaks. */
    volatile Predicate<List<String>> losesAnswer = command -> false;
    /** The replies of each open session, by number. */
    final Map<String, Map<Long, RespValue>> sessions = new ConcurrentHashMap<>();
    /** The largest distance between the number of a command and the first unacknowledged number. */
    final AtomicLong widest = new AtomicLong();

    private final AtomicInteger sessionsOpened = new AtomicInteger();
    private final List<RespServer> servers = new ArrayList<>();
    private final RespServer coordinator;
    private final Set<Integer> stopped = ConcurrentHashMap.newKeySet();
    private final ConnectionCommands basics = new ConnectionCommands(Map.of());

    FakeCluster(int shards, int serverCount) throws BindException {
        this.shards = shards;
        for (int i = 0; i < serverCount; i++) {
            int server = i;
            servers.add(RespServer.builder()
                    .handler(new RespHandler() {
                        @Override
                        public void command(RespConnection connection, byte[][] args, Reply reply) {
                            serve(server, connection, args, reply);
                        }

                        @Override
                        public void inputEnded(RespConnection connection) {
                            connection.close();
                        }
                    })
                    .start());
        }
        for (int i = 0; i < shards; i++) {
            leaders.add(i % serverCount);
        }
        coordinator = RespServer.builder().handler(this::coordinate).start();
    }

    KvClientConfig config() {
        return KvClientConfig.of("127.0.0.1:" + coordinator.port()).withRequestTimeoutMs(60_000);
    }

    /**
     * Returns a client whose requests end after half a second. On a busy machine a request may end before it is sent, so tests repeat
     * their requests until the expected failure.
     */
    KvClient hastyClient() {
        return await().ignoreExceptions()
                .until(() -> KvClient.connect(config().withRequestTimeoutMs(500)), connected -> true);
    }

    HostPort address(int server) {
        return new HostPort("127.0.0.1", servers.get(server).port());
    }

    /** Returns a configuration with the addresses of KV servers only. */
    KvClientConfig configOfServers() {
        return KvClientConfig.of(address(0) + "," + address(1)).withRequestTimeoutMs(60_000);
    }

    void stopCoordinator() {
        if (stopped.add(-1)) {
            coordinator.close();
        }
    }

    void stop(int server) {
        if (stopped.add(server)) {
            servers.get(server).close();
        }
    }

    /** Returns the number of received commands that contain a text. */
    long count(String commandPrefix) {
        return log.stream().filter(line -> line.contains(commandPrefix)).count();
    }

    private void coordinate(RespConnection connection, byte[][] args, Reply reply) {
        List<String> words = words(args);
        if (words.get(0).equals("ROUTING")) {
            Action scripted = coordinatorScript.on(-1, words);
            if (scripted == null) {
                reply.send(routing(coordinatorIsStale));
            } else {
                scripted.run(connection, reply);
            }
        } else if (!basics.handle(connection, args, reply)) {
            reply.error("ERR unknown command " + words.get(0));
        }
    }

    private RespValue routing(boolean isStale) {
        List<RespValue> slots = new ArrayList<>();
        leaders.forEach(leader -> slots.add(
                leader < 0 ? RespValue.nil() : RespValue.bulk(address(leader).toString())));
        List<RespValue> all = new ArrayList<>();
        for (int i = 0; i < servers.size(); i++) {
            all.add(RespValue.bulk(address(i).toString()));
        }
        return RespValue.map(
                RespValue.bulk("stale"),
                RespValue.integer(isStale ? 1 : 0),
                RespValue.bulk("level"),
                RespValue.integer(level),
                RespValue.bulk("version"),
                RespValue.integer(1),
                RespValue.bulk("shards"),
                RespValue.array(Collections.nCopies(shards, RespValue.integer(1))),
                RespValue.bulk("groups"),
                RespValue.map(RespValue.bulk("1"), RespValue.array(all)),
                RespValue.bulk("slots"),
                RespValue.array(slots));
    }

    private void serve(int server, RespConnection connection, byte[][] args, Reply reply) {
        if (silent.contains(server)) {
            return;
        }
        List<String> words = words(args);
        if (words.get(0).equals("ROUTING")) {
            reply.send(routing(true));
            return;
        }
        if (words.get(0).equals(ScriptError.ASK)) {
            reply.send(markReply);
            return;
        }
        boolean once = words.get(0).equals("RKV.ONCE");
        Map<Long, RespValue> answers =
                once ? sessions.get(words.get(2).replace(String.valueOf(WrongShard.HANDLED), "")) : null;
        if (once && answers == null) {
            reply.error("SESSIONEXPIRED there is none");
        } else if (once) {
            long number = Long.parseLong(words.get(3));
            long ackedBelow = Long.parseLong(words.get(4));
            widest.accumulateAndGet(number - ackedBelow + 1, Math::max);
            answers.keySet().removeIf(answered -> answered < ackedBelow);
            RespValue known = answers.get(number);
            if (known != null) {
                reply.send(known);
            } else {
                execute(server, connection, words.subList(5, words.size()), reply, answers, number);
            }
        } else if (!basics.handle(connection, args, reply)) {
            execute(server, connection, words, reply, new ConcurrentHashMap<>(), 0);
        }
    }

    private void execute(
            int server,
            RespConnection connection,
            List<String> words,
            Reply reply,
            Map<Long, RespValue> answers,
            long number) {
        log.add(server + " " + String.join(" ", words));
        boolean session = words.get(0).equals("RKV.SESSION");
        Action scripted = (session ? sessionScript : script).on(server, words);
        if (scripted != null) {
            scripted.run(connection, reply);
            return;
        }
        RespValue answer = session ? session(words) : fromMap(words);
        answers.put(number, answer);
        if (losesAnswer.test(words)) {
            connection.close();
        } else {
            reply.send(answer);
        }
    }

    private RespValue session(List<String> words) {
        if (words.get(1).equals("OPEN")) {
            String name = "1-" + sessionsOpened.incrementAndGet();
            sessions.put(name, new ConcurrentHashMap<>());
            return RespValue.bulk(name);
        }
        if (words.get(1).equals("ACK")) {
            long ackedBelow = Long.parseLong(words.get(4));
            sessions.get(words.get(3)).keySet().removeIf(answered -> answered < ackedBelow);
            return RespValue.ok();
        }
        sessions.remove(words.get(3));
        return RespValue.ok();
    }

    private RespValue fromMap(List<String> words) {
        String key = words.size() > 1 ? words.get(1) : "";
        return switch (words.get(0)) {
            case "RKV.ACROSS", "WATCH", "MULTI" -> RespValue.ok();
            case "MGET" ->
                RespValue.array(words.stream()
                        .skip(1)
                        .map(each -> RespValue.nullableBulk(data.get(each)))
                        .toList());
            case "MSET" -> {
                for (int i = 1; i < words.size(); i += 2) {
                    data.put(words.get(i), words.get(i + 1));
                }
                yield RespValue.ok();
            }
            case "GET" -> data.containsKey(key) ? RespValue.bulk(data.get(key)) : RespValue.nil();
            case "SET" -> {
                data.put(key, words.get(2));
                yield RespValue.ok();
            }
            case "APPEND" ->
                RespValue.integer(data.merge(key, words.get(2), String::concat).length());
            case "GETDEL" -> RespValue.bulk(data.remove(key));
            case "DEL" -> RespValue.integer(data.remove(key) == null ? 0 : 1);
            case "EXISTS" -> RespValue.integer(data.containsKey(key) ? 1 : 0);
            case "INCRBY" ->
                RespValue.integer(Long.parseLong(
                        data.merge(key, words.get(2), (a, b) -> Long.toString(Long.parseLong(a) + Long.parseLong(b)))));
            case "RKV.SCAN" -> scan(Long.parseLong(key));
            default -> RespValue.error("ERR unknown command '" + words.get(0) + "'");
        };
    }

    // Returns one hash slot per page. The cursor 0 ends the scan.
    private RespValue scan(long cursor) {
        int slot = (int) (cursor >>> 48);
        List<RespValue> keys = new ArrayList<>();
        data.keySet().stream().filter(key -> KeySlot.of(key) == slot).forEach(key -> keys.add(RespValue.bulk(key)));
        int next = data.keySet().stream()
                .mapToInt(KeySlot::of)
                .filter(other -> other > slot)
                .min()
                .orElse(KeySlot.SLOTS);
        String end = next == KeySlot.SLOTS ? "0" : Long.toString((long) next << 48);
        return RespValue.array(RespValue.bulk(end), RespValue.array(keys));
    }

    private static List<String> words(byte[][] args) {
        List<String> words = new ArrayList<>();
        for (byte[] arg : args) {
            words.add(new String(arg, StandardCharsets.UTF_8));
        }
        return words;
    }

    @Override
    public void close() {
        stopCoordinator();
        for (int i = 0; i < servers.size(); i++) {
            stop(i);
        }
    }
}
