package io.raftkv.kvserver.route;

import io.raftkv.config.HostPort;
import io.raftkv.kvserver.apply.DataCommands;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Limits;
import io.raftkv.kvserver.command.Queued;
import io.raftkv.kvserver.command.Watched;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.PageEngine;
import io.raftkv.kvserver.engine.View;
import io.raftkv.kvserver.metrics.CommandStatistics;
import io.raftkv.kvserver.pubsub.ChangeNotifier;
import io.raftkv.kvserver.pubsub.TrackedClient;
import io.raftkv.kvserver.shard.ShardDirectory;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.kvserver.shard.delivery.ShardWrite;
import io.raftkv.kvserver.shard.request.BlockingCall;
import io.raftkv.kvserver.shard.request.ShardRead;
import io.raftkv.kvserver.shard.request.ShardTask;
import io.raftkv.protocol.Feature;
import io.raftkv.protocol.WrongShard;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.ReplicaId;
import io.raftkv.resp.ForwardedReply;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespValue;
import java.time.Clock;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The route of cluster clients. All keys of a command or a transaction have one hash slot. If another server leads its shard, the client is
 * redirected.
 *
 * <p>Threads: the loops of the connections.
 */
public final class ClusterRoute implements Route {
    static final String CROSSSLOT = "CROSSSLOT Keys in request don't hash to the same slot";

    private final LocalShards shards;
    private final ShardTable table;
    private final Limits limits;
    private final CommandStatistics statistics;
    private final ChangeNotifier notifier;
    private final PubSubCommands messages;
    private final ReplicaReads replicas;
    private final ClusterTries tries;

    /** @param plain has the connections to the leaders */
    public ClusterRoute(LocalShards shards, CommandStatistics statistics, ClientMessages messages, PlainRoute plain) {
        this.replicas = new ReplicaReads(shards, plain::shardsOf);
        this.tries = new ClusterTries(shards);
        this.shards = shards;
        this.table = shards.table;
        this.limits = shards.limits;
        this.statistics = statistics;
        this.notifier = messages.notifier();
        this.messages = messages.commands();
    }

    @Override
    public @Nullable Command find(String name) {
        return DataCommands.find(name);
    }

    @Override
    public void execute(ClientState client, Command command, byte[][] args, Reply reply) throws CommandException {
        Key[] keys = command.keys(args, limits);
        int level = shards.levels.check(command);
        client.statistics().used(0, keys, args);
        Command.Blocking blocking = command.blocking();
        long timeoutMs = command.timeoutMs(args, level);
        ShardGroup replica = replicas.replicaFor(client, command, args, keys);
        if (blocking != null && timeoutMs != Command.Timeout.NO_WAIT) {
            Bytes write = command.isWrite() ? shards.writes.waiting(new Queued(0, command, args), null) : null;
            LocalShards.expectValue(command, args, reply);
            Reply waiting = client.waits(command, args, shards.memory, reply);
            if (replica != null && !replica.leads()) {
                replicas.await(client, replica, new Queued(0, command, args), timeoutMs, waiting);
                return;
            }
            BlockingCall call = new BlockingCall(
                    command,
                    blocking,
                    0,
                    keys,
                    args,
                    level,
                    timeoutMs,
                    reply.connection().maxReplyBytes());
            ShardTask task = ShardTask.blocking(keys[0].hashSlot(), write, command.needsMemory(), call);
            shards.inOrder(task, waiting).submit();
        } else if (command.isWrite()) {
            LocalShards.expectValue(command, args, reply);
            if (replica != null && !replica.leads()) {
                replicas.script(client, replica.shard(), new Queued(0, command, args), reply);
                return;
            }
            int slot = keys.length == 0 ? table.ledSlot() : keys[0].hashSlot();
            ShardWrite write = shards.writes.command(command, args, slot, keys, null);
            tries.command(client, command, args, write, reply);
        } else {
            ShardRead read = new DataRead(
                    command,
                    new Args(args, level)
                            .withMaxReplyBytes(reply.connection().maxReplyBytes())
                            .withKey(command.firstKey(args), keys[0]),
                    statistics);
            ShardRead observed = notifier.observed(client.tracked, keys, read);
            ShardTask task = command.usesSlot()
                    ? ShardTask.readShard(keys[0].hashSlot(), 0, observed)
                    : ShardTask.read(keys, observed);
            if (replica != null) {
                replicas.read(
                        new Queued(0, command, args), command.readsOnlyData() ? task.atAnyReplica() : task, reply);
            } else if (ForeignWrites.forwardsReads(client, table.owners(), task.hashSlot())) {
                replicas.read(new Queued(0, command, args), task, reply);
            } else {
                shards.inOrder(task, reply).submit();
            }
        }
    }

    @Override
    public Queued queue(ClientState client, Transaction transaction, Command command, byte[][] args)
            throws CommandException {
        Key[] keys = command.keys(args, limits);
        if (keys.length > 0) {
            checkServed(keys[0].hashSlot());
            if (!transaction.isBroken) {
                transaction.use(keys[0].hashSlot());
            }
        }
        return new Queued(0, command, args);
    }

    @Override
    public void checkChannel(byte[] channel) throws CommandException {
        checkServed(limits.key(channel).hashSlot());
    }

    /** Refuses a hash slot with the reply that names the leader, if another server leads its shard. */
    private void checkServed(int hashSlot) throws CommandException {
        ShardGroup group = table.groupOf(hashSlot);
        if (group == null) {
            throw new CommandException(table.redirect(hashSlot).errorMessage());
        }
        ReplicaId leader = group.view().leader();
        HostPort address =
                leader == null || leader.equals(group.group().self()) ? null : table.addressOf(leader.server());
        if (address != null) {
            throw new CommandException(ShardDirectory.moved(hashSlot, address).errorMessage());
        }
    }

    @Override
    public void checkWatched(ClientState client, List<Key> keys) throws CommandException {
        if (keys.stream().mapToInt(Key::hashSlot).distinct().count() > 1) {
            if (client.transaction != null) {
                client.transaction.isBroken = true;
            }
            throw new CommandException(CROSSSLOT);
        }
    }

    @Override
    public void versions(ClientState client, byte[][] args, List<Key> keys, Reply reply) {
        shards.inOrder(ShardTask.read(keys.toArray(Key[]::new), new WatchRead(table, args)), reply)
                .submit();
    }

    @Override
    public void exec(ClientState client, Transaction transaction, List<Watched> watched, Reply reply)
            throws CommandException {
        watched.forEach(key -> transaction.use(key.key().hashSlot()));
        boolean hasKeys = transaction.hashSlot != Transaction.NO_SLOT;
        transaction.messages.stream()
                .filter(Transaction.Message::isInShard)
                .forEach(message -> transaction.use(Key.of(message.args()[1]).hashSlot()));
        List<Queued> commands = transaction.commands;
        if (transaction.hasSeveralSlots) {
            throw new CommandException(CROSSSLOT);
        } else if (transaction.isBroken) {
            throw new CommandException(Transaction.BROKEN);
        } else if (!hasKeys
                && commands.stream().noneMatch(queued -> queued.command().isWrite())) {
            reply.inOrder(() -> messages.reply(transaction.messages, reply, runWithoutKeys(commands)));
            return;
        }
        shards.levels.check("exec", Feature.REDIS_7);
        reply.expect(LocalShards.UNKNOWN_REPLY_BYTES);
        Reply result = results(client, transaction, reply);
        int slot = hasKeys ? transaction.hashSlot : table.ledSlot();
        int shard = watched.isEmpty() ? ShardTask.BY_SLOT : table.owners().shardOf(slot);
        if (!watched.stream().allMatch(key -> key.isValidIn(shard))) {
            result.send(RespValue.nullArray());
            return;
        }
        tries.transaction(
                client,
                watched,
                commands,
                shards.writes.transaction(shard, slot, watched, commands, null),
                watched.isEmpty()
                        ? null
                        : (redirection, then) -> then.accept(
                                WrongShard.parse(redirection) == null ? redirection : RespValue.nullArray()),
                result);
    }

    /** Returns a reply that also sends the messages of the transaction, and empties the cache of the client. */
    private Reply results(ClientState client, Transaction transaction, Reply reply) {
        TrackedClient cached = client.cacheWithoutNotes(shards.levels.level());
        if (transaction.messages.isEmpty() && cached == null) {
            return reply;
        }
        return new ForwardedReply(reply) {
            @Override
            public void send(RespValue value) {
                reply.inOrder(() -> {
                    messages.reply(transaction.messages, reply, value);
                    if (cached != null) {
                        cached.invalidate(Queued.keysRead(transaction.commands));
                    }
                });
            }
        };
    }

    /** Executes commands that have no keys. So no shard must execute them. */
    private RespValue runWithoutKeys(List<Queued> commands) {
        View empty = new PageEngine().read(0, Clock.systemUTC().millis());
        return RespValue.array(commands.stream()
                .map(queued -> queued.command().run(empty, new Args(queued.args(), shards.levels.level())))
                .toList());
    }
}
