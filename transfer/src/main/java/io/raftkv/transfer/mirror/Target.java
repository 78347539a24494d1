package io.raftkv.transfer.mirror;

import static io.raftkv.transfer.ServerLink.word;

import io.raftkv.protocol.KeySlot;
import io.raftkv.resp.RespValue;
import io.raftkv.transfer.ServerLink;
import io.raftkv.transfer.Surplus;
import io.raftkv.transfer.redis.RedisScan;
import io.raftkv.transfer.redis.RedisSource;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The connections to the target of a mirror. Commands are pipelined, and those of one key keep their order. No command is repeated: after any
 * exception but {@link Full}, the caller closes this object. A refused {@link Write} is no exception, so one key cannot stop the others.
 *
 * <p>Threads: one. An event loop keeps the connections alive.
 */
final class Target implements AutoCloseable {
    private static final int MAX_COMMANDS = 4_000;
    /** Commands leave together, because each single one would cost a system call on both sides. */
    private static final int BATCH_COMMANDS = 500;

    private static final long MAX_BYTES = 8 << 20;
    /** The shortest {@code timeout} of Redis is 1 s. */
    private static final long PING_MS = 400;
    /** The codes of errors that come again, unless someone changes the data or the target. */
    private static final Set<String> LASTING = Set.of("ERR", "WRONGTYPE", "NOPERM", "CROSSSLOT", "EXECABORT");

    /** Redis closes the connection after this error. */
    private static final String PROTOCOL_ERROR = "Protocol error";

    private final Site site;
    private final RedisSource.Nodes nodes;
    private final Map<Place, ServerLink> links = new ConcurrentHashMap<>();
    private final Map<Place, Refusal> missingDatabases = new HashMap<>();
    private final Future<?> pings;
    private final List<Call> unsent = new ArrayList<>();
    /** Also contains the unsent calls. */
    private final Queue<Call> unanswered = new ArrayDeque<>();

    private long unansweredBytes;
    /** Null unless the connections may close those of a mirror. */
    private final @Nullable Fence fence;

    private Map<KeyName, String> refusals = new LinkedHashMap<>();
    /** The first error of the calls without a {@link Write}, until it is thrown. */
    private @Nullable IOException failure;

    /** The target cannot store something, or the user lacks a right. */
    static class Refusal extends IOException {
        private static final long serialVersionUID = 1L;

        Refusal(String message) {
            super(message);
        }
    }

    /** The target has reached its maxmemory. It still accepts deletions. */
    static final class Full extends Refusal {
        private static final long serialVersionUID = 1L;

        Full(String message) {
            super(message);
        }
    }

    /** A connection has broken during a long command. That is how Redis refuses one. */
    static final class Dropped extends IOException {
        private static final long serialVersionUID = 1L;

        final int argumentBytes;

        Dropped(Call call, IOException cause) {
            super(call.link.server() + " has not replied to " + call + " with " + call.bytes + " bytes", cause);
            argumentBytes =
                    Stream.of(call.words).mapToInt(word -> word.length).max().orElseThrow();
        }
    }

    /** The commands that change one key. After the first error, {@link #takeRefusals} names the key. */
    final class Write {
        private final KeyName name;
        private boolean isRefused;

        private Write(KeyName name) {
            this.name = name;
        }

        /** @param command see {@link Target#send} */
        void send(Object... command) throws IOException {
            ServerLink link;
            try {
                link = link(name);
            } catch (Refusal lacksDatabase) {
                refuse(new Refusal(name + ": " + lacksDatabase.getMessage()));
                return;
            }
            enqueue(new Call(link, name, words(command), this));
        }

        /** Returns the reply, which is worthless if the write is refused. */
        RespValue call(Object... command) throws IOException {
            send(command);
            return finish();
        }

        void refuse(Refusal reason) {
            if (!isRefused) {
                isRefused = true;
                refusals.put(name, String.valueOf(reason.getMessage()));
            }
        }

        boolean isRefused() {
            return isRefused;
        }
    }

    private record Place(RedisSource node, int database) {}

    private static final class Call {
        final ServerLink link;
        final KeyName key;
        final byte[][] words;
        final @Nullable Write write;
        final long bytes;
        /** Null until the call is sent. */
        @Nullable
        CompletableFuture<RespValue> reply;

        Call(ServerLink link, KeyName key, byte[][] words, @Nullable Write write) {
            this.link = link;
            this.key = key;
            this.words = words;
            this.write = write;
            this.bytes = Stream.of(words).mapToLong(word -> word.length).sum();
        }

        @Override
        public String toString() {
            return new String(words[0], StandardCharsets.UTF_8) + " for " + key;
        }
    }

    private Target(Site site, boolean isFenced) throws IOException {
        this.site = site;
        this.nodes = findNodes();
        this.fence = isFenced ? new Fence(site, nodes.isCluster()) : null;
        // The next command finds a connection that has failed, so the replies do not matter.
        this.pings = site.loops()
                .scheduleWithFixedDelay(
                        () -> links.values().forEach(link -> link.send(word("PING"))),
                        PING_MS,
                        PING_MS,
                        TimeUnit.MILLISECONDS);
    }

    /** Returns connections that a later mirror closes, see {@link #fenceEarlierWriters}. */
    static Target forMirror(Site site) throws IOException {
        return new Target(site, true);
    }

    static Target forSwitch(Pairing pairing) throws IOException {
        return new Target(pairing.site(), false);
    }

    Site site() {
        return site;
    }

    private RedisSource.Nodes findNodes() throws IOException {
        IOException first = null;
        for (RedisSource seed : site.seeds()) {
            try {
                return seed.nodes(site.loops());
            } catch (IOException e) {
                first = first == null ? e : first;
            }
        }
        throw Objects.requireNonNull(first);
    }

    RedisSource.Nodes nodes() {
        return nodes;
    }

    /** @param guessedBytes see {@link Abilities#of} */
    Abilities abilities(int guessedBytes) throws IOException {
        return Abilities.of(linksToAll().get(0), guessedBytes);
    }

    /** Returns whether a server has no memory for writes. */
    boolean isFull() throws IOException {
        for (ServerLink link : linksToAll()) {
            Map<String, String> memory = link.info("memory");
            long limit = Long.parseLong(memory.getOrDefault("maxmemory", "0"));
            if (limit > 0 && Long.parseLong(memory.getOrDefault("used_memory", "0")) >= limit) {
                return true;
            }
        }
        return false;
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
        if (nodes.all().size() > 1 && !abilities(Integer.MAX_VALUE).isRaftKv()) {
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
            all.add(link(node, site.home()));
        }
        return all;
    }

    private ServerLink link(KeyName name) throws IOException {
        return link(nodes.owners().get(KeySlot.of(name.bytes())), name.database());
    }

    /** Each database has its own connection, so no write can follow a SELECT that has failed. */
    private ServerLink link(RedisSource node, int database) throws IOException {
        Place place = new Place(node, database);
        ServerLink link = links.get(place);
        if (link == null) {
            link = node.connect(site.loops());
            links.put(place, link);
            if (fence != null) {
                fence.name(link);
            }
            if (database != site.home()) {
                requireOpenLinks(); // Otherwise a fenced mirror could continue through the new connection.
            }
            select(place, link);
        }
        Refusal refusal = missingDatabases.get(place);
        if (refusal != null) {
            throw refusal;
        }
        return link;
    }

    private void select(Place place, ServerLink link) throws IOException {
        try {
            if (place.database != 0) {
                call(link, "SELECT", place.database);
            }
        } catch (Refusal e) {
            missingDatabases.put(place, e);
        }
    }

    /** Tries the databases again that the target has refused. */
    void selectAgain() throws IOException {
        for (Place place : List.copyOf(missingDatabases.keySet())) {
            missingDatabases.remove(place);
            select(place, Objects.requireNonNull(links.get(place)));
        }
    }

    /** Checks the connections to the database of the marker. */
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

    Write write(KeyName name) {
        return new Write(name);
    }

    /** Waits for all replies. Returns the keys that were refused since the last call, each with its error. */
    Map<KeyName, String> takeRefusals() throws IOException {
        finish();
        Map<KeyName, String> taken = refusals;
        refusals = new LinkedHashMap<>();
        return taken;
    }

    /**
     * Sends a command to the server of a key. The next {@link #call} checks its reply.
     *
     * @param command arrays of bytes, and objects that stand for their text
     */
    void send(KeyName key, Object... command) throws IOException {
        enqueue(new Call(link(key), key, words(command), null));
    }

    private void enqueue(Call call) throws IOException {
        while (unanswered.size() >= MAX_COMMANDS || unansweredBytes >= MAX_BYTES) {
            receive();
        }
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
    RespValue call(KeyName key, Object... command) throws IOException {
        send(key, command);
        return finish();
    }

    /** Returns the reply of one server. Throws if that is an error. */
    static RespValue call(ServerLink link, Object... command) throws IOException {
        RespValue reply = link.replyTo(link.send(words(command)));
        if (reply instanceof RespValue.Error error) {
            throw failure(link, command[0].toString(), error);
        }
        return reply;
    }

    /** Waits for all replies, and returns the last one. */
    private RespValue finish() throws IOException {
        sendBatch();
        RespValue last = RespValue.nil();
        while (!unanswered.isEmpty()) {
            last = receive();
        }
        IOException first = failure;
        failure = null;
        if (first != null) {
            throw first;
        }
        return last;
    }

    private RespValue receive() throws IOException {
        Call sent = unanswered.element();
        if (sent.reply == null) {
            sendBatch();
        }
        RespValue reply = replyTo(sent);
        unanswered.remove();
        unansweredBytes -= sent.bytes;
        for (RespValue part : reply instanceof RespValue.Array ofExec ? ofExec.items() : List.of(reply)) {
            if (part instanceof RespValue.Error error) {
                IOException found = failure(sent.link, sent.toString(), error);
                if (!(found instanceof Refusal refusal)) {
                    throw error.message().contains(PROTOCOL_ERROR) ? new Dropped(sent, found) : found;
                } else if (sent.write != null) {
                    sent.write.refuse(refusal);
                } else if (failure == null) {
                    failure = refusal;
                }
            }
        }
        return reply;
    }

    private RespValue replyTo(Call sent) throws IOException {
        try {
            return sent.link.replyTo(Objects.requireNonNull(sent.reply));
        } catch (InterruptedIOException e) {
            throw e;
        } catch (IOException e) {
            for (Call call : unanswered) {
                if (call.link == sent.link && call.bytes > Abilities.LEAST_BULK_BYTES) {
                    throw new Dropped(call, e);
                }
            }
            throw e;
        }
    }

    private static IOException failure(ServerLink link, String command, RespValue.Error error) {
        String message = link.server() + " has refused " + command + ": "
                + error.message().strip();
        if (error.code().equals("OOM")) {
            return new Full(message);
        } else if (error.code().equals("READONLY")) {
            return new IOException(message + " After a failover, start the mirror with the new primary in --to");
        }
        boolean lasts = LASTING.contains(error.code())
                && !error.message().contains("max number of clients")
                && !error.message().contains(PROTOCOL_ERROR);
        return lasts || error.code().equals("NOAUTH") ? new Refusal(message) : new IOException(message);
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
        used.removeIf(database -> !site.owns(database));
        return used;
    }

    /** Passes the keys of a database, some perhaps twice. */
    void scan(int database, String pattern, Surplus.Receiver receiver) throws IOException {
        finish();
        for (RedisSource node : nodes.all()) {
            String cursor = "0";
            do {
                List<RespValue> page = call(link(node, database), "SCAN", cursor, "MATCH", pattern, "COUNT", 1_000)
                        .asRow(2);
                cursor = page.get(0).asText();
                for (RespValue found : page.get(1).asList()) {
                    receiver.key(database, ((RespValue.Bulk) found).bytes());
                }
            } while (!cursor.equals("0"));
        }
        requireSameServers();
    }

    /** Throws if a server was restarted, or if hash slots have moved. A scan may then have missed keys, and a server may have lost some. */
    void requireSameServers() throws IOException {
        requireOpenLinks();
        if (nodes.isCluster() && !findNodes().owners().equals(nodes.owners())) {
            throw new IOException("hash slots of " + site.name() + " have moved");
        }
    }

    @Override
    public void close() {
        pings.cancel(false);
        links.values().forEach(ServerLink::close);
    }
}
