package io.raftkv.kvclient;

import io.raftkv.protocol.KeySlot;
import io.raftkv.protocol.KvCommands;
import io.raftkv.resp.CommandSpec;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/**
 * What one {@link AcrossRequest} sends.
 *
 * <p>Threads: any; the parts do not change.
 *
 * @param before commands that are sent first. The first error among their replies is the result
 * @param last the command whose reply is the result otherwise
 * @param slots the hash slots of all keys
 * @param firstSlot the hash slot of the first key; -1 without keys
 */
@SuppressWarnings("ArrayRecordComponent") // Never compared.
record AcrossStep(Kind kind, List<byte[][]> before, byte[][] last, boolean isWrite, BitSet slots, int firstSlot) {
    private static final byte[] WATCH = KvAsync.bytes("WATCH");
    static final byte[][] EXEC = {KvAsync.bytes("EXEC")};

    enum Kind {
        /** A command outside of a transaction. */
        COMMAND,
        /** WATCH, and perhaps a read of its keys. */
        WATCH,
        /** MULTI, the commands of a transaction, and EXEC. */
        EXEC
    }

    static AcrossStep command(byte[][] args) {
        return of(Kind.COMMAND, List.of(), args);
    }

    static AcrossStep watch(List<byte[]> keys) {
        return of(Kind.WATCH, List.of(), KvAsync.request(WATCH, keys));
    }

    static AcrossStep watchAndRead(byte[][] read) {
        return of(Kind.WATCH, List.<byte[][]>of(KvAsync.request(WATCH, keysOf(read))), read);
    }

    static AcrossStep exec(List<byte[][]> commands) {
        return of(Kind.EXEC, List.copyOf(commands), EXEC);
    }

    /** Returns whether this is a command such as DBSIZE or FLUSHALL. */
    boolean isOnAllKeys() {
        return kind == Kind.COMMAND && firstSlot < 0 && !slots.isEmpty();
    }

    private static AcrossStep of(Kind kind, List<byte[][]> before, byte[][] last) {
        BitSet slots = new BitSet();
        int firstSlot = -1;
        boolean isWrite = false;
        for (byte[][] command : kind == Kind.EXEC ? before : List.<byte[][]>of(last)) {
            CommandInfo info = CommandInfo.of(command);
            isWrite |= !info.readOnly();
            firstSlot = firstSlot < 0 ? info.slot() : firstSlot;
            if (info.reach() == CommandInfo.Reach.ALL_KEYS) {
                slots.set(0, KeySlot.SLOTS);
            } else if (info.slot() >= 0) {
                slots.set(info.slot());
                keysOf(command).forEach(key -> slots.set(KeySlot.of(key)));
            }
        }
        return new AcrossStep(kind, before, last, isWrite, slots, firstSlot);
    }

    private static List<byte[]> keysOf(byte[][] command) {
        CommandSpec spec = KvCommands.find(CommandSpec.lowerCase(command[0]));
        List<byte[]> keys = new ArrayList<>();
        for (int index : spec == null ? new int[0] : spec.keys(command)) {
            keys.add(command[index]);
        }
        return keys;
    }
}
