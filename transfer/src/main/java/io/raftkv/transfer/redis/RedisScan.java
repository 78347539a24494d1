package io.raftkv.transfer.redis;

import static io.raftkv.transfer.ServerLink.word;

import io.netty.channel.EventLoopGroup;
import io.raftkv.rdb.BadDumpException;
import io.raftkv.rdb.DumpInput;
import io.raftkv.rdb.RdbReader;
import io.raftkv.rdb.RdbRecord;
import io.raftkv.resp.RespValue;
import io.raftkv.transfer.OwnKeys;
import io.raftkv.transfer.ServerLink;
import io.raftkv.transfer.Source;
import io.raftkv.transfer.TransferProgress;
import io.raftkv.transfer.Visitor;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntPredicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads the keys of a running Redis, or of a server that behaves as one, by SCAN and DUMP.
 *
 * <p>Threads: one.
 */
public final class RedisScan implements Source {
    /** Redis 6 tells only the time that is left, and replicates it in this form too. */
    private static final long RELATIVE_ERROR_MS = 2_000;

    private static final int MAX_WINDOW = 1_000;
    private static final long WINDOW_BYTES = 8 << 20;
    /** Replies beyond so many bytes are dropped, and requested again. The next keys may be much larger than the last ones. */
    private static final long MOST_KEPT_BYTES = 4 * WINDOW_BYTES;

    private static final RespValue DROPPED = RespValue.simple("DROPPED");

    private final RedisSource.Nodes nodes;
    private final EventLoopGroup loops;
    private final IntPredicate isWanted;
    private long deadlineErrorMs;
    /** How many keys are requested at once. Follows their size, so that the replies take little memory. */
    private int window = 1;

    private long bytes;

    public RedisScan(RedisSource.Nodes nodes, EventLoopGroup loops) {
        this(nodes, loops, database -> true);
    }

    /** @param isWanted selects the databases */
    public RedisScan(RedisSource.Nodes nodes, EventLoopGroup loops, IntPredicate isWanted) {
        this.isWanted = isWanted;
        this.nodes = nodes;
        this.loops = loops;
    }

    @Override
    public String name() {
        return nodes.name();
    }

    @Override
    public long deadlineErrorMs() {
        return deadlineErrorMs;
    }

    @Override
    public void read(int partBytes, Visitor visitor, TransferProgress progress) throws IOException {
        bytes = 0;
        for (int i = 0; i < nodes.all().size(); i++) {
            try (ServerLink link = nodes.all().get(i).connect(loops)) {
                Node node = new Node(link, partBytes, visitor);
                node.readFunctions();
                SortedMap<Integer, Long> sizes = sizes(link);
                sizes.keySet().removeIf(database -> !isWanted.test(database));
                double total =
                        sizes.values().stream().mapToLong(Long::longValue).sum();
                long done = 0;
                for (int database : sizes.keySet()) {
                    node.select(database);
                    String cursor = "0";
                    do {
                        List<RespValue> page =
                                link.call("SCAN", cursor, "COUNT", "1000").asList();
                        cursor = page.get(0).asText();
                        List<byte[]> keys = page.get(1).asList().stream()
                                .map(key -> ((RespValue.Bulk) key).bytes())
                                .toList();
                        node.read(keys);
                        done += keys.size();
                        progress.show(
                                (i + Math.min(1, done / total)) / nodes.all().size(), bytes);
                    } while (!cursor.equals("0"));
                }
            }
        }
    }

    /** Throws if the user of Redis lacks a command that {@link #read} needs. */
    void tryRights() throws IOException {
        for (RedisSource server : nodes.all()) {
            try (ServerLink link = server.connect(loops)) {
                Node node = new Node(link, PART_BYTES, (database, value) -> {});
                node.readFunctions();
                node.read(List.of(word(OwnKeys.NAME)));
                link.call("SCAN", "0", "COUNT", "1");
            } catch (ServerLink.ErrorReply e) {
                throw new IOException(
                        "the comparison at the end would fail, so nothing was changed: " + e.getMessage(), e);
            }
        }
    }

    /** Returns a source with only some keys, by database. */
    Source only(Map<Integer, List<byte[]>> keys) {
        return new Source() {
            @Override
            public String name() {
                return "some keys of " + nodes.name();
            }

            @Override
            public void read(int partBytes, Visitor visitor, TransferProgress progress) throws IOException {
                for (RedisSource server : nodes.all()) {
                    try (ServerLink link = server.connect(loops)) {
                        Node node = new Node(link, partBytes, visitor);
                        node.readFunctions();
                        for (Map.Entry<Integer, List<byte[]>> some : keys.entrySet()) {
                            node.select(some.getKey());
                            node.read(some.getValue());
                        }
                    }
                }
            }
        };
    }

    /** Returns the number of keys in each database that has some. */
    public static SortedMap<Integer, Long> sizes(ServerLink link) throws IOException {
        SortedMap<Integer, Long> sizes = new TreeMap<>();
        link.info("keyspace").forEach((name, counts) -> {
            Matcher keys = Pattern.compile("keys=([1-9]\\d*).*").matcher(counts);
            if (name.matches("db\\d+") && keys.matches()) {
                sizes.put(Integer.valueOf(name.substring(2)), Long.valueOf(keys.group(1)));
            }
        });
        return sizes;
    }

    private final class Node {
        private final ServerLink link;
        private final int partBytes;
        private final Visitor visitor;
        private final boolean tellsDeadlines;
        private int database;

        Node(ServerLink link, int partBytes, Visitor visitor) throws IOException {
            this.link = link;
            this.partBytes = partBytes;
            this.visitor = visitor;
            tellsDeadlines =
                    !link.info("server").getOrDefault("redis_version", "").matches("[1-6]\\..*");
            deadlineErrorMs = tellsDeadlines ? deadlineErrorMs : RELATIVE_ERROR_MS;
        }

        void select(int number) throws IOException {
            if (number != database) {
                link.call("SELECT", Integer.toString(number));
                database = number;
                window = 1;
            }
        }

        void readFunctions() throws IOException {
            RespValue reply = link.ask("FUNCTION", "DUMP");
            if (reply instanceof RespValue.Error error) {
                if (!error.message().startsWith("ERR unknown")) { // As before Redis 7.
                    throw new ServerLink.ErrorReply(link.server(), error);
                }
                return;
            }
            try {
                DumpInput in = new DumpInput(((RespValue.Bulk) reply).bytes());
                while (!in.isAtEnd()) {
                    in.type();
                    visitor.other(0, new RdbRecord.Library(in.string()));
                }
            } catch (BadDumpException e) {
                throw new IOException(link.server() + " has sent functions that cannot be read", e);
            }
        }

        /** Keys that are missing, or that belong to another node, are not passed. */
        void read(List<byte[]> keys) throws IOException {
            for (int from = 0; from < keys.size(); ) {
                List<byte[]> some = keys.subList(from, Math.min(keys.size(), from + window));
                long before = bytes;
                int done = readAtOnce(some);
                from += done;
                long fitting = WINDOW_BYTES * done / (1 + bytes - before);
                window = (int) Math.max(1, Math.min(fitting, Math.min(2L * window, MAX_WINDOW)));
            }
        }

        /** Returns how many of the first keys it has read, at least one. */
        private int readAtOnce(List<byte[]> keys) throws IOException {
            AtomicLong arrived = new AtomicLong();
            Queue<CompletableFuture<RespValue>> replies = new ArrayDeque<>();
            for (byte[] key : keys) {
                replies.add(deadlineOf(key));
                boolean isFirst = replies.size() == 1;
                replies.add(link.send(word("DUMP"), key)
                        .thenApply(dump -> dump instanceof RespValue.Bulk payload
                                        && arrived.addAndGet(payload.bytes().length) > MOST_KEPT_BYTES
                                        && !isFirst
                                ? DROPPED
                                : dump));
            }
            for (int done = 0; done < keys.size(); done++) {
                byte[] key = keys.get(done);
                RespValue deadline = link.replyTo(replies.remove());
                RespValue dump = link.replyTo(replies.remove());
                if (dump.equals(DROPPED)) {
                    return done;
                } else if ((deadline.isError() ? deadline : dump) instanceof RespValue.Error error) {
                    if (!error.code().equals("MOVED") && !error.code().equals("ASK")) {
                        throw new ServerLink.ErrorReply(link.server(), error);
                    }
                } else if (dump instanceof RespValue.Bulk payload) {
                    long deadlineMs = deadline.asLong() < 0
                            ? RdbRecord.NO_DEADLINE
                            : Math.min(deadline.asLong(), RdbRecord.NO_DEADLINE - 1);
                    bytes += payload.bytes().length;
                    RdbReader.readDump(key, deadlineMs, payload.bytes(), partBytes, visitor.from(database));
                }
            }
            return keys.size();
        }

        private CompletableFuture<RespValue> deadlineOf(byte[] key) {
            if (tellsDeadlines) {
                return link.send(word("PEXPIRETIME"), key);
            }
            // With the clock of the server, which may differ from this one.
            return link.send(word("TIME")).thenCombine(link.send(word("PTTL"), key), (time, left) -> {
                if (time.isError() || left.isError() || left.asLong() < 0) {
                    return time.isError() ? time : left;
                }
                long nowMs = 1_000 * Long.parseLong(time.asList().get(0).asText())
                        + Long.parseLong(time.asList().get(1).asText()) / 1_000;
                return RespValue.integer(nowMs + Math.min(left.asLong(), Long.MAX_VALUE - nowMs));
            });
        }
    }
}
