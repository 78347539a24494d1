package io.raftkv.kvserver.route;

import io.netty.channel.EventLoop;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Queued;
import io.raftkv.kvserver.command.Watched;
import io.raftkv.kvserver.plain.TryOdds;
import io.raftkv.kvserver.shard.delivery.Delivery.Forwarding;
import io.raftkv.kvserver.shard.delivery.ShardWrite;
import io.raftkv.kvserver.shard.request.ShardTask;
import io.raftkv.kvserver.shard.request.TriedWrite;
import io.raftkv.protocol.Feature;
import io.raftkv.resp.ForwardedReply;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespValue;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Submits the writes of cluster clients. One that is likely to change nothing is first tried as a read. No other command of its connection may run
 * meanwhile, so a pipeline is quicker in the log.
 *
 * <p>Threads: the loops of the connections.
 */
final class ClusterTries {
    private final LocalShards shards;
    private final Map<EventLoop, TryOdds> byLoop = new ConcurrentHashMap<>();

    ClusterTries(LocalShards shards) {
        this.shards = shards;
    }

    void command(ClientState client, Command command, byte[][] args, ShardWrite write, Reply reply)
            throws CommandException {
        int kind = mayTry(client, reply) ? odds(reply).choose(command, args) : TryOdds.NO_TRY;
        if (kind == TryOdds.NO_TRY) {
            shards.writeInOrder(write, reply);
        } else {
            List<Queued> commands = List.of(new Queued(0, command, args));
            tryFirst(kind, List.of(), commands, replies -> replies.asList().get(0), write, null, reply);
        }
    }

    /** @param forwarding see {@link LocalShards#writeInOrder} */
    void transaction(
            ClientState client,
            List<Watched> watched,
            List<Queued> commands,
            ShardWrite write,
            @Nullable Forwarding forwarding,
            Reply reply)
            throws CommandException {
        int kind = mayTry(client, reply) ? odds(reply).choose(commands) : TryOdds.NO_TRY;
        if (kind == TryOdds.NO_TRY) {
            shards.writeInOrder(write, forwarding, reply);
        } else {
            tryFirst(kind, watched, commands, UnaryOperator.identity(), write, forwarding, reply);
        }
    }

    private boolean mayTry(ClientState client, Reply reply) {
        return client.order.isIdle()
                && !reply.connection().hasFurtherInput()
                && client.tracked == null
                && Feature.TRIED_WRITES.isIn(shards.levels.level());
    }

    private void tryFirst(
            int kind,
            List<Watched> watched,
            List<Queued> commands,
            UnaryOperator<RespValue> toReply,
            ShardWrite write,
            @Nullable Forwarding forwarding,
            Reply reply)
            throws CommandException {
        ShardTask task = shards.writes.tried(
                write.shard(), write.hashSlot(), watched, commands, LocalShards.UNKNOWN_REPLY_BYTES);
        Reply result = new ForwardedReply(reply) {
            @Override
            public void send(RespValue value) {
                boolean isRead = !value.isError() && value != TriedWrite.NEEDS_LOG;
                odds(reply).note(kind, isRead);
                if (isRead) {
                    reply.send(toReply.apply(value));
                    return;
                }
                try {
                    shards.writeInOrder(write, forwarding, reply);
                } catch (CommandException e) {
                    reply.send(e.reply());
                }
            }
        };
        shards.inOrder(task, result).submitAlone();
    }

    private TryOdds odds(Reply reply) {
        return byLoop.computeIfAbsent(reply.connection().eventLoop(), loop -> new TryOdds());
    }
}
