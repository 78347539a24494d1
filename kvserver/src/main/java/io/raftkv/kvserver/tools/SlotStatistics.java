package io.raftkv.kvserver.tools;

import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Decimal;
import io.raftkv.kvserver.engine.Position;
import io.raftkv.kvserver.engine.View;
import io.raftkv.kvserver.metrics.CommandStatistics;
import io.raftkv.kvserver.route.ClientState;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.protocol.KeySlot;
import io.raftkv.resp.Fields;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;

/**
 * Executes CLUSTER SLOT-STATS of Redis 8.2, which returns the number of keys in the hash slots that this server leads, and an estimate of
 * the bytes that clients have sent for them.
 *
 * <p>Threads: the loops of the connections.
 */
final class SlotStatistics {
    private record Slot(int number, long keys, long receivedBytes) {
        RespValue toReply() {
            Fields fields = new Fields().add("key-count", keys).add("network-bytes-in", receivedBytes);
            return RespValue.array(RespValue.integer(number), fields.toReply());
        }
    }

    /** Some 100 µs of work on the loop of a shard. */
    private static final int SLOTS_AT_ONCE = 256;

    /** Approximate bytes of the reply for one slot. */
    private static final int SLOT_BYTES = 256;

    private final ShardTable table;
    private final CommandStatistics statistics;

    SlotStatistics(ShardTable table, CommandStatistics statistics) {
        this.table = table;
        this.statistics = statistics;
    }

    void command(RespConnection connection, byte[][] args, Reply reply) {
        try {
            String form = word(args[2]);
            if (form.equals("SLOTSRANGE") && args.length == 5) {
                int first = slot(args[3]);
                int last = slot(args[4]);
                if (first > last) {
                    throw new CommandException(
                            "ERR Start slot number " + first + " is greater than end slot number " + last);
                }
                send(connection, first, last, Comparator.comparingInt(Slot::number), KeySlot.SLOTS, reply);
            } else if (form.equals("ORDERBY")) {
                ordered(connection, args, reply);
            } else {
                throw new CommandException("ERR syntax error");
            }
        } catch (CommandException e) {
            reply.send(e.reply());
        }
    }

    private void ordered(RespConnection connection, byte[][] args, Reply reply) throws CommandException {
        ToLongFunction<Slot> metric =
                switch (word(args[3])) {
                    case "KEY-COUNT" -> Slot::keys;
                    case "NETWORK-BYTES-IN" -> Slot::receivedBytes;
                    default -> throw new CommandException("ERR Unrecognized sort metric for ORDERBY.");
                };
        String badLimit = "ERR Limit has to lie in between 1 and 16384 (maximum number of slots).";
        long limit = KeySlot.SLOTS;
        boolean ascending = false;
        int limits = 0;
        int orders = 0;
        for (int i = 4; i < args.length; i++) {
            String option = word(args[i]);
            if (option.equals("LIMIT") && i + 1 < args.length) {
                limit = Decimal.parse(args[++i], badLimit);
                if (limit < 1 || limit > KeySlot.SLOTS) {
                    throw new CommandException(badLimit);
                }
                limits++;
            } else if (option.equals("ASC") || option.equals("DESC")) {
                ascending = option.equals("ASC");
                orders++;
            } else {
                throw new CommandException("ERR syntax error");
            }
            if (limits > 1 || orders > 1) {
                throw new CommandException("ERR Multiple filters of the same type are disallowed.");
            }
        }
        Comparator<Slot> byMetric = Comparator.comparingLong(metric);
        Comparator<Slot> order = (ascending ? byMetric : byMetric.reversed()).thenComparingInt(Slot::number);
        send(connection, 0, KeySlot.SLOTS - 1, order, limit, reply);
    }

    private void send(RespConnection connection, int first, int last, Comparator<Slot> order, long limit, Reply reply) {
        ClientState.orderOf(connection)
                .barrier(
                        reply::nil,
                        done -> count(connection, first, last, new ArrayList<>(), slots -> {
                            slots.sort(order);
                            send(slots.subList(0, (int) Math.min(limit, slots.size())), reply, done);
                        }));
    }

    /** Counts the keys from slot {@code first} on, on the loops of the shards, and in parts, because other clients wait meanwhile. */
    private void count(RespConnection connection, int first, int last, List<Slot> slots, Consumer<List<Slot>> result) {
        int from = first;
        ShardGroup group = null;
        while (from <= last
                && ((group = table.groupOf(from)) == null || !group.view().ready())) {
            from++;
        }
        if (group == null || from > last) {
            connection.eventLoop().execute(() -> result.accept(slots));
            return;
        }
        int start = from;
        int end = Math.min(last + 1, start + SLOTS_AT_ONCE);
        ShardGroup counted = group;
        int[] next = {start};
        counted.readLocally(
                view -> {
                    for (; next[0] < end && table.groupOf(next[0]) == counted; next[0]++) {
                        slots.add(new Slot(next[0], keys(view, next[0]), statistics.receivedBytes(next[0], false)));
                    }
                    return RespValue.ok();
                },
                ignored -> connection
                        .eventLoop()
                        .execute(() -> count(connection, Math.max(start + 1, next[0]), last, slots, result)));
    }

    private static void send(List<Slot> slots, Reply reply, Runnable done) {
        if (reply.reserve((long) SLOT_BYTES * slots.size(), () -> send(slots, reply, done), error -> {
            reply.send(error);
            done.run();
        })) {
            reply.send(RespValue.array(slots.stream().map(Slot::toReply).toList()));
            done.run();
        }
    }

    private static long keys(View view, int slot) {
        return view.count(Position.firstOf(slot), Position.firstOf(slot + 1));
    }

    private static int slot(byte[] arg) throws CommandException {
        long slot = Decimal.parse(arg, "ERR Invalid or out of range slot");
        if (slot < 0 || slot >= KeySlot.SLOTS) {
            throw new CommandException("ERR Invalid or out of range slot");
        }
        return (int) slot;
    }

    private static String word(byte[] arg) {
        return new String(arg, StandardCharsets.UTF_8).toUpperCase(Locale.ROOT);
    }
}
