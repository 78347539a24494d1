package io.raftkv.transfer.mirror;

import static io.raftkv.transfer.ServerLink.word;

import io.raftkv.protocol.KeySlot;
import io.raftkv.resp.RespValue;
import io.raftkv.transfer.ServerLink;
import io.raftkv.transfer.redis.RedisScan;
import io.raftkv.transfer.redis.RedisSource;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The connections to the target of a mirror. Commands are pipelined, and those of one key keep their order. No command is repeated: after any
 * exception, the caller closes this object.
 *
 * <p>Threads: one.
 */
final class Target implements AutoCloseable {
    private static final int MAX_COMMANDS = 4_000;
    /** Commands leave together, because each single one would cost a system call on both sides. */
    private static final int BATCH_COMMANDS = 500;

    private static final long MAX_BYTES = 8 << 20;
    private static final int DEFAULT_BULK_BYTES = 512 << 20;
    /** The codes of errors that come again, unless someone changes the data or the target. */
    private static final Set<String> LASTING = Set.of("ERR", "WRONGTYPE", "NOPERM", "NOAUTH", "CROSSSLOT");

    private final Pairing pairing;
    private final RedisSource.Nodes nodes;
    private final Map<Place, ServerLink> links = new HashMap<>();
    private final List<Call> unsent = new ArrayList<>();
    /** Also contains the unsent calls. */
    private final Queue<Call> unanswered = new ArrayDeque<>();

    private long unansweredBytes;
    /** Null unless the connections belong to a {@link Mirror}. */
    private final @Nullable Fence fence;

    /** The target cannot store something, or the user lacks a right. */
    static final class Refusal extends IOException {
        private static final long serialVersionUID = 1L;

        Refusal(String message) {
            super(message);
        }
    }

    /**
     * What the target accepts.
     *
     * @param rdbVersion the highest version of a payload for RESTORE
     * @param bulkBytes the longest argument
     */
    record Abilities(boolean isRaftKv, int rdbVersion, int bulkBytes) {
        /** That of Redis 7.0, which has brought functions and the counters of streams. */
        static final int REDIS_7 = 10;

        /** Valkey reports the version 7.2 of Redis, and refuses the payloads of later ones. */
        private static int rdbVersionOf(String redisVersion) {
            Matcher numbers = Pattern.compile("(\\d{1,3})\\.(\\d{1,3}).*").matcher(redisVersion);
            int release = numbers.matches()
                    ? 1_000 * Integer.parseInt(numbers.group(1)) + Integer.parseInt(numbers.group(2))
                    : 0;
            return release >= 8_008 ? 14 : release >= 7_004 ? 12 : release >= 7_000 ? REDIS_7 : 9;
        }

        /** Returns the length of the parts of large values. One RESTORE is much quicker than the commands for parts. */
        int partBytes() {
            return Math.min(2 << 20, bulkBytes / 2);
        }
    }

    private record Place(RedisSource node, int database) {}

    private static final class Call {
        final ServerLink link;
        final byte[] key;
        final byte[][] words;
        final long bytes;
        /** Null until the call is sent. */
        @Nullable
        CompletableFuture<RespValue> reply;

        Call(ServerLink link, byte[] key, byte[][] words) {
            this.link = link;
            this.key = key;
            this.words = words;
            this.bytes = Stream.of(words).mapToLong(word -> word.length).sum();
        }
    }

    private Target(Pairing pairing, boolean writesKeys) throws IOException {
        this.pairing = pairing;
        this.nodes = findNodes();
        this.fence = writesKeys ? new Fence(pairing, nodes.isCluster()) : null;
    }

    /** Returns connections that a later mirror closes, see {@link #fenceEarlierWriters}. */
    static Target forMirror(Pairing pairing) throws IOException {
        return new Target(pairing, true);
    }

    static Target forSwitch(Pairing pairing) throws IOException {
        return new Target(pairing, false);
    }

    private RedisSource.Nodes findNodes() throws IOException {
        IOException first = null;
        for (RedisSource seed : pairing.seeds()) {
            try {
                return seed.nodes(pairing.cluster().loops());
            } catch (IOException e) {
                first = first == null ? e : first;
            }
        }
        throw Objects.requireNonNull(first);
    }

    RedisSource.Nodes nodes() {
        return nodes;
    }

    Abilities abilities() throws IOException {
        ServerLink link = linksToAll().get(0);
        Map<String, String> server = link.info("server");
        boolean isRaftKv = server.containsKey("raftkv_version");
        // Hosted servers refuse CONFIG.
        RespValue limit = link.ask("CONFIG", "GET", "proto-max-bulk-len");
        return new Abilities(
                isRaftKv,
                isRaftKv ? Integer.MAX_VALUE : Abilities.rdbVersionOf(server.getOrDefault("redis_version", "")),
                limit.isError() || limit.asList().size() < 2
                        ? DEFAULT_BULK_BYTES
                        : (int) Math.min(
                                Integer.MAX_VALUE, limit.asList().get(1).asLong()));
    }

    /** Returns whether the target deletes keys when its memory is full. */
    boolean mayEvict() throws IOException {
        Map<String, String> memory = linksToAll().get(0).info("memory");
        return !memory.getOrDefault("maxmemory", "0").equals("0")
                && !memory.getOrDefault("maxmemory_policy", "noeviction").equals("noeviction");
    }

    /** Names the processes of a Redis Cluster. Each can lose writes by itself, which the marker at another one does not show. */
    String processes() throws IOException {
        Set<String> ids = new TreeSet<>();
        if (nodes.all().size() > 1 && !abilities().isRaftKv()) {
            for (ServerLink link : linksToAll()) {
                ids.add(link.info("server").getOrDefault("run_id", ""));
            }
        }
        return String.join(",", ids);
    }

    /** Returns a connection to each primary, for commands without keys. */
    List<ServerLink> linksToAll() throws IOException {
        List<ServerLink> all = new ArrayList<>();
        for (RedisSource node : nodes.all()) {
            all.add(link(node, pairing.databaseFor(0)));
        }
        return all;
    }

    /** Each database has its own connection, so no write can follow a SELECT that has failed. */
    private ServerLink link(RedisSource node, int database) throws IOException {
        Place place = new Place(node, database);
        ServerLink link = links.get(place);
        if (link == null) {
            link = node.connect(pairing.cluster().loops());
            links.put(place, link);
            if (fence != null) {
                fence.name(link);
            }
            if (database != pairing.databaseFor(0)) {
                requireOpenLinks(); // Otherwise a fenced mirror could continue through the new connection.
            }
            if (database != 0) {
                call(link, "SELECT", database);
            }
        }
        return link;
    }

    /** Checks only the database of the marker. The target may have closed idle connections to other databases. */
    private void requireOpenLinks() throws IOException {
        finish();
        for (ServerLink link : linksToAll()) {
            call(link, "PING");
        }
    }

    /**
     * Closes the earlier connections of all mirrors with this marker.
     *
     * @throws Refusal if the target does not allow that
     */
    void fenceEarlierWriters() throws IOException {
        for (ServerLink link : linksToAll()) {
            Objects.requireNonNull(fence).closeOthers(link);
        }
    }

    /**
     * Sends a command to the server of a key. {@link #finish} checks its reply.
     *
     * @param command arrays of bytes, and objects that stand for their text
     */
    void send(int database, byte[] key, Object... command) throws IOException {
        while (unanswered.size() >= MAX_COMMANDS || unansweredBytes >= MAX_BYTES) {
            receive();
        }
        Call call = new Call(link(nodes.owners().get(KeySlot.of(key)), database), key, words(command));
        unsent.add(call);
        unanswered.add(call);
        unansweredBytes += call.bytes;
        if (unsent.size() >= BATCH_COMMANDS) {
            sendBatch();
        }
    }

    private void sendBatch() {
        unsent.forEach(call -> call.reply = call.link.send(call.words));
        unsent.clear();
    }

    /** As {@link #send}, and returns the reply. Throws if this command or an earlier one has failed. */
    RespValue call(int database, byte[] key, Object... command) throws IOException {
        send(database, key, command);
        sendBatch();
        while (unanswered.size() > 1) {
            receive();
        }
        return receive();
    }

    /** Returns the reply of one server. Throws if that is an error. */
    static RespValue call(ServerLink link, Object... command) throws IOException {
        RespValue reply = link.replyTo(link.send(words(command)));
        if (reply instanceof RespValue.Error error) {
            throw failure(link, command[0].toString(), error);
        }
        return reply;
    }

    /** Waits for all replies. Throws if one is an error. */
    void finish() throws IOException {
        sendBatch();
        while (!unanswered.isEmpty()) {
            receive();
        }
    }

    private RespValue receive() throws IOException {
        Call sent = unanswered.remove();
        if (sent.reply == null) {
            sendBatch();
        }
        unansweredBytes -= sent.bytes;
        RespValue reply = sent.link.replyTo(Objects.requireNonNull(sent.reply));
        for (RespValue part : reply instanceof RespValue.Array ofExec ? ofExec.items() : List.of(reply)) {
            if (part instanceof RespValue.Error error) {
                String name = new String(sent.words[0], StandardCharsets.UTF_8);
                throw failure(sent.link, name + " for the key " + ServerLink.shown(sent.key), error);
            }
        }
        return reply;
    }

    private static IOException failure(ServerLink link, String command, RespValue.Error error) {
        String message = link.server() + " has refused " + command + ": "
                + error.message().strip();
        boolean lasts = LASTING.contains(error.code()) && !error.message().contains("max number of clients");
        return lasts ? new Refusal(message) : new IOException(message);
    }

    private static byte[][] words(Object... command) {
        byte[][] words = new byte[command.length][];
        Arrays.setAll(words, i -> command[i] instanceof byte[] bytes ? bytes : word(command[i]));
        return words;
    }

    /** Returns those databases of the mirror that have keys. */
    Set<Integer> usedDatabases() throws IOException {
        Set<Integer> used = new TreeSet<>();
        for (ServerLink link : linksToAll()) {
            used.addAll(RedisScan.sizes(link).keySet());
        }
        used.removeIf(database -> !pairing.owns(database));
        return used;
    }

    /** Deletes some keys of a database. FLUSHDB would delete the marker too. */
    void delete(int database, Predicate<byte[]> isDeleted) throws IOException {
        finish();
        for (RedisSource node : nodes.all()) {
            String cursor = "0";
            do {
                List<RespValue> page = call(link(node, database), "SCAN", cursor, "COUNT", 1_000)
                        .asRow(2);
                cursor = page.get(0).asText();
                for (RespValue found : page.get(1).asList()) {
                    byte[] key = ((RespValue.Bulk) found).bytes();
                    if (isDeleted.test(key)) {
                        send(database, key, "UNLINK", key);
                    }
                }
            } while (!cursor.equals("0"));
        }
        requireSameServers();
    }

    /** Throws if a server was restarted, or if hash slots have moved. A scan may then have missed keys, and a server may have lost some. */
    void requireSameServers() throws IOException {
        requireOpenLinks();
        if (nodes.isCluster() && !findNodes().owners().equals(nodes.owners())) {
            throw new IOException("hash slots of " + pairing.name() + " have moved");
        }
    }

    @Override
    public void close() {
        links.values().forEach(ServerLink::close);
    }
}
