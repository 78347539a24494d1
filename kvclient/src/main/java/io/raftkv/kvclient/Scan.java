package io.raftkv.kvclient;

import io.raftkv.protocol.KeySlot;
import io.raftkv.protocol.SlotRange;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Reads the keys of the whole cluster page by page. The server's cursor is a position in an order that all replicas share. Its
 * upper bits are the next hash slot, from which the client computes the next shard. So a key that exists during the whole scan is
 * returned exactly once, also if leaders change.
 *
 * <p>Threads: one at a time.
 */
final class Scan implements Iterator<byte[]> {
    /** Keys per request. */
    private static final int PAGE = 1000;
    /** The bits of the cursor below the hash slot. */
    private static final int HASH_BITS = 48;

    private record Page(long cursor, List<byte[]> keys) {
        static Page of(RespValue reply) {
            List<RespValue> row = reply.asRow(2);
            return new Page(row.get(0).asLong(), row.get(1).asList(ReplyTypes::bytes));
        }
    }

    private final KvDispatcher dispatcher;
    private final byte[] pattern;
    private final Function<CompletableFuture<RespValue>, RespValue> await;
    private final ArrayDeque<byte[]> page = new ArrayDeque<>();
    private long cursor;
    private boolean ended;

    Scan(KvDispatcher dispatcher, byte[] pattern, Function<CompletableFuture<RespValue>, RespValue> await) {
        this.dispatcher = dispatcher;
        this.pattern = pattern;
        this.await = await;
    }

    /** Returns the hash slot that the cursor of an RKV.SCAN points into. Returns -1 for other commands and for invalid cursors. */
    static int slotOf(byte[][] args) {
        if (args.length < 2 || !new String(args[0], StandardCharsets.ISO_8859_1).equalsIgnoreCase("RKV.SCAN")) {
            return -1;
        }
        try {
            long slot = Long.parseLong(new String(args[1], StandardCharsets.ISO_8859_1)) >>> HASH_BITS;
            return slot < KeySlot.SLOTS ? (int) slot : -1;
        } catch (NumberFormatException e) {
            return -1; // Any server replies with the error.
        }
    }

    @Override
    public boolean hasNext() {
        while (page.isEmpty() && !ended) {
            readPage();
        }
        return !page.isEmpty();
    }

    @Override
    public byte[] next() {
        if (!hasNext()) {
            throw new NoSuchElementException();
        }
        return page.remove();
    }

    private void readPage() {
        SlotRange slots = dispatcher.routing().owners().rangeAt((int) (cursor >>> HASH_BITS));
        if (slots.epoch() == 0 && dispatcher.routing().wasNeverLed(slots.shard())) {
            cursor = (slots.last() + 1L) << HASH_BITS;
            ended = slots.last() + 1 == KeySlot.SLOTS;
            return;
        }
        byte[][] request = request();
        Page next = ReplyTypes.read(request, await.apply(dispatcher.callWaiting(request)), Page::of);
        page.addAll(next.keys());
        cursor = next.cursor();
        ended = cursor == 0;
    }

    private byte[][] request() {
        return new byte[][] {
            KvAsync.bytes("RKV.SCAN"),
            KvAsync.bytes(Long.toString(cursor)),
            KvAsync.bytes("MATCH"),
            pattern,
            KvAsync.bytes("COUNT"),
            KvAsync.bytes(Integer.toString(PAGE))
        };
    }
}
