package io.raftkv.kvserver.tools;

import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.kvserver.apply.Ownership;
import io.raftkv.kvserver.apply.Sharing;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Decimal;
import io.raftkv.kvserver.command.PlainDatabases;
import io.raftkv.kvserver.command.dump.ShardDump;
import io.raftkv.kvserver.engine.Engine;
import io.raftkv.kvserver.resources.ServerDisk;
import io.raftkv.kvserver.resources.ServerMemory;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.ledger.Account;
import io.raftkv.protocol.SlotSets;
import io.raftkv.raft.pace.Pace;
import io.raftkv.raft.pace.Pacer;
import io.raftkv.resp.CommandHandler;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.Fields;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Executes RKV.BACKUP, by which a client copies a shard while it serves:
 *
 * <pre>
 * OPEN shard KEYS|DATABASES|database [SCRIPTS] [EXACT] [WITHOUT cluster,0,2] [SLOTS 0-99,105] [AS database] [ONLY keys]
 *                    freezes the shard. Returns the number of the backup, and facts about it
 * STATE shard        like OPEN, for a snapshot of the whole replicated state
 * LOG shard from to  like OPEN, for entries of the log. {@link ArchiveStreams} has both formats
 * READ backup part   returns a part, see {@link BackupStream#read}
 * CLOSE backup       releases the frozen state
 * </pre>
 *
 * <p>Without {@code EXACT}, streams lack the time at which each consumer last got an entry, so that Redis 7.0 can read them.
 *
 * <p>{@code SLOTS} selects among the {@code KEYS}. The reply names those of these slots that the frozen state served, and the client asks other
 * shards for the rest. Clients without {@code SLOTS} know only the founding shards, so they are refused once a split or merge has begun.
 *
 * <p>A shared database has no keys of its own. The reply of its shard names it, and the client reads the {@code KEYS} {@code AS} this database.
 *
 * <p>Any replica can do this. A follower has more time for it than the leader.
 *
 * <p>Threads: the loops of the connections. Each OPEN continues on a thread of its own.
 */
final class BackupCommand implements CommandHandler {
    private static final int MAX_STREAMS = 4;
    private static final int MAX_PART_BYTES = 1 << 20;
    /** So the parts of all streams take 4 % of a small heap. Smaller parts cost round trips to a busy server. */
    private static final int PARTS_PER_HEAP = 512;

    private static final String MISSES_KEYS =
            "ERR shards of this cluster were split or merged, so this program would miss keys; use raftkv of the release of the servers";

    private final ShardTable table;
    private final ServerMemory memory;
    private final Supplier<Pacer> pacer;
    private final Path folder;
    private final Account account;
    private final BackupRoom room;
    private final int partBytes;
    private final Map<Long, BackupStream> streams = new ConcurrentHashMap<>();
    private final AtomicLong lastId = new AtomicLong();
    /** One thread for each stream. They end when they are idle. */
    private final ThreadPoolExecutor encoders = new ThreadPoolExecutor(
            0,
            MAX_STREAMS,
            10,
            TimeUnit.SECONDS,
            new SynchronousQueue<>(),
            new DefaultThreadFactory("raftkv-kvserver-backup", true, Thread.MIN_PRIORITY));

    /** @param folder the data folder of the server */
    BackupCommand(ShardTable table, ServerMemory memory, Supplier<Pacer> pacer, Path folder) {
        this.table = table;
        this.memory = memory;
        this.pacer = pacer;
        this.folder = folder;
        this.account = memory.backups;
        this.room = new BackupRoom(memory);
        this.partBytes = (int) Math.min(MAX_PART_BYTES, memory.heapBytes() / PARTS_PER_HEAP);
    }

    @Override
    public void command(RespConnection connection, byte[][] args, Reply reply) {
        try {
            String subcommand = CommandSpec.lowerCase(args[1]);
            if (subcommand.equals("open") && args.length >= 4) {
                open(args, reply);
            } else if (subcommand.equals("state") && args.length == 3) {
                serve(new StateSource(replica(args[2]).group()), reply);
            } else if (subcommand.equals("log") && args.length == 5) {
                serve(
                        new LogSource(
                                replica(args[2]).group(),
                                Decimal.parse(args[3]),
                                Decimal.parse(args[4]),
                                partBytes,
                                account.tab()),
                        reply);
            } else if (subcommand.equals("read") && args.length == 4) {
                reply.expect(partBytes);
                find(args[2]).read(Decimal.parse(args[3]), reply::send);
            } else if (subcommand.equals("close") && args.length == 3) {
                BackupStream stream = streams.remove(Decimal.parse(args[2]));
                if (stream != null) {
                    stream.close();
                }
                reply.ok();
            } else {
                throw new CommandException(
                        "ERR use RKV.BACKUP OPEN shard KEYS|DATABASES|database [SCRIPTS] [EXACT] [WITHOUT databases] [SLOTS ranges] [AS database] [ONLY keys], "
                                + "RKV.BACKUP STATE shard, RKV.BACKUP LOG shard from to, RKV.BACKUP READ backup part, or RKV.BACKUP CLOSE backup");
            }
        } catch (CommandException e) {
            reply.send(e.reply());
        }
    }

    private BackupStream find(byte[] id) throws CommandException {
        BackupStream stream = streams.get(Decimal.parse(id));
        if (stream == null) {
            throw new CommandException("ERR there is no such backup any more; open a new one");
        }
        return stream;
    }

    private void open(byte[][] args, Reply reply) throws CommandException {
        BackupRequest request = BackupRequest.parse(args);
        ShardGroup group = replica(args[2]);
        onOwnThread(() -> run(group, request, reply), reply);
    }

    private void serve(BackupStream.Source source, Reply reply) {
        onOwnThread(() -> stream(source, facts -> {}, reply), reply);
    }

    private ShardGroup replica(byte[] number) throws CommandException {
        long shard = Decimal.parse(number);
        ShardGroup group = table.group(shard);
        if (group == null) {
            throw new CommandException("ERR this server has no replica of shard " + shard);
        }
        return group;
    }

    void onOwnThread(Runnable stream, Reply reply) {
        try {
            encoders.execute(stream);
        } catch (RejectedExecutionException e) {
            reply.error("TRYAGAIN this server has " + MAX_STREAMS + " open backups");
        }
    }

    /** Runs on the thread of the stream. */
    private void run(ShardGroup group, BackupRequest request, Reply reply) {
        Opened frozen;
        try {
            frozen = freeze(group, request);
        } catch (CommandException e) {
            reply.send(e.reply());
            return;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            reply.error("ERR the server stops");
            return;
        }
        ShardDump dump = frozen.source.dump();
        stream(
                frozen.source,
                facts -> {
                    facts.add("index", dump.index()).add("time", dump.timeMs()).add("keys", dump.keys(frozen.content));
                    if (request.slots() != null) {
                        facts.add("slots", SlotSets.text(frozen.content.slots()));
                    }
                    if (frozen.shared != 0) {
                        facts.add("shared", PlainDatabases.forClients(frozen.shared));
                    }
                },
                reply);
    }

    /** Replies with the number of a new stream and further facts, and writes the stream. */
    void stream(BackupStream.Source source, Consumer<Fields> describe, Reply reply) {
        streams.values().removeIf(BackupStream::isAbandoned);
        long id = lastId.incrementAndGet();
        BackupStream stream = new BackupStream(
                partBytes,
                new Pace(pacer.get()),
                account.tab(),
                () -> new BackupSpill(folder, id, ServerDisk.COPY_RESERVE_BYTES));
        try {
            Fields facts = new Fields().add("backup", id);
            describe.accept(facts);
            streams.put(id, stream);
            reply.send(facts.toReply());
        } catch (RuntimeException e) {
            source.release();
            reply.error("ERR the backup failed on the server: " + e);
            throw e;
        }
        stream.write(source);
    }

    private Opened freeze(ShardGroup group, BackupRequest request) throws CommandException, InterruptedException {
        Runnable leave = group.isInHeap() && request.names() == null
                ? room.enter(heapOf(group, request), group::appliedIndex)
                : () -> {};
        CompletableFuture<Opened> result = new CompletableFuture<>();
        try {
            group.dump(
                    dump -> {
                        // In the task that froze the state, so the slots of the shard are those of this state.
                        Ownership ownership = group.ownership();
                        if (request.assumesFoundingSlots() && !hasFoundingSlots(ownership)) {
                            dump.close();
                            result.completeExceptionally(new CommandException(MISSES_KEYS));
                        } else {
                            int shared = sharedDatabase(group);
                            ShardDump.Content content = request.content(ownership, shared);
                            result.complete(new Opened(
                                    new FrozenShard(group, dump, List.of(content), memory, leave), content, shared));
                        }
                    },
                    result::completeExceptionally);
            return result.join();
        } catch (CompletionException | RejectedExecutionException e) {
            leave.run();
            Throwable why = Objects.requireNonNullElse(e.getCause(), e);
            throw why instanceof CommandException refusal
                    ? refusal
                    : new CommandException("TRYAGAIN shard " + group.shard() + ": " + why.getMessage());
        }
    }

    /** Returns the shared database if this shard had it as a whole one; otherwise 0. The log has the switch before the table has it. */
    int sharedDatabase(ShardGroup group) {
        Sharing sharing = group.sharing();
        int shared = sharing.phase() == Sharing.Phase.SHARED ? sharing.database() : table.sharedDatabase();
        return table.shardOfDatabase(shared) == group.shard() ? shared : 0;
    }

    private boolean hasFoundingSlots(Ownership ownership) {
        return !ownership.hasChanged() && table.state().map().layout().isFounding();
    }

    /** Estimates the heap of the wanted keys. Fewer keys are encoded sooner, so the shard collects fewer old pages meanwhile. */
    private static long heapOf(ShardGroup group, BackupRequest request) {
        Engine engine = group.engine();
        double keys = request.databases()
                .without(request.leftOut())
                .mapToLong(engine::size)
                .sum();
        return (long) (engine.heapBytes() * keys / Math.max(1, engine.size()));
    }

    /** @param shared as the engine numbers it; 0 for none */
    private record Opened(FrozenShard source, ShardDump.Content content, int shared) {}
}
