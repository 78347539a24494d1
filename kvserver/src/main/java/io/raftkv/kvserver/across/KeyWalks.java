package io.raftkv.kvserver.across;

import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Decimal;
import io.raftkv.kvserver.command.Queued;
import io.raftkv.kvserver.command.ScanRequest;
import io.raftkv.kvserver.command.key.KeysRequest;
import io.raftkv.kvserver.engine.Position;
import io.raftkv.kvserver.plain.AcrossWork;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;

/**
 * Executes one SCAN, KEYS, DBSIZE or RANDOMKEY over all shards. It visits the positions in their order, each at the shard that has it at that
 * time. So it finds each key once that exists throughout, also while slots move.
 *
 * <p>Threads: the loop of the connection.
 */
final class KeyWalks {
    /** Memory of a key in the reply, besides its bytes. */
    private static final int KEY_BYTES = 32;

    private static final byte[] SCAN = "SCAN".getBytes(StandardCharsets.US_ASCII);

    private final Errand errand;
    private final Consumer<RespValue> result;
    private final List<RespValue> found = new ArrayList<>();
    /** The keys of DBSIZE, or the bytes of {@link #found}. */
    private long sum;

    KeyWalks(Errand errand, Consumer<RespValue> result) {
        this.errand = errand;
        this.result = result;
    }

    private interface Page {
        void received(long next, RespValue reply);
    }

    void start(Queued command) {
        byte[][] args = command.args();
        try {
            switch (command.command().spec().name()) {
                case "dbsize" -> count(args, 0);
                case "keys" -> list(args, 0);
                case "scan" -> {
                    ScanRequest request = ScanRequest.parse(args, false);
                    scan(args, request.cursor(), request.count(), result);
                }
                default -> pick(ThreadLocalRandom.current().nextLong(Position.END));
            }
        } catch (CommandException e) {
            result.accept(e.reply());
        }
    }

    private void ask(byte[][] command, long position, Page page) {
        int shard = errand.routes.owners().shardOf(Position.hashSlotOf(position));
        errand.shards.client(shard).repeat(new AcrossWork.Walk(position, command), errand.reply, value -> {
            if (errand.learns(value)) {
                errand.follow(() -> ask(command, position, page), result);
            } else if (value.isError()) {
                result.accept(value);
            } else {
                errand.advanced();
                page.received(value.asRow(2).get(0).asLong(), value.asRow(2).get(1));
            }
        });
    }

    private void count(byte[][] command, long position) {
        ask(command, position, (next, keys) -> {
            sum += keys.asLong();
            if (next == Position.END) {
                result.accept(RespValue.integer(sum));
            } else {
                count(command, next);
            }
        });
    }

    private void list(byte[][] command, long position) {
        ask(command, position, (next, keys) -> {
            for (RespValue key : keys.asList()) {
                found.add(key);
                sum += KEY_BYTES + ((RespValue.Bulk) key).bytes().length;
            }
            keep(next == Position.END ? () -> result.accept(RespValue.array(found)) : () -> list(command, next));
        });
    }

    /** Reserves the memory of the keys that were found. */
    private void keep(Runnable then) {
        long most = errand.reply.connection().maxReplyBytes();
        if (sum > most) {
            result.accept(KeysRequest.tooLarge(most));
        } else if (errand.reply.reserve(sum, () -> keep(then), result)) {
            then.run();
        }
    }

    /** Continues in the next shard if a shard has too few keys. So a small database needs one call, as in Redis. */
    private void scan(byte[][] command, long position, int count, Consumer<RespValue> end) {
        ask(command, position, (next, page) -> {
            List<RespValue> keys = page.asRow(2).get(1).asList();
            found.addAll(keys);
            sum += keys.stream()
                    .mapToLong(key -> ((RespValue.Bulk) key).bytes().length)
                    .sum();
            boolean isAtBorder = next != Position.END && next == Position.firstOf(Position.hashSlotOf(next));
            if (isAtBorder && next > position && found.size() < count && sum < ScanRequest.MAX_REPLY_BYTES) {
                scan(command, next, count, end);
            } else {
                end.accept(RespValue.array(page.asRow(2).get(0), RespValue.array(found)));
            }
        });
    }

    /** Takes the first key from a position on, or else the first of all. */
    private void pick(long from) {
        pick(from, from > 0);
    }

    private void pick(long position, boolean mayWrap) {
        ask(new byte[][] {SCAN, Decimal.bytesOf(0)}, position, (next, page) -> {
            List<RespValue> keys = page.asRow(2).get(1).asList();
            if (!keys.isEmpty()) {
                result.accept(keys.get(ThreadLocalRandom.current().nextInt(keys.size())));
            } else if (next != Position.END) {
                pick(next, mayWrap);
            } else if (mayWrap) {
                pick(0, false);
            } else {
                result.accept(RespValue.nil());
            }
        });
    }
}
