package io.raftkv.kvserver.service;

import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandEncoder;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Limits;
import io.raftkv.kvserver.command.RequestSize;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.View;
import io.raftkv.kvserver.metrics.CommandStatistics;
import io.raftkv.kvserver.pubsub.ChangeNotifier;
import io.raftkv.kvserver.shard.BlockingCall;
import io.raftkv.kvserver.shard.LargeWrites;
import io.raftkv.kvserver.shard.PipelineOrder;
import io.raftkv.kvserver.shard.Request;
import io.raftkv.raft.Bytes;
import io.raftkv.resp.CommandHandler;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespValue;

/**
 * Executes the commands on keys for cluster clients, each in the shard of its keys. {@link PlainCommands} does so for other clients.
 *
 * <p>Threads: the loops of the connections.
 */
final class KeyedCommands {
    private final ShardTable table;
    private final Limits limits;
    private final UpgradeGate gate;
    private final CommandStatistics statistics;
    private final ChangeNotifier notifier;

    KeyedCommands(ShardTable table, Limits limits, CommandStatistics statistics, ChangeNotifier notifier) {
        this.table = table;
        this.limits = limits;
        this.gate = new UpgradeGate(table);
        this.statistics = statistics;
        this.notifier = notifier;
    }

    /** Returns a handler that checks a command on keys, and submits it to the order of its connection. */
    CommandHandler on(Command command) {
        return (connection, args, reply) -> {
            try {
                Key[] keys = command.keys(args, limits);
                int level = gate.check(command);
                PipelineOrder order = ServerCommands.orderOf(connection);
                Command.Blocking blocking = command.blocking();
                long timeoutMs = blocking == null
                        ? Command.Timeout.NO_WAIT
                        : blocking.timeout().ms(new Args(args, level));
                if (blocking != null && timeoutMs != Command.Timeout.NO_WAIT) {
                    Bytes write = command.isWrite() ? CommandEncoder.encode(command, level, args, limits) : null;
                    ServerCommands.expectValue(command, args, reply);
                    BlockingCall call = new BlockingCall(command, blocking, 0, keys, args, level, timeoutMs);
                    Reply last = ClientState.of(connection).waits(command, args, reply);
                    order.submit(Request.blocking(order, last, table, write, command.needsMemory(), call));
                } else if (command.isWrite()) {
                    write(command, level, args, keys, order, reply);
                } else {
                    Request.Read read = new DataRead(command, new Args(args, level), statistics);
                    order.submit(Request.read(
                            order,
                            reply,
                            table,
                            keys,
                            notifier.observed(ClientState.of(connection).tracked, keys, read)));
                }
            } catch (CommandException e) {
                reply.send(e.reply());
            }
        };
    }

    private void write(Command command, int level, byte[][] args, Key[] keys, PipelineOrder order, Reply reply)
            throws CommandException {
        ServerCommands.expectValue(command, args, reply);
        RequestSize size = RequestSize.of(args);
        if (size.isLarge()) {
            LargeWrites.Write large = new LargeWrites.Write(
                    keys.length == 0 ? table.ledSlot() : keys[0].hashSlot(),
                    size,
                    LargeWrites.NO_SESSION,
                    keys.length > 0 && command.needsMemory(),
                    () -> CommandEncoder.encode(command, level, args, limits));
            table.largeWrites().submit(order, large, reply);
            return;
        }
        Bytes write = CommandEncoder.encode(command, level, args, limits);
        order.submit(
                keys.length == 0
                        ? Request.writeShard(order, reply, table, table.ledSlot(), write)
                        : Request.write(order, reply, table, keys, write, command.needsMemory()));
    }

    private record DataRead(Command command, Args args, CommandStatistics statistics) implements Request.Read {
        @Override
        public RespValue read(View view) {
            long lookups = view.lookups();
            long hits = view.hits();
            RespValue reply = command.run(view, args);
            statistics.looked(view.lookups() - lookups, view.hits() - hits, command.spec());
            return reply;
        }

        @Override
        public long replyBytes(View view) {
            return command.replyBytes(view, args);
        }
    }
}
