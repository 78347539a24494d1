package io.raftkv.kvserver.tools;

import io.raftkv.config.HostPort;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Decimal;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.raft.ReplicaId;
import io.raftkv.resp.CommandHandler;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import java.nio.charset.StandardCharsets;

/**
 * Executes RKV.TRANSFER shard address, by which the leader of a shard transfers its leadership to another server. The reply only says that the
 * transfer has begun.
 *
 * <p>Threads: the loops of the connections.
 */
final class TransferCommand implements CommandHandler {
    private final ShardTable table;

    TransferCommand(ShardTable table) {
        this.table = table;
    }

    @Override
    public void command(RespConnection connection, byte[][] args, Reply reply) {
        try {
            long shard = Decimal.parse(args[1]);
            ShardGroup group = table.group(shard);
            if (group == null || !group.view().ready()) {
                throw new CommandException("ERR this server does not lead shard " + shard);
            }
            group.group().transferLeadership(target(group, new String(args[2], StandardCharsets.UTF_8)));
            reply.ok();
        } catch (CommandException e) {
            reply.send(e.reply());
        }
    }

    private ReplicaId target(ShardGroup group, String address) throws CommandException {
        HostPort server = HostPort.parseOrNull(address);
        return group.group().status().configuration().voters().stream()
                .filter(voter -> server != null && server.equals(table.addressOf(voter.server())))
                .findFirst()
                .orElseThrow(() -> new CommandException(
                        "ERR no voter of shard " + group.shard() + " has the address that was given"));
    }
}
