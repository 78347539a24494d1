package io.raftkv.raft.transport;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.core.Message;
import io.raftkv.raft.core.Message.Envelope;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes frames. A frame contains all messages from one server to another in one loop iteration. See
 * docs/internals/format.md.
 *
 * <pre>
 * frame:    u8 version = 1 | u24 tag | u32 body length | u32 CRC32C of the body | body
 * body:     u64 wall clock of the sender, ms | contents
 * contents: (envelope | run | server heartbeat)* | boot message
 * envelope: u8 kind | u64 group | u64 incarnation of the sender | u64 incarnation of the receiver | u64 term
 *           | fields of the message, see {@link MessageCodec}
 * run:      many short messages of one kind, see {@link CompactRuns}
 * </pre>
 *
 * <p>The frame does not contain the ids of the servers, because the link identifies them.
 *
 * <p>Threads: any; no state.
 */
public final class FrameCodec {
    /** Size of the largest frame that a transport must accept. */
    public static final int MAX_BYTES = 64 << 20;

    /** Size of the header before the messages. */
    public static final int HEADER_BYTES = 20;

    private static final int BODY_AT = 12;

    private static final byte VERSION = 1;
    private static final byte SERVER_HEARTBEAT = 17;
    private static final byte BOOT_MESSAGE = 19;
    private static final int BOOT_MESSAGE_BYTES = 2 + 5 * Long.BYTES;
    private static final BootMessage.Kind[] BOOT_MESSAGE_KINDS = BootMessage.Kind.values();
    private static final int TAG_MASK = 0xFFFFFF;

    private FrameCodec() {}

    /** Returns the largest size that {@code message} can need in a frame. */
    public static int bytes(Message message) {
        return CompactRuns.kindOf(message) != 0 ? CompactRuns.MAX_BYTES : MessageCodec.bytes(message);
    }

    /** Encodes messages to one server as one frame. */
    public static ByteBuffer encode(long wallClockMs, List<Envelope> envelopes) {
        int bytes = HEADER_BYTES;
        for (Envelope envelope : envelopes) {
            bytes += bytes(envelope.message());
        }
        ByteBuffer frame = ByteBuffer.allocate(bytes);
        frame.position(HEADER_BYTES);
        MessageCodec.Writer writer = new MessageCodec.Writer(frame);
        int next = 0;
        while (next < envelopes.size()) {
            int end = CompactRuns.endOfRun(envelopes, next);
            if (end > next) {
                CompactRuns.write(frame, envelopes.subList(next, end));
                next = end;
            } else {
                writer.write(envelopes.get(next++));
            }
        }
        return sealed(wallClockMs, frame);
    }

    /** A frame in two pieces, for {@link Transport#send(long, Lane, ByteBuffer, Bytes)}. */
    public record Pieces(ByteBuffer head, Bytes tail) {}

    /** Encodes an append with entries as a frame of its own, without a copy of its last entry. */
    public static Pieces encodeAppend(long wallClockMs, Envelope envelope) {
        Message.AppendEntries append = (Message.AppendEntries) envelope.message();
        Bytes tail = append.entries().get(append.entries().size() - 1).body();
        ByteBuffer head = ByteBuffer.allocate(HEADER_BYTES + bytes(append) - tail.length());
        new MessageCodec.Writer(head.position(HEADER_BYTES)).writeHead(envelope, append);
        return new Pieces(sealed(wallClockMs, head, tail), tail);
    }

    /**
     * Encodes a heartbeat of a server, in place of the heartbeats of its hibernating groups.
     *
     * @param bootId differs after each restart of the server
     */
    public static ByteBuffer encodeServerHeartbeat(long wallClockMs, long bootId) {
        ByteBuffer frame = ByteBuffer.allocate(HEADER_BYTES + 1 + Long.BYTES);
        return sealed(
                wallClockMs, frame.position(HEADER_BYTES).put(SERVER_HEARTBEAT).putLong(bootId));
    }

    /** Encodes a frame with {@code message} alone. */
    public static ByteBuffer encode(long wallClockMs, BootMessage message) {
        ByteBuffer frame =
                ByteBuffer.allocate(HEADER_BYTES + BOOT_MESSAGE_BYTES).position(HEADER_BYTES);
        frame.put(BOOT_MESSAGE)
                .put((byte) message.kind().ordinal())
                .putLong(message.folder())
                .putLong(message.epoch().boot())
                .putLong(message.epoch().epoch())
                .putLong(message.previous().boot())
                .putLong(message.previous().epoch());
        return sealed(wallClockMs, frame);
    }

    /** Returns the handshake message in the frame, or null if the frame contains other messages. */
    public static @Nullable BootMessage bootMessage(ByteBuffer frame) throws BadFrameException {
        if (frame.remaining() <= HEADER_BYTES || frame.get(frame.position() + HEADER_BYTES) != BOOT_MESSAGE) {
            return null;
        }
        BootMessage[] found = new BootMessage[1];
        decode(1, 1, frame, new FrameContents() {
            @Override
            public void message(Envelope envelope) {}

            @Override
            public void bootMessage(BootMessage message) {
                found[0] = message;
            }
        });
        return found[0];
    }

    /** Sets the boot epoch in which the frame is sent, see {@link BootMessage.BootEpoch#tag}. */
    public static void tag(ByteBuffer frame, int tag) {
        frame.putInt(frame.position(), VERSION << 24 | tag & TAG_MASK);
    }

    /** Returns the tag of the boot epoch in which the frame was sent; 0 for a truncated frame. */
    public static int tag(ByteBuffer frame) {
        return frame.remaining() < HEADER_BYTES ? 0 : frame.getInt(frame.position()) & TAG_MASK;
    }

    /** Writes the header. The content ends at the position of {@code frame}. */
    private static ByteBuffer sealed(long wallClockMs, ByteBuffer frame) {
        return sealed(wallClockMs, frame, Bytes.EMPTY);
    }

    private static ByteBuffer sealed(long wallClockMs, ByteBuffer frame, Bytes tail) {
        int length = frame.position() - BODY_AT + tail.length();
        frame.putLong(BODY_AT, wallClockMs);
        CRC32C crc = new CRC32C();
        frame.flip();
        crc.update(frame.duplicate().position(BODY_AT));
        tail.updateCrc(crc);
        return frame.putInt(0, VERSION << 24).putInt(4, length).putInt(8, (int) crc.getValue());
    }

    /**
     * Returns the messages of a frame from {@code fromServer} to {@code toServer}. Entries share the memory of the
     * frame.
     */
    public static List<Envelope> decode(long fromServer, long toServer, ByteBuffer frame) throws BadFrameException {
        List<Envelope> envelopes = new ArrayList<>();
        decode(fromServer, toServer, frame, envelopes::add);
        return envelopes;
    }

    /**
     * Decodes a frame from {@code fromServer} to {@code toServer}.
     *
     * @param contents receives the content; if the frame is malformed, the part before the error
     */
    public static void decode(long fromServer, long toServer, ByteBuffer frame, FrameContents contents)
            throws BadFrameException {
        ByteBuffer in = frame.hasArray() ? frame.slice() : copy(frame);
        if (in.remaining() < HEADER_BYTES || in.get(0) != VERSION || in.getInt(4) != in.remaining() - BODY_AT) {
            throw new BadFrameException("no frame of version " + VERSION + ": " + in.remaining() + " bytes");
        }
        CRC32C crc = new CRC32C();
        crc.update(in.array(), in.arrayOffset() + BODY_AT, in.remaining() - BODY_AT);
        if (in.getInt(8) != (int) crc.getValue()) {
            throw new BadFrameException("wrong checksum of a frame of " + in.remaining() + " bytes");
        }
        contents.wallClock(in.getLong(BODY_AT));
        in.position(HEADER_BYTES);
        try {
            while (in.hasRemaining()) {
                byte kind = in.get();
                if (kind == SERVER_HEARTBEAT) {
                    contents.serverHeartbeat(in.getLong());
                } else if (kind == BOOT_MESSAGE) {
                    contents.bootMessage(new BootMessage(
                            BOOT_MESSAGE_KINDS[in.get()],
                            in.getLong(),
                            new BootMessage.BootEpoch(in.getLong(), in.getLong()),
                            new BootMessage.BootEpoch(in.getLong(), in.getLong())));
                } else if (CompactRuns.isRun(kind)) {
                    CompactRuns.read(kind, fromServer, toServer, in, contents);
                } else {
                    contents.message(MessageCodec.read(kind, fromServer, toServer, in));
                }
            }
        } catch (BufferUnderflowException | IndexOutOfBoundsException | IllegalArgumentException e) {
            throw new BadFrameException("malformed message at byte " + in.position() + ": " + e);
        }
    }

    private static ByteBuffer copy(ByteBuffer frame) {
        ByteBuffer copy = ByteBuffer.allocate(frame.remaining());
        copy.put(frame.slice()).flip();
        return copy;
    }
}
