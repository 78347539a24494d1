package io.raftkv.kvserver.tools;

import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.kvserver.apply.Ownership;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Decimal;
import io.raftkv.kvserver.command.dump.ShardDump;
import io.raftkv.kvserver.resources.ServerMemory;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.protocol.SlotSets;
import io.raftkv.raft.MemoryState;
import io.raftkv.resp.CommandHandler;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.Fields;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Executes RKV.BACKUP, by which a client copies a shard while it serves:
 *
 * <pre>
 * OPEN shard KEYS|DATABASES|database [SCRIPTS] [EXACT] [WITHOUT cluster,0,2] [SLOTS 0-99,105]
 *                    freezes the shard. Returns the number of the backup, and facts about it
 * READ backup part   returns a part, see {@link BackupStream#read}
 * CLOSE backup       releases the frozen state
 * </pre>
 *
 * <p>Without {@code EXACT}, streams lack the time at which each consumer last got an entry, so that Redis 7.0 can read them.
 *
 * <p>{@code SLOTS} selects among the {@code KEYS}. The reply names those of these slots that the frozen state served, and the client asks other
 * shards for the rest. Clients without {@code SLOTS} know only the founding shards, so they are refused once a split or merge has begun.
 *
 * <p>Any replica can do this. A follower has more time for it than the leader.
 *
 * <p>Threads: the loops of the connections.
 */
final class BackupCommand implements CommandHandler {
    private static final int MAX_STREAMS = 4;
    private static final Logger LOG = LoggerFactory.getLogger(BackupCommand.class);

    private final ShardTable table;
    private final ServerMemory memory;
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

    BackupCommand(ShardTable table, ServerMemory memory) {
        this.table = table;
        this.memory = memory;
    }

    @Override
    public void command(RespConnection connection, byte[][] args, Reply reply) {
        try {
            String subcommand = CommandSpec.lowerCase(args[1]);
            if (subcommand.equals("open") && args.length >= 4) {
                open(args, reply);
            } else if (subcommand.equals("read") && args.length == 4) {
                reply.expect(BackupStream.PART_BYTES);
                find(args[2]).read(Decimal.parse(args[3]), reply::send);
            } else if (subcommand.equals("close") && args.length == 3) {
                BackupStream stream = streams.remove(Decimal.parse(args[2]));
                if (stream != null) {
                    stream.close();
                }
                reply.ok();
            } else {
                throw new CommandException(
                        "ERR use RKV.BACKUP OPEN shard KEYS|DATABASES|database [SCRIPTS] [EXACT] [WITHOUT databases] [SLOTS ranges], "
                                + "RKV.BACKUP READ backup part, or RKV.BACKUP CLOSE backup");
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
        long shard = Decimal.parse(args[2]);
        BackupRequest request = BackupRequest.parse(args);
        ShardGroup group = table.group(shard);
        if (group == null) {
            throw new CommandException("ERR this server has no replica of shard " + shard);
        }
        group.dump(
                dump -> open(group, dump, request, reply),
                failure -> reply.error("TRYAGAIN shard " + shard + ": " + failure.getMessage()));
    }

    private @Nullable String obstacle(ShardGroup group, boolean hadMemory) {
        if (group.isLoading()) {
            return "ERR the backup has ended, because this server gets a new copy of the shard; ask another server";
        }
        return hadMemory && memory.state() != MemoryState.FREE
                ? "OOM the backup has ended, because it keeps old values in memory, and the server has reached 'maxmemory'"
                : null;
    }

    /** Runs on the loop of the shard, in the task that froze the state. So the slots of the shard are those of this state. */
    private void open(ShardGroup group, ShardDump dump, BackupRequest request, Reply reply) {
        Ownership ownership = group.ownership();
        if (request.assumesFoundingSlots()
                && (ownership.hasChanged() || !table.state().map().layout().isFounding())) {
            dump.close();
            reply.error(
                    "ERR shards of this cluster were split or merged, so this program would miss keys; use raftkv of the release of the servers");
            return;
        }
        ShardDump.Content content = request.content(ownership);
        streams.values().removeIf(BackupStream::isAbandoned);
        long id = lastId.incrementAndGet();
        boolean hadMemory = memory.state() == MemoryState.FREE;
        BackupStream stream = new BackupStream(() -> obstacle(group, hadMemory));
        streams.put(id, stream);
        Fields facts = new Fields()
                .add("backup", id)
                .add("index", dump.index())
                .add("time", dump.timeMs())
                .add("keys", dump.keys(content));
        if (request.slots() != null) {
            facts.add("slots", SlotSets.text(content.slots()));
        }
        try {
            encoders.execute(() -> {
                try {
                    stream.write(dump, content);
                } finally {
                    release(group, dump);
                }
            });
            reply.send(facts.toReply());
        } catch (RejectedExecutionException e) {
            streams.remove(id);
            dump.close();
            reply.error("TRYAGAIN this server has " + MAX_STREAMS + " open backups");
        }
    }

    private static void release(ShardGroup group, ShardDump dump) {
        try {
            group.execute(dump::close);
        } catch (RejectedExecutionException closed) {
            LOG.debug("shard {}: the backup has ended after the server was closed", group.shard());
        }
    }
}
