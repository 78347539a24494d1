package io.raftkv.kvserver.route;

import io.netty.channel.EventLoop;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.Queued;
import io.raftkv.kvserver.command.script.ScriptRights;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.plain.DatabaseShards;
import io.raftkv.kvserver.plain.ShardClient;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.kvserver.shard.delivery.Delivery;
import io.raftkv.kvserver.shard.request.ShardTask;
import io.raftkv.protocol.Feature;
import io.raftkv.protocol.KeySlot;
import io.raftkv.protocol.ScriptError;
import io.raftkv.protocol.SlotRange;
import io.raftkv.protocol.WrongShard;
import io.raftkv.resp.ForwardedReply;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespValue;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Executes the reads that a cluster client sends to a follower after READONLY. Clients that read only from replicas ignore MOVED, and fail after
 * some attempts. So what the follower cannot serve, it forwards to the leader.
 *
 * <p>Threads: the loops of the connections.
 */
final class ReplicaReads {
    private final LocalShards shards;
    private final Function<EventLoop, DatabaseShards> leaders;

    ReplicaReads(LocalShards shards, Function<EventLoop, DatabaseShards> leaders) {
        this.shards = shards;
        this.leaders = leaders;
    }

    /**
     * Returns the replica that has to answer a command, whether it leads or not; or null. A client with a cache needs the leader, which sends the
     * invalidations.
     */
    @Nullable
    ShardGroup replicaFor(ClientState client, Command command, byte[][] args, Key[] keys) {
        if (!client.readsAtFollowers || keys.length == 0 || client.tracked != null && client.tracked.mayKeep()) {
            return null;
        }
        ShardGroup group = shards.table.groupOf(keys[0].hashSlot());
        return group != null
                        && Feature.FOLLOWER_READS.isIn(shards.levels.level())
                        && ScriptRights.onlyReads(command, args)
                ? group
                : null;
    }

    /** Executes a read at this server if that is possible, and otherwise at the leader. */
    void read(Queued command, ShardTask task, Reply reply) {
        Delivery request = shards.inOrder(task, reply);
        request.insteadOfRedirection((moved, result) -> ask(
                shards.table.owners().shardOf(task.hashSlot()),
                reply,
                (leader, then) -> leader.read(List.of(command), reply, then),
                result,
                0));
        request.submit();
    }

    /** Executes a script that only reads. It needs a log entry like any other one. */
    void script(ClientState client, int shard, Queued command, Reply reply) {
        client.order.barrier(
                reply::nil,
                done -> ask(
                        shard,
                        reply,
                        (leader, then) -> leader.write(List.of(command), reply, then),
                        value -> {
                            reply.send(value);
                            done.run();
                        },
                        0));
    }

    /** Executes a read that waits for its keys. */
    void await(ClientState client, ShardGroup follower, Queued command, long timeoutMs, Reply reply) {
        leader(follower.shard(), reply).await(client.order, command, timeoutMs, new ForwardedReply(reply) {
            @Override
            public void send(RespValue value) {
                SlotRange next = WrongShard.parse(value);
                reply.send(next == null ? value : shards.table.redirect(next.shard(), KeySlot.of(keyOf(command))));
            }
        });
    }

    private static byte[] keyOf(Queued command) {
        return command.args()[command.command().spec().keys(command.args())[0]];
    }

    private ShardClient leader(int shard, Reply reply) {
        return leaders.apply(reply.connection().eventLoop()).client(shard);
    }

    /** Follows a slot that has moved. The leader returns a list of replies, or an error for all. */
    private void ask(
            int shard,
            Reply reply,
            BiConsumer<ShardClient, Consumer<RespValue>> request,
            Consumer<RespValue> result,
            int turns) {
        request.accept(leader(shard, reply), value -> {
            SlotRange next = WrongShard.parse(value);
            if (next == null) {
                result.accept(
                        value instanceof RespValue.Array replies
                                ? ScriptError.marked(replies.items().get(0))
                                : value);
            } else if (turns < Delivery.MAX_TURNS) {
                ask(next.shard(), reply, request, result, turns + 1);
            } else {
                result.accept(Delivery.NO_OWNER);
            }
        });
    }
}
