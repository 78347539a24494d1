package io.raftkv.kvserver.feed;

import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.feed.FeedPosition;
import io.raftkv.protocol.KeySlot;
import io.raftkv.resp.RespValue;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * The place of a reader in the feeds of all shards. Clients store its text, so later releases must read it.
 *
 * <pre>
 * cursor = base64url of: u8 version | i64 id of the feed | position* | u32 CRC32C of all bytes before
 * position = u8 length | the number of a record in so many bytes | unless that is 0: u32 check, and in version 2 i64 era
 * </pre>
 *
 * <p>A cursor without eras has version 1, which release 0.4 reads.
 *
 * <p>Threads: immutable.
 *
 * @param positions by shard. A shard without one begins at its first record
 */
record FeedCursor(long feed, List<FeedPosition> positions) {

    private static final int WITHOUT_ERAS = 1;
    private static final int WITH_ERAS = 2;
    private static final int HEAD_BYTES = 1 + Long.BYTES;
    private static final int POSITION_BYTES = 1 + Long.BYTES + Integer.BYTES + Long.BYTES;

    FeedPosition position(int shard) {
        return shard < positions.size() ? positions.get(shard) : FeedPosition.START;
    }

    boolean hasEras() {
        return positions.stream().anyMatch(position -> position.era() != 0);
    }

    /** Returns the highest shard in which the reader has passed a record, or -1. */
    int lastReadShard() {
        int shard = positions.size() - 1;
        while (shard >= 0 && positions.get(shard).number() == 0) {
            shard--;
        }
        return shard;
    }

    /** Begins with the letter A, so that no shell takes it for an option. */
    String text() {
        ByteBuffer out = ByteBuffer.allocate(HEAD_BYTES + POSITION_BYTES * positions.size() + Integer.BYTES);
        boolean hasEras = hasEras();
        out.put((byte) (hasEras ? WITH_ERAS : WITHOUT_ERAS)).putLong(feed);
        for (FeedPosition position : positions) {
            int length = Long.BYTES - Long.numberOfLeadingZeros(position.number()) / Byte.SIZE;
            out.put((byte) length);
            for (int i = length - 1; i >= 0; i--) {
                out.put((byte) (position.number() >>> Byte.SIZE * i));
            }
            if (length > 0) {
                out.putInt(position.check());
                if (hasEras) {
                    out.putLong(position.era());
                }
            }
        }
        out.putInt(checksum(out.array(), out.position()));
        return Base64.getUrlEncoder().withoutPadding().encodeToString(Arrays.copyOf(out.array(), out.position()));
    }

    /** Returns the reply that {@link io.raftkv.protocol.ChangePage} reads. */
    RespValue toPage(List<RespValue> changes, long untilMs) {
        return RespValue.array(RespValue.bulk(text()), RespValue.array(changes), RespValue.integer(untilMs));
    }

    static FeedCursor parse(byte[] text) throws CommandException {
        try {
            byte[] bytes = Base64.getUrlDecoder().decode(text);
            int end = bytes.length - Integer.BYTES;
            if (end < HEAD_BYTES || ByteBuffer.wrap(bytes).getInt(end) != checksum(bytes, end)) {
                throw damaged();
            }
            ByteBuffer in = ByteBuffer.wrap(bytes, 0, end);
            int version = in.get();
            if (version != WITHOUT_ERAS && version != WITH_ERAS) {
                throw new CommandException("ERR the cursor is of a newer release; upgrade this server");
            }
            long feed = in.getLong();
            List<FeedPosition> positions = new ArrayList<>();
            while (in.hasRemaining() && positions.size() < KeySlot.SLOTS) {
                positions.add(read(in, version == WITH_ERAS));
            }
            if (feed <= 0 || in.hasRemaining()) {
                throw damaged();
            }
            return new FeedCursor(feed, positions);
        } catch (IllegalArgumentException | BufferUnderflowException e) {
            throw damaged();
        }
    }

    private static FeedPosition read(ByteBuffer in, boolean hasEra) throws CommandException {
        int length = in.get();
        long number = 0;
        for (int i = 0; i < length; i++) {
            number = number << Byte.SIZE | Byte.toUnsignedInt(in.get());
        }
        int check = length == 0 ? 0 : in.getInt();
        long era = length == 0 || !hasEra ? 0 : in.getLong();
        if (length < 0 || length > Long.BYTES || number < 0 || check < 0 || era < 0) {
            throw damaged();
        }
        return new FeedPosition(number, check, era);
    }

    private static int checksum(byte[] bytes, int length) {
        CRC32C sum = new CRC32C();
        sum.update(bytes, 0, length);
        return (int) sum.getValue();
    }

    private static CommandException damaged() {
        return new CommandException(
                "ERR the cursor is damaged; pass one that RKV.CHANGES has returned, 0 for the oldest change, or $ for the present");
    }
}
