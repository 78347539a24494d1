package io.raftkv.kvserver.tools;

import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Decimal;
import io.raftkv.kvserver.command.PlainDatabases;
import io.raftkv.kvserver.metrics.CommandStatistics;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.kvserver.shard.request.DatabaseKey;
import io.raftkv.protocol.KeySlot;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Executes RKV.HOTKEYS, which returns the keys that the clients of this server have used most in the last minute, with estimates of their
 * commands per second, and RKV.TRAFFIC.
 *
 * <p>Threads: the loops of the connections.
 */
final class HotKeysCommand {
    private static final int USUAL_COUNT = 16;

    private final ShardTable table;
    private final CommandStatistics statistics;

    HotKeysCommand(ShardTable table, CommandStatistics statistics) {
        this.table = table;
        this.statistics = statistics;
    }

    /** {@code RKV.HOTKEYS [count [ALL]]}. With ALL, it covers both ports, and each row ends with the database of the plain port or null. */
    void hotKeys(RespConnection connection, byte[][] args, Reply reply) throws CommandException {
        boolean isForAll = args.length == 3 && CommandSpec.lowerCase(args[2]).equals("all");
        if (args.length > 2 && !isForAll) {
            throw new CommandException("ERR syntax error");
        }
        long count = args.length == 1 ? USUAL_COUNT : Decimal.parse(args[1]);
        if (count < 1) {
            throw new CommandException("ERR count should be greater than 0");
        }
        Map<DatabaseKey, Double> rates = new HashMap<>();
        // Some samples may be from before their database was shared.
        statistics
                .hotKeys()
                .forEach((key, rate) ->
                        rates.merge(new DatabaseKey(table.storedIn(key.database()), key.key()), rate, Double::sum));
        rates.keySet().removeIf(key -> !isShown(key, isForAll, connection.isAtSecondPort()));
        reply.send(RespValue.array(rates.entrySet().stream()
                .sorted(Comparator.comparingDouble(row -> -row.getValue()))
                .limit(count)
                .map(row -> row(row.getKey(), row.getValue(), isForAll))
                .toList()));
    }

    /** The clients of a shared database use the cluster's keys at any server. Other clients of a server that does not lead were redirected. */
    private boolean isShown(DatabaseKey key, boolean isForAll, boolean isAtPlainPort) {
        if (key.database() != 0) {
            return isForAll || isAtPlainPort;
        }
        return table.sharedDatabase() != 0
                || (isForAll || !isAtPlainPort) && leads(key.key().hashSlot());
    }

    private static RespValue row(DatabaseKey key, double rate, boolean hasDatabase) {
        RespValue name = RespValue.bulk(key.key().bytes());
        RespValue perSecond = RespValue.integer(Math.round(rate));
        RespValue database =
                key.database() == 0 ? RespValue.nil() : RespValue.integer(PlainDatabases.forClients(key.database()));
        return hasDatabase ? RespValue.array(name, perSecond, database) : RespValue.array(name, perSecond);
    }

    /** {@code RKV.TRAFFIC}: each hash slot for which the clients of both ports have sent something, and an estimate of its bytes. */
    void traffic(RespConnection connection, byte[][] args, Reply reply) {
        List<RespValue> rows = new ArrayList<>();
        for (int slot = 0; slot < KeySlot.SLOTS; slot++) {
            long bytes = statistics.receivedBytes(slot, false) + statistics.receivedBytes(slot, true);
            if (bytes > 0) {
                rows.add(RespValue.array(RespValue.integer(slot), RespValue.integer(bytes)));
            }
        }
        RespValue result = RespValue.array(rows);
        if (reply.reserve(result.heapBytes(), () -> traffic(connection, args, reply))) {
            reply.send(result);
        }
    }

    private boolean leads(int hashSlot) {
        ShardGroup group = table.groupOf(hashSlot);
        return group != null && group.view().ready();
    }
}
