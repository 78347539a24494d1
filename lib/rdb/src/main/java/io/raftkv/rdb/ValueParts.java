package io.raftkv.rdb;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;

/**
 * Reads one value of a file, and passes it on as payloads of a limited length. An element is never divided.
 *
 * <p>Threads: one.
 */
final class ValueParts {
    final RdbInput in;
    final int code;
    private final byte[] key;
    private final long deadlineMs;
    private final int partBytes;
    private final RdbReader.Receiver receiver;

    private boolean isFirst = true;
    /** Where the present part began. */
    private long begin;

    ValueParts(RdbInput in, int code, byte[] key, long deadlineMs, int partBytes, RdbReader.Receiver receiver) {
        this.in = in;
        this.code = code;
        this.key = key;
        this.deadlineMs = deadlineMs;
        this.partBytes = partBytes;
        this.receiver = receiver;
        this.begin = in.expandedPosition();
    }

    /** Moves behind something in the file, or passes it on. */
    @FunctionalInterface
    interface Skip {
        void run() throws IOException;
    }

    /** Some items of a list, as the file has them. */
    final class Items {
        private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        private long count;

        /** @param passEarlier called before an item that needs a part of its own, because servers limit the length of a command */
        void add(Skip item, Skip passEarlier) throws IOException {
            long before = in.expandedPosition();
            byte[] copied = copy(item);
            if (count > 0 && in.expandedPosition() - before >= partBytes) {
                passEarlier.run();
                begin = before;
            }
            bytes.writeBytes(copied);
            count++;
        }

        /** Writes the count and the items, and forgets them. */
        void moveTo(DumpOutput out) {
            out.length(count);
            out.bytes(bytes.toByteArray());
            bytes.reset();
            count = 0;
        }
    }

    /** Returns the bytes of one item. */
    byte[] copy(Skip item) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        in.copyTo(bytes);
        item.run();
        in.copyTo(null);
        return bytes.toByteArray();
    }

    boolean isFull() {
        return in.expandedPosition() - begin >= partBytes;
    }

    void pass(DumpOutput payload, boolean isLast) throws IOException {
        receiver.accept(new RdbRecord.Value(key, deadlineMs, payload.finish(), isFirst, isLast));
        isFirst = false;
        begin = in.expandedPosition();
    }

    void read() throws IOException {
        switch (code) {
            case RdbCode.STRING -> in.string(partBytes, this::passString);
            case RdbCode.LIST, RdbCode.SET, RdbCode.LIST_QUICKLIST -> items(in::skipString);
            case RdbCode.HASH -> items(this::skipPair);
            case RdbCode.HASH_OF_VALKEY ->
                items(() -> {
                    skipPair();
                    in.skip(Long.BYTES);
                });
            case RdbCode.HASH_WITH_DEADLINES ->
                items(copy(() -> in.skip(Long.BYTES)), () -> {
                    in.length();
                    skipPair();
                });
            case RdbCode.ZSET ->
                items(() -> {
                    in.skipString();
                    in.skip(Double.BYTES);
                });
            case RdbCode.ZSET_WITH_TEXTS ->
                items(() -> {
                    in.skipString();
                    int length = in.u8();
                    in.skip(length < 0xfd ? length : 0); // Above are infinite numbers, and those that are none.
                });
            case RdbCode.LIST_QUICKLIST_2 ->
                items(() -> {
                    in.length();
                    in.skipString();
                });
            default -> {
                if (RdbCode.isStream(code)) {
                    new StreamParts(this).read();
                } else {
                    passPacked();
                }
            }
        }
    }

    void skipPair() throws IOException {
        in.skipString();
        in.skipString();
    }

    private void passString(byte[] piece, boolean isLast) throws IOException {
        DumpOutput payload = new DumpOutput(code);
        if (piece.length > 1_000 && isMostlyZeros(piece)) {
            payload.sparseString(piece.length, List.of(piece));
        } else {
            payload.string(piece);
        }
        pass(payload, isLast);
    }

    /** Looks at a sample. A wrong guess only costs some bytes. */
    private static boolean isMostlyZeros(byte[] piece) {
        int zeros = 0;
        for (int i = 0; i < 64; i++) {
            zeros += piece[i * (piece.length / 64)] == 0 ? 1 : 0;
        }
        return zeros > 56;
    }

    /** Passes a small value, whose elements are within one string. */
    private void passPacked() throws IOException {
        DumpOutput payload = new DumpOutput(code);
        payload.bytes(copy(() -> {
            in.skip(code == RdbCode.HASH_LISTPACK_WITH_DEADLINES ? Long.BYTES : 0);
            in.skipString();
        }));
        pass(payload, true);
    }

    private void items(Skip item) throws IOException {
        items(new byte[0], item);
    }

    /** @param head stands before the count in each part */
    private void items(byte[] head, Skip item) throws IOException {
        long left = in.count();
        if (left == 0) {
            return; // Old releases of Redis could leave empty values, which Redis skips too.
        }
        Items items = new Items();
        for (; left > 0; left--) {
            items.add(item, () -> pass(head, items, false));
            if (left == 1 || isFull()) {
                pass(head, items, left == 1);
            }
        }
    }

    private void pass(byte[] head, Items items, boolean isLast) throws IOException {
        DumpOutput payload = new DumpOutput(code);
        payload.bytes(head);
        items.moveTo(payload);
        pass(payload, isLast);
    }
}
