package io.raftkv.raft.transport;

/**
 * Handshake between two servers that detects a data folder restored from an older copy. A frame contains either one
 * handshake message or other messages.
 *
 * @param folder identity of the data folder, 0 in {@link Kind#ACCEPT}
 * @param epoch see {@link Kind}
 * @param previous see {@link Kind#HELLO}; {@link BootEpoch#NONE} in other messages
 */
public record BootMessage(Kind kind, long folder, BootEpoch epoch, BootEpoch previous) {
    /** What the message states. The ordinal is sent. */
    public enum Kind {
        /** The sender is in {@code epoch}. Before, it was in {@code previous}. */
        HELLO,
        /** The sender accepts messages that the receiver sends in {@code epoch}, and has stored that. */
        ACCEPT,
        /** The sender does not accept the receiver's messages. It last saw the receiver in {@code epoch}, or never. */
        REJECT
    }

    /**
     * A part of the time between the start and the end of a server process. It is on the disk of the server before the
     * server sends anything in it.
     *
     * @param boot identifies the process: its number among the starts of this server, from 1, in the upper 32 bits, and
     *     random bits below, which distinguish two copies of a folder. Grows with each start. 0 for none
     * @param epoch grows while the process runs
     */
    public record BootEpoch(long boot, long epoch) {
        public static final BootEpoch NONE = new BootEpoch(0, 0);

        /** Returns the number of the process among the starts of its server, from 1. */
        public long bootCount() {
            return boot >>> Integer.SIZE;
        }

        /** Returns whether a server that was in this epoch was also in {@code other}, as far as the numbers show. */
        public boolean includes(BootEpoch other) {
            return boot == other.boot && epoch >= other.epoch;
        }

        /** Returns the number that all frames of this epoch carry, see {@link FrameCodec#tag}. Never 0. */
        public int tag() {
            long mixed = (boot + epoch * 0x9E3779B97F4A7C15L) * 0xBF58476D1CE4E5B9L;
            return Math.max(1, (int) (mixed >>> 40));
        }

        @Override
        public String toString() {
            return String.format("%016x/%d", boot, epoch);
        }
    }

    public static BootMessage hello(long folder, BootEpoch epoch, BootEpoch previous) {
        return new BootMessage(Kind.HELLO, folder, epoch, previous);
    }

    public static BootMessage accept(BootEpoch epoch) {
        return new BootMessage(Kind.ACCEPT, 0, epoch, BootEpoch.NONE);
    }

    public static BootMessage reject(long folder, BootEpoch lastSeen) {
        return new BootMessage(Kind.REJECT, folder, lastSeen, BootEpoch.NONE);
    }
}
