package io.raftkv.kvserver.route;

import io.raftkv.kvserver.across.ClusterKeys;
import io.raftkv.kvserver.across.ClusterKeys.Sender;
import io.raftkv.kvserver.across.SharedDatabase;
import io.raftkv.kvserver.apply.AcrossEntries;
import io.raftkv.kvserver.apply.CommandEncoder;
import io.raftkv.kvserver.apply.DataCommands;
import io.raftkv.kvserver.apply.ScriptDigests;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.Errors;
import io.raftkv.kvserver.command.PlainDatabases;
import io.raftkv.kvserver.command.Queued;
import io.raftkv.kvserver.plain.ShardClient;
import io.raftkv.kvserver.pubsub.PlainCache;
import io.raftkv.kvserver.shard.FullDiskText;
import io.raftkv.kvserver.shard.request.ShardRead;
import io.raftkv.protocol.ErrorCode;
import io.raftkv.protocol.ScriptError;
import io.raftkv.protocol.StopText;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Commands of a {@link PlainClient} that follow one another, and whose databases have one shard. They travel in as few requests as possible.
 *
 * <p>Threads: the loop of the connection.
 */
final class PlainBatch {
    private static final int MAX_COMMANDS = 1_000;
    private static final int LEAST_WINDOW = 64;
    /** A larger command travels alone. */
    private static final long MAX_BYTES = 1 << 20;

    private static final Command FLUSH = Objects.requireNonNull(DataCommands.findOnDatabase("flushdb"));

    private final ClusterKeys keys;
    private final SharedDatabase shared;
    private final Sender sender;
    private final ShardClient shard;
    /** The commands that have no reply yet. */
    private final List<Queued> commands = new ArrayList<>();

    private final List<Reply> replies = new ArrayList<>();
    private long bytes;

    private boolean hasWrite;

    /** What the replies from the log count in their connection. */
    private long expectedBytes;

    /** The replies to the requests that have ended. */
    private long repliedBytes;

    /** The number of the last command among all of its client. */
    private long last;

    /** The first {@link #narrowCount} commands travel in requests of at most this size. */
    private int narrowSize;

    private int narrowCount;
    /** The most commands of a request. Those behind large replies are not executed, and would travel again and again. */
    private int window = MAX_COMMANDS;

    private Runnable done = () -> {};

    /** The batch from which {@link #divide} has taken these commands of one shard, or null. */
    private final @Nullable PlainBatch whole;

    /** The number of parts that have not ended. */
    private int openParts;

    /** @param sender has the reply to the first command */
    PlainBatch(ClusterKeys keys, SharedDatabase shared, Sender sender, Queued first, long number) {
        this.keys = keys;
        this.shared = shared;
        this.sender = sender;
        this.shard = sender.shards().of(first.database());
        this.whole = null;
        append(first, first.requestBytes(), number, sender.reply());
    }

    /** Creates an empty part of a batch. */
    private PlainBatch(PlainBatch whole) {
        this.keys = whole.keys;
        this.shared = whole.shared;
        this.sender = whole.sender;
        this.shard = whole.shard;
        this.whole = whole;
        this.repliedBytes = whole.repliedBytes;
    }

    /** Adds a command if it fits. A command of another kind in between must not be overtaken. */
    boolean add(Queued command, @Nullable PlainCache cache, long number, Reply reply) {
        long more = command.requestBytes();
        boolean fits = cache == sender.cache()
                && (command.database() == commands.get(0).database()
                        || sender.shards().of(command.database()) == shard)
                && last + 1 == number
                && commands.size() < MAX_COMMANDS
                && bytes + more <= MAX_BYTES;
        if (fits) {
            append(command, more, number, reply);
        }
        return fits;
    }

    private void append(Queued command, long more, long number, Reply reply) {
        commands.add(command);
        replies.add(reply);
        last = number;
        bytes += more;
        hasWrite |= command.command().isWrite();
        if (needsExpectation(command)) {
            reply.expect(LocalShards.UNKNOWN_REPLY_BYTES);
            expectedBytes += LocalShards.UNKNOWN_REPLY_BYTES;
        }
    }

    private boolean needsExpectation(Queued command) {
        if (!command.command().isWrite()) {
            // Reads behind a write travel in the log, and reserve nothing. Counting one of them limits the batches that
            // wait.
            return hasWrite && expectedBytes == 0;
        }
        // A request to a whole database ends when its replies are large, however many commands it has.
        return (expectedBytes < CommandEncoder.PIPELINE_REPLY_BYTES || shared.contains(command.database()))
                && command.command().returnsValue(command.args());
    }

    void abandon() {
        replies.forEach(Reply::nil);
    }

    void refuse(RespValue error) {
        replies.forEach(reply -> reply.send(error));
    }

    void start(Runnable whenDone) {
        done = whenDone;
        nextWithRoom();
    }

    private void next() {
        Queued first = commands.get(0);
        Reply reply = replies.get(0);
        if (shared.number() != 0 && usesAllDatabases(first)) {
            besideShared(first, reply);
            return;
        }
        boolean isShared = shared.contains(first.database());
        if (isShared && whole == null && commands.size() > 1) {
            int[] shards = keys.shardsOfParts(commands);
            if (shards.length > 1) {
                divide(shards);
                return;
            }
        }
        int most = Math.min(commands.size(), narrowCount > 0 ? narrowSize : window);
        int end = 1;
        while (end < most && belongTogether(first, commands.get(end), isShared)) {
            end++;
        }
        List<Queued> part = List.copyOf(commands.subList(0, end));
        Consumer<RespValue> result = value -> ended(part.size(), value);
        if (isShared) {
            keys.execute(new Sender(sender.shards(), sender.cache(), reply), part, result);
        } else if (first.command().isWrite()) {
            shard.write(part, reply, result);
        } else {
            shard.read(part, reply, result);
        }
    }

    /** Executes the next commands as one batch for each of their shards, side by side. */
    private void divide(int[] shards) {
        Map<Integer, PlainBatch> parts = new HashMap<>();
        for (int i = 0; i < shards.length; i++) {
            PlainBatch part = parts.computeIfAbsent(shards[i], added -> new PlainBatch(this));
            part.commands.add(commands.get(i));
            part.replies.add(replies.get(i));
        }
        forget(shards.length);
        openParts = parts.size();
        Runnable partEnded = () -> {
            if (--openParts == 0) {
                proceed();
            }
        };
        parts.values().forEach(part -> part.start(partEnded));
    }

    /**
     * Reads are not written to the log, unless they follow a write. The leader notes only the other ones for a cache, and gives only them
     * tickets for WATCH.
     */
    private boolean belongTogether(Queued first, Queued next, boolean isShared) {
        if (isShared
                ? first.database() != next.database()
                        || ClusterKeys.travelsAlone(next)
                        || ClusterKeys.travelsAlone(first)
                : shared.number() != 0 && (shared.contains(next.database()) || usesAllDatabases(next))) {
            return false;
        }
        return first.command().isWrite()
                ? next.command().isWrite() || sender.cache() == null && next.command() != DataCommands.versions()
                : !next.command().isWrite() && first.database() == next.database();
    }

    private static boolean usesAllDatabases(Queued queued) {
        String name = queued.command().spec().name();
        return name.equals("flushall") || name.equals("swapdb");
    }

    /** Executes SWAPDB in a whole database. FLUSHALL empties the whole databases, and then the shared one. */
    private void besideShared(Queued command, Reply reply) {
        List<Queued> flushes = IntStream.rangeClosed(1, PlainDatabases.COUNT)
                .filter(database -> !shared.contains(database))
                .mapToObj(database -> new Queued(database, FLUSH, command.args()))
                .toList();
        if (command.command().spec().name().equals("swapdb")) {
            Queued swap = new Queued(flushes.get(0).database(), command.command(), command.args());
            shard.write(List.of(swap), reply, value -> ended(1, value));
            return;
        }
        sender.shards().of(flushes.get(0).database()).execute(List.of(), flushes, reply, value -> {
            if (value.isError()) {
                ended(1, value);
            } else {
                Queued flush = new Queued(shared.number(), FLUSH, command.args());
                keys.execute(new Sender(sender.shards(), sender.cache(), reply), List.of(flush), all -> ended(1, all));
            }
        });
    }

    private void ended(int count, RespValue result) {
        if (result instanceof RespValue.Array array) {
            List<RespValue> values = array.items();
            if (values.size() < count || count == window) {
                window = Math.max(LEAST_WINDOW, 2 * values.size());
            }
            for (int i = 0; i < values.size(); i++) {
                boolean isScript = commands.get(i).command().isScript();
                replies.get(i).send(isScript ? ScriptError.marked(values.get(i)) : values.get(i));
            }
            forget(values.size());
        } else if (ScriptDigests.isMissing(result)) {
            repeatWithScripts(count);
            return;
        } else if (count > 1
                && (result.equals(Errors.NO_MEMORY_REPLY)
                        || ShardRead.isTooLarge(result)
                        || FullDiskText.isRefusal(result)
                        || StopText.isRefusal(result))) {
            narrow(count, 1); // Some of the commands may need no memory, or only read.
        } else if (count > 1 && shared.contains(commands.get(0).database()) && isRefusal(result)) {
            narrow(count, count / 2); // One command has ended the whole transaction.
        } else if (!shared.learns(result)) {
            replies.subList(0, count).forEach(reply -> reply.send(result));
            forget(count);
        }
        if (whole != null) {
            whole.repliedBytes += result.heapBytes();
        }
        if (!commands.isEmpty()) {
            repliedBytes += result.heapBytes();
        }
        proceed();
    }

    /** Removes the first commands. No account counts a command that has its reply, and the later ones may wait long for the client. */
    private void forget(int count) {
        commands.subList(0, count).clear();
        replies.subList(0, count).clear();
        narrowCount = Math.max(0, narrowCount - count);
    }

    private void proceed() {
        if (commands.isEmpty()) {
            done.run();
        } else {
            replies.get(0).connection().eventLoop().execute(this::nextWithRoom);
        }
    }

    /** After large replies, further writes wait until the client has read enough. Reads reserve their memory themselves. */
    private void nextWithRoom() {
        if (repliedBytes < CommandEncoder.PIPELINE_REPLY_BYTES
                || !commands.get(0).command().isWrite()
                || replies.get(0).reserve(CommandEncoder.PIPELINE_REPLY_BYTES, this::next, this::withoutRoom)) {
            next();
        }
    }

    /** If the client has left, the write runs without room for its reply. Otherwise the pipeline would skip this write and run later ones. */
    private void withoutRoom(RespValue error) {
        if (replies.get(0).connection().isClosing()) {
            next();
        } else {
            ended(1, error);
        }
    }

    /** If a shard is silent, NOSCRIPT lets the client continue with EVAL. */
    private void repeatWithScripts(int count) {
        List<Queued> refused = commands.subList(0, count);
        keys.scripts(refused.get(0).database(), replies.get(0)).complete(refused, completed -> {
            Collections.copy(refused, completed);
            next();
        });
    }

    /** Returns whether an error guarantees that nothing has changed, and may concern only some commands. */
    private static boolean isRefusal(RespValue result) {
        return switch (ErrorCode.of(result)) {
            case ERR, OOM, CROSSSLOT -> true;
            default -> result instanceof RespValue.Error error && error.code().equals(AcrossEntries.TOO_MUCH);
        };
    }

    private void narrow(int count, int size) {
        narrowCount = Math.max(narrowCount, count);
        narrowSize = size;
    }
}
