package io.raftkv.kvserver.service;

import io.raftkv.kvserver.apply.CommandEncoder;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Decimal;
import io.raftkv.kvserver.route.ClientState;
import io.raftkv.kvserver.route.LocalShards;
import io.raftkv.kvserver.shard.SessionToken;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.kvserver.shard.delivery.Delivery;
import io.raftkv.kvserver.shard.request.ShardTask;
import io.raftkv.protocol.WrongShard;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.session.SessionCommand;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.CommandTable;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import java.util.Arrays;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Replies to the requests that were skipped for lack of memory. A write of a session may be the copy of one that was executed. Only the log
 * decides that, so the refusal is proposed in its place.
 *
 * <p>Threads: the loops of the connections.
 */
final class SkippedWrites {
    /** The kinds of forwarded work that belong to a session. */
    private static final Set<String> WRITES = Set.of("write", "exec", "once", "wait", "part", "share");

    private final LocalShards shards;

    SkippedWrites(LocalShards shards) {
        this.shards = shards;
    }

    /** See {@link io.raftkv.resp.RespHandler#noMemory}. */
    void reply(CommandTable rows, byte[][] head, String reason, Reply reply) {
        RespConnection connection = reply.connection();
        String name = head.length == 0 ? "" : CommandSpec.lowerCase(head[0]);
        String work = name.equals("rkv.forward") && head.length > 2 ? CommandSpec.lowerCase(head[2]) : "";
        if (!name.equals("rkv.once") && !WRITES.contains(work)) {
            TransactionCommands.refuse(rows, head, "OOM " + reason, reply);
            return;
        }
        ShardTask refusal = null;
        if (head.length >= 6 && rows.find(head[0]) != null && ClientState.of(connection).transaction == null) {
            if (name.equals("rkv.once")) {
                refusal = refusalOf(sessionOf(connection, head[2]), head[3], head[4]);
            } else if (!work.equals("wait") && rows.refusal(connection, head) == null) {
                refusal = refusalOf(SessionToken.parse(head[3]), head[4], head[work.equals("once") ? 5 : 4]);
            }
        }
        if (refusal == null) {
            TransactionCommands.refuse(rows, head, "TRYAGAIN " + reason, reply);
        } else {
            new Delivery(shards.table, refusal, reply).submit();
        }
    }

    /** Returns the session of RKV.ONCE, or null. The write of a client that knows no splits may have been executed in another shard. */
    private @Nullable SessionToken sessionOf(RespConnection connection, byte[] given) {
        boolean isMarked = given.length > 0 && given[0] == WrongShard.HANDLED;
        byte[] name = isMarked ? Arrays.copyOfRange(given, 1, given.length) : given;
        SessionToken token = SessionNames.parse(name);
        boolean isOwn = token != null && new SessionNames(shards.table).mayUse(name, ClientState.userOf(connection));
        return isOwn && (isMarked || shards.table.state().map().layout().isFounding()) ? token : null;
    }

    /** Returns null if this server does not know the session. */
    private @Nullable ShardTask refusalOf(@Nullable SessionToken token, byte[] sequenceText, byte[] ackedText) {
        ShardGroup group = token == null ? null : shards.table.group(token.shard());
        try {
            long sequence = Decimal.parse(sequenceText);
            long ackedBelow = Decimal.parse(ackedText);
            if (token == null
                    || group == null
                    || group.group().id() != token.group()
                    || !SessionCommand.areNumbers(sequence, ackedBelow)) {
                return null;
            }
            Bytes header = SessionCommand.command(token.session(), sequence, ackedBelow, Bytes.EMPTY);
            Bytes refusal = Objects.requireNonNull(CommandEncoder.noMemoryInPlaceOf(header));
            return ShardTask.writeShard(ShardTask.NO_SLOT, refusal, false).inShard(token.shard());
        } catch (CommandException notNumbers) {
            return null;
        }
    }
}
