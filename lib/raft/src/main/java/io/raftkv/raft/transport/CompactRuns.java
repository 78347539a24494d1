package io.raftkv.raft.transport;

import io.raftkv.raft.MemoryState;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.core.Message;
import io.raftkv.raft.core.Message.AppendEntries;
import io.raftkv.raft.core.Message.AppendResponse;
import io.raftkv.raft.core.Message.Envelope;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Encodes heartbeats and acknowledgements of many groups in a short form. Neighbouring messages differ little, so each
 * number is written as its difference to the previous message: about 8 bytes per message instead of 70.
 *
 * <pre>
 * run:       u8 kind | count | count × message; every number with 7 bits a byte, lowest first; differences zigzag
 * message:   group | incarnation of the sender | incarnation of the receiver | term | fields; each minus the previous one
 * heartbeat: previous index, minus that of the previous message | previous term, minus term
 *            | commit, minus previous index | round, minus that of the previous message
 * ack:       index | round; each minus that of the previous message
 * </pre>
 *
 * <p>Threads: any.
 */
final class CompactRuns {
    /** Largest size of one message, including the header of a run. */
    static final int MAX_BYTES = 1 + 5 + 8 * 10;

    private static final byte HEARTBEATS = 15;
    private static final byte ACKNOWLEDGEMENTS = 16;

    private CompactRuns() {}

    static boolean isRun(byte kind) {
        return kind == HEARTBEATS || kind == ACKNOWLEDGEMENTS;
    }

    /** Returns the kind of run that may contain {@code message}, or 0 if the message needs the full form. */
    static byte kindOf(Message message) {
        if (message instanceof AppendEntries append) {
            return append.entries().isEmpty() && append.origin() == 0 ? HEARTBEATS : 0;
        }
        return message instanceof AppendResponse response
                        && response.success()
                        && response.hintIndex() == 0
                        && response.hintTerm() == 0
                        && response.unappliedBytes() == 0
                        && response.memory() == MemoryState.FREE
                ? ACKNOWLEDGEMENTS
                : 0;
    }

    /** Returns the end of the run that begins at {@code begin}. Returns {@code begin} if there is none. */
    static int endOfRun(List<Envelope> envelopes, int begin) {
        byte kind = kindOf(envelopes.get(begin).message());
        int end = begin;
        while (kind != 0 && end < envelopes.size() && kindOf(envelopes.get(end).message()) == kind) {
            end++;
        }
        return end;
    }

    static void write(ByteBuffer out, List<Envelope> run) {
        out.put(kindOf(run.get(0).message()));
        putVar(out, run.size());
        Sums written = new Sums();
        for (Envelope envelope : run) {
            Message message = envelope.message();
            written.group += putSigned(out, envelope.groupId() - written.group);
            written.sender += putSigned(out, envelope.from().incarnation() - written.sender);
            written.receiver += putSigned(out, envelope.to().incarnation() - written.receiver);
            written.term += putSigned(out, message.term() - written.term);
            if (message instanceof AppendEntries heartbeat) {
                written.index += putSigned(out, heartbeat.prevLogIndex() - written.index);
                putSigned(out, heartbeat.prevLogTerm() - heartbeat.term());
                putSigned(out, heartbeat.leaderCommit() - heartbeat.prevLogIndex());
                written.round += putSigned(out, heartbeat.round() - written.round);
            } else if (message instanceof AppendResponse ack) {
                written.index += putSigned(out, ack.index() - written.index);
                written.round += putSigned(out, ack.round() - written.round);
            }
        }
    }

    /** @throws IllegalArgumentException if the run is malformed */
    static void read(byte kind, long fromServer, long toServer, ByteBuffer in, FrameContents contents) {
        long count = var(in);
        Sums read = new Sums();
        ReplicaId from = new ReplicaId(fromServer, 1);
        ReplicaId to = new ReplicaId(toServer, 1);
        for (long i = 0; i < count; i++) {
            long group = read.group += signed(in);
            read.sender += signed(in);
            read.receiver += signed(in);
            // The ids are almost always those of the previous message.
            from = from.incarnation() == read.sender ? from : new ReplicaId(fromServer, read.sender);
            to = to.incarnation() == read.receiver ? to : new ReplicaId(toServer, read.receiver);
            read.term += signed(in);
            read.index += signed(in);
            Message message;
            if (kind == HEARTBEATS) {
                long prevTerm = read.term + signed(in);
                long commit = read.index + signed(in);
                read.round += signed(in);
                message = new AppendEntries(read.term, read.index, prevTerm, commit, read.round, List.of());
            } else {
                read.round += signed(in);
                message = new AppendResponse(read.term, true, read.index, 0, 0, read.round);
            }
            contents.message(new Envelope(group, from, to, message));
        }
    }

    /** Returns {@code value}. */
    private static long putSigned(ByteBuffer out, long value) {
        putVar(out, (value << 1) ^ (value >> 63));
        return value;
    }

    private static void putVar(ByteBuffer out, long value) {
        long rest = value;
        while ((rest & ~0x7FL) != 0) {
            out.put((byte) (rest | 0x80));
            rest >>>= 7;
        }
        out.put((byte) rest);
    }

    private static long signed(ByteBuffer in) {
        long value = var(in);
        return (value >>> 1) ^ -(value & 1);
    }

    private static long var(ByteBuffer in) {
        long value = 0;
        for (int shift = 0; shift < 64; shift += 7) {
            byte next = in.get();
            value |= (next & 0x7FL) << shift;
            if (next >= 0) {
                return value;
            }
        }
        throw new IllegalArgumentException("number with more than 64 bits");
    }

    /** The numbers of the last message that was written or read: the sums of all differences so far. */
    private static final class Sums {
        private long group;
        private long sender;
        private long receiver;
        private long term;
        private long index;
        private long round;
    }
}
