package io.raftkv.raft.session;

import io.raftkv.raft.Bytes;
import java.nio.ByteBuffer;

/**
 * Encodes the commands of a {@link SessionMachine}.
 *
 * <pre>
 * u8 version = 1 | u8 kind | fields
 * 0 plain        command of the wrapped state machine
 * 1 register     u32 max sessions | u32 max results | u32 max result bytes | u64 max total bytes | label, UTF-8
 * 2 command      u64 session | u64 sequence, from 1 | u64 acknowledged below | command of the wrapped state machine
 * 3 close        u64 session
 * 4 expire       u64 time to live, ms | u32 max number of sessions to expire
 * 5 acknowledge  u64 session | u64 acknowledged below
 * 6 opening      as command; creates the session if it does not exist
 * </pre>
 *
 * <p>The commands register and expire change settings of the group. So servers create them, and never accept them from
 * clients.
 *
 * <p>Threads: any; no state.
 */
public final class SessionCommand {
    static final int PLAIN = 0;
    static final int REGISTER = 1;
    static final int COMMAND = 2;
    static final int CLOSE = 3;
    static final int EXPIRE = 4;
    static final int ACKNOWLEDGE = 5;
    static final int OPENING = 6;
    static final int MALFORMED = -1;

    /** Longest label. Labels describe clients to operators. */
    public static final int MAX_LABEL_BYTES = 255;

    /** Highest sequence number. No client reaches it, and sums of sequence numbers cannot overflow. */
    static final long MAX_SEQUENCE = 1L << 62;

    private static final byte VERSION = 1;
    private static final int HEADER_BYTES = 2;
    private static final int LABEL_AT = HEADER_BYTES + 3 * Integer.BYTES + Long.BYTES;
    private static final int COMMAND_AT = HEADER_BYTES + 3 * Long.BYTES;
    private static final int CLOSE_BYTES = HEADER_BYTES + Long.BYTES;
    private static final int ACKNOWLEDGE_BYTES = HEADER_BYTES + 2 * Long.BYTES;
    private static final int EXPIRE_BYTES = HEADER_BYTES + Long.BYTES + Integer.BYTES;

    /** Free bytes that {@link #plainAround} and {@link #commandAround} need before the command. */
    public static final int ROOM_BYTES = COMMAND_AT;

    private SessionCommand() {}

    /** Encodes a command without a session. It is executed as often as it is sent. */
    public static Bytes plain(Bytes command) {
        ByteBuffer out = ByteBuffer.allocate(HEADER_BYTES + command.length());
        putHeader(out, PLAIN);
        command.putTo(out);
        return Bytes.wrap(out.array());
    }

    /**
     * Like {@link #plain}, without a copy.
     *
     * @param array contains the command from {@link #ROOM_BYTES} to the end; owned by the result from now on
     */
    public static Bytes plainAround(byte[] array) {
        int start = ROOM_BYTES - HEADER_BYTES;
        array[start] = VERSION;
        array[start + 1] = PLAIN;
        return Bytes.wrap(array, start, array.length - start);
    }

    /**
     * Encodes the request for a new session. If it is sent twice, it creates two sessions, and the unused one expires.
     */
    public static Bytes register(String label, SessionLimits limits) {
        Bytes text = checkedLabel(label);
        ByteBuffer out = ByteBuffer.allocate(LABEL_AT + text.length());
        putHeader(out, REGISTER);
        out.putInt(limits.maxSessions()).putInt(limits.maxResults()).putInt(limits.maxResultBytes());
        out.putLong(limits.maxTotalBytes());
        text.putTo(out);
        return Bytes.wrap(out.array());
    }

    static Bytes checkedLabel(String label) {
        Bytes text = Bytes.utf8(label);
        if (text.length() > MAX_LABEL_BYTES) {
            throw new IllegalArgumentException(
                    "a label of " + text.length() + " bytes is longer than " + MAX_LABEL_BYTES);
        }
        return text;
    }

    /**
     * Encodes a command that is executed once.
     *
     * @param sequence number of the command in its session, from 1; never use it for another command
     * @param ackedBelow all commands with lower numbers have ended for the client; at most {@code sequence}
     */
    public static Bytes command(long session, long sequence, long ackedBelow, Bytes command) {
        return commandAround(withRoom(command), session, sequence, ackedBelow);
    }

    /**
     * Encodes a command like {@link #command}, for a client that chooses its session id and does not register. The
     * first command creates the session. If a command is repeated after the session has expired, it is executed again.
     * So the client must stop repeating before that.
     *
     * @param session a random number, not 0
     */
    public static Bytes openingCommand(long session, long sequence, long ackedBelow, Bytes command) {
        if (session == 0) {
            throw new IllegalArgumentException("the session id must not be 0");
        }
        return around(withRoom(command), OPENING, session, sequence, ackedBelow);
    }

    private static byte[] withRoom(Bytes command) {
        ByteBuffer out = ByteBuffer.allocate(COMMAND_AT + command.length());
        out.position(COMMAND_AT);
        command.putTo(out);
        return out.array();
    }

    /**
     * Like {@link #command}, without a copy.
     *
     * @param array contains the command from {@link #ROOM_BYTES} to the end; owned by the result from now on
     */
    public static Bytes commandAround(byte[] array, long session, long sequence, long ackedBelow) {
        return around(array, COMMAND, session, sequence, ackedBelow);
    }

    private static Bytes around(byte[] array, int kind, long session, long sequence, long ackedBelow) {
        if (!areNumbers(sequence, ackedBelow)) {
            throw new IllegalArgumentException("sequence " + sequence + ", acknowledged below " + ackedBelow
                    + ": need 1 <= acknowledged below <= sequence <= 2^62");
        }
        ByteBuffer out = ByteBuffer.wrap(array);
        putHeader(out, kind);
        out.putLong(session).putLong(sequence).putLong(ackedBelow);
        return Bytes.wrap(array);
    }

    /** Returns whether {@code command} was created by {@link #command} or {@link #commandAround}. */
    public static boolean isInSession(Bytes command) {
        return kindOf(command) == COMMAND;
    }

    /** Returns the index at which the command of the wrapped state machine begins, or -1 if there is none. */
    public static int payloadAt(Bytes command) {
        return switch (kindOf(command)) {
            case PLAIN -> HEADER_BYTES;
            case COMMAND, OPENING -> COMMAND_AT;
            default -> -1;
        };
    }

    /** Returns a command with the same session and number, and another command of the wrapped state machine. */
    public static Bytes withPayload(Bytes command, Bytes payload) {
        return command(session(command), sequence(command), ackedBelow(command), payload);
    }

    /** Returns whether the numbers of a command are valid. */
    public static boolean areNumbers(long sequence, long ackedBelow) {
        return ackedBelow >= 1 && ackedBelow <= sequence && sequence <= MAX_SEQUENCE;
    }

    /**
     * Encodes an acknowledgement without a command, for a client that is idle.
     *
     * @param ackedBelow see {@link #command}; from 1
     */
    public static Bytes acknowledge(long session, long ackedBelow) {
        if (!areNumbers(ackedBelow, ackedBelow)) {
            throw new IllegalArgumentException("acknowledged below " + ackedBelow + ": need 1 to 2^62");
        }
        ByteBuffer out = ByteBuffer.allocate(ACKNOWLEDGE_BYTES);
        putHeader(out, ACKNOWLEDGE);
        out.putLong(session).putLong(ackedBelow);
        return Bytes.wrap(out.array());
    }

    /** Encodes the end of a session. It has no effect if the session does not exist. */
    public static Bytes close(long session) {
        ByteBuffer out = ByteBuffer.allocate(CLOSE_BYTES);
        putHeader(out, CLOSE);
        out.putLong(session);
        return Bytes.wrap(out.array());
    }

    /**
     * Encodes the expiry of up to {@code most} sessions that have been idle for longer than {@code ttlMs} of log time
     * when the command is applied.
     */
    public static Bytes expire(long ttlMs, int most) {
        if (ttlMs < 1 || most < 1) {
            throw new IllegalArgumentException("ttl " + ttlMs + " ms, at most " + most + " sessions");
        }
        ByteBuffer out = ByteBuffer.allocate(EXPIRE_BYTES);
        putHeader(out, EXPIRE);
        out.putLong(ttlMs).putInt(most);
        return Bytes.wrap(out.array());
    }

    private static void putHeader(ByteBuffer out, int kind) {
        out.put(VERSION).put((byte) kind);
    }

    // Used by SessionMachine. Only the slice with the payload is allocated for a command.

    /** Returns the kind of a command, or {@link #MALFORMED} if a field is missing or invalid. */
    static int kindOf(Bytes bytes) {
        if (bytes.length() < HEADER_BYTES || bytes.byteAt(0) != VERSION) {
            return MALFORMED;
        }
        int kind = bytes.byteAt(1);
        boolean wellFormed =
                switch (kind) {
                    case PLAIN -> true;
                    case REGISTER ->
                        bytes.length() >= LABEL_AT && bytes.length() <= LABEL_AT + MAX_LABEL_BYTES && areLimits(bytes);
                    case COMMAND -> bytes.length() >= COMMAND_AT && areNumbers(sequence(bytes), ackedBelow(bytes));
                    case OPENING ->
                        bytes.length() >= COMMAND_AT
                                && areNumbers(sequence(bytes), ackedBelow(bytes))
                                && session(bytes) != 0;
                    case CLOSE -> bytes.length() == CLOSE_BYTES;
                    case ACKNOWLEDGE ->
                        bytes.length() == ACKNOWLEDGE_BYTES && areNumbers(doneBelow(bytes), doneBelow(bytes));
                    case EXPIRE -> bytes.length() == EXPIRE_BYTES && ttlMs(bytes) >= 1 && most(bytes) >= 1;
                    default -> false;
                };
        return wellFormed ? kind : MALFORMED;
    }

    static Bytes payload(int kind, Bytes bytes) {
        return bytes.slice(kind == PLAIN ? HEADER_BYTES : COMMAND_AT, bytes.length());
    }

    static Bytes label(Bytes bytes) {
        return bytes.slice(LABEL_AT, bytes.length()).compact();
    }

    static SessionLimits limits(Bytes bytes) {
        return new SessionLimits(
                intAt(bytes, HEADER_BYTES),
                intAt(bytes, HEADER_BYTES + 4),
                intAt(bytes, HEADER_BYTES + 8),
                longAt(bytes, HEADER_BYTES + 12));
    }

    private static boolean areLimits(Bytes bytes) {
        return intAt(bytes, HEADER_BYTES) >= 1
                && intAt(bytes, HEADER_BYTES + 4) >= 1
                && intAt(bytes, HEADER_BYTES + 4) <= SessionLimits.MAX_RESULTS
                && intAt(bytes, HEADER_BYTES + 8) >= 1
                && longAt(bytes, HEADER_BYTES + 12) >= 1;
    }

    static long session(Bytes bytes) {
        return longAt(bytes, HEADER_BYTES);
    }

    static long sequence(Bytes bytes) {
        return longAt(bytes, HEADER_BYTES + Long.BYTES);
    }

    static long ackedBelow(Bytes bytes) {
        return longAt(bytes, HEADER_BYTES + 2 * Long.BYTES);
    }

    /** Returns the number of an {@link #acknowledge}: all results below it are dropped. */
    static long doneBelow(Bytes bytes) {
        return longAt(bytes, HEADER_BYTES + Long.BYTES);
    }

    static long ttlMs(Bytes bytes) {
        return longAt(bytes, HEADER_BYTES);
    }

    static int most(Bytes bytes) {
        return intAt(bytes, HEADER_BYTES + Long.BYTES);
    }

    private static int intAt(Bytes bytes, int at) {
        int value = 0;
        for (int i = at; i < at + Integer.BYTES; i++) {
            value = value << 8 | bytes.byteAt(i) & 0xff;
        }
        return value;
    }

    private static long longAt(Bytes bytes, int at) {
        return (long) intAt(bytes, at) << 32 | intAt(bytes, at + Integer.BYTES) & 0xffff_ffffL;
    }
}
