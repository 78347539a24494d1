package io.raftkv.kvserver.service;

import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Decimal;
import io.raftkv.kvserver.command.ScanRequest;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.Position;
import io.raftkv.kvserver.route.Handlers;
import io.raftkv.protocol.KeySlot;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Executes CLUSTERSCAN of Valkey, which returns the keys of all shards. A cursor is {@code 0-{tag}-position}. Its tag has the hash slot of
 * the position, so clients send the command to the right server, as if the cursor were a key.
 *
 * <p>Threads: the loops of the connections and of the shards.
 */
final class ClusterScanCommand implements Handlers.Checked {

    private static final Pattern CURSOR = Pattern.compile("0-\\{\\w+}-(\\d{1,19})");

    /** A number whose text has each hash slot. Computed at the first use. */
    private static final class Tags {
        static final int[] BY_SLOT = new int[KeySlot.SLOTS];

        static {
            for (int tag = 1, missing = BY_SLOT.length; missing > 0; tag++) {
                int slot = Key.of(Decimal.bytesOf(tag)).hashSlot();
                if (BY_SLOT[slot] == 0) {
                    BY_SLOT[slot] = tag;
                    missing--;
                }
            }
        }
    }

    private final ShardTable table;

    ClusterScanCommand(ShardTable table) {
        this.table = table;
    }

    @Override
    public void command(RespConnection connection, byte[][] args, Reply reply) throws CommandException {
        Matcher cursor = CURSOR.matcher(new String(args[1], StandardCharsets.ISO_8859_1));
        boolean begins = Args.is(args[1], "0");
        if (!begins && !cursor.matches()) {
            throw new CommandException("ERR Invalid cursor");
        }
        List<byte[]> scan = new ArrayList<>(
                List.of(args[0], begins ? args[1] : cursor.group(1).getBytes(StandardCharsets.ISO_8859_1)));
        int slot = -1;
        for (int i = 2; i < args.length; i += 2) {
            if (Args.is(args[i], "SLOT") && i + 1 < args.length) {
                slot = slot(args[i + 1]);
            } else {
                scan.addAll(Arrays.asList(args).subList(i, Math.min(i + 2, args.length)));
            }
        }
        ScanRequest request = ScanRequest.parse(scan.toArray(byte[][]::new), true);
        if (begins) { // Any server may have received this.
            reply.send(RespValue.array(cursorOf(Position.firstOf(Math.max(0, slot))), RespValue.array()));
            return;
        }
        int hashSlot = Position.hashSlotOf(request.cursor());
        if (slot >= 0 && slot != hashSlot) {
            throw new CommandException("ERR Cursor slot mismatch with SLOT argument");
        }
        long end = slot < 0 ? Position.END : Position.firstOf(slot + 1);
        ScanCommands.page(
                table,
                request.cursor(),
                (view, endOfShard) -> {
                    long next = request.walkAnew(view, Math.min(end, endOfShard));
                    return request.isStuck()
                            ? request.answer(next)
                            : RespValue.array(
                                    next >= end ? RespValue.bulk("0") : cursorOf(next),
                                    RespValue.array(request.found()));
                },
                reply);
    }

    private static int slot(byte[] text) throws CommandException {
        String error = "ERR Invalid or out of range slot";
        long slot = Decimal.parse(text, error);
        if (slot < 0 || slot >= KeySlot.SLOTS) {
            throw new CommandException(error);
        }
        return (int) slot;
    }

    private static RespValue cursorOf(long position) {
        return RespValue.bulk("0-{" + Tags.BY_SLOT[Position.hashSlotOf(position)] + "}-" + position);
    }
}
