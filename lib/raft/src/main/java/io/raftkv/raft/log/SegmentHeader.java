package io.raftkv.raft.log;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.zip.CRC32C;

/**
 * The header of a log file. It names the owner and contains the seal of the previous file. So a missing end of that
 * file, or a missing file, is always detected.
 *
 * <pre>
 * u32 magic | u16 version = 1 | u16 header bytes = 80 | u64 cluster hash | u64 server id | u64 seq
 * u64 previous seq, 0 if none | u64 previous end | u64 previous LSN | u32 previous CRC | 16 × u8 0 | u32 CRC32C of all before
 * </pre>
 *
 * @param previousSeq number of the previous file, 0 for the first file
 * @param previousEnd offset after the last record of that file
 * @param previousLsn LSN of that record; the first record in this file has the next one
 * @param previousCrc checksum of that record
 */
record SegmentHeader(
        long clusterHash,
        long serverId,
        long seq,
        long previousSeq,
        long previousEnd,
        long previousLsn,
        int previousCrc) {
    static final int BYTES = 80;
    private static final int MAGIC = 0x524b574c;
    private static final short VERSION = 1;
    private static final int CRC_AT = BYTES - Integer.BYTES;

    ByteBuffer encode() {
        ByteBuffer out = ByteBuffer.allocate(BYTES);
        out.putInt(MAGIC).putShort(VERSION).putShort((short) BYTES);
        out.putLong(clusterHash).putLong(serverId).putLong(seq);
        out.putLong(previousSeq).putLong(previousEnd).putLong(previousLsn).putInt(previousCrc);
        return out.putInt(CRC_AT, crcOf(out)).rewind();
    }

    /** Returns whether {@code in} contains a complete header, of any version. */
    static boolean isIntact(ByteBuffer in) {
        return in.remaining() == BYTES && in.getInt(0) == MAGIC && in.getInt(CRC_AT) == crcOf(in);
    }

    /** Decodes an intact header. */
    static SegmentHeader decode(String path, ByteBuffer in) throws LogException {
        in.position(Integer.BYTES);
        short version = in.getShort();
        if (version != VERSION) {
            throw new LogException(
                    path,
                    4,
                    "the log has format version " + version + ", but this release supports only version " + VERSION,
                    "use the release that wrote the log");
        }
        in.getShort();
        return new SegmentHeader(
                in.getLong(), in.getLong(), in.getLong(), in.getLong(), in.getLong(), in.getLong(), in.getInt());
    }

    private static int crcOf(ByteBuffer header) {
        CRC32C crc = new CRC32C();
        crc.update(header.duplicate().position(0).limit(CRC_AT));
        return (int) crc.getValue();
    }

    static long hashOf(String clusterId) {
        try {
            byte[] digest = MessageDigest.getInstance("SHA-256").digest(clusterId.getBytes(StandardCharsets.UTF_8));
            return ByteBuffer.wrap(digest).getLong();
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java platform has SHA-256", e);
        }
    }
}
