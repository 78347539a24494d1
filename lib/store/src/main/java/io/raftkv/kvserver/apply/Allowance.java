package io.raftkv.kvserver.apply;

import io.raftkv.kvserver.script.ScriptRun;
import io.raftkv.protocol.Feature;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.MemoryState;
import io.raftkv.raft.session.SessionCommand;
import java.util.List;

/**
 * What one write may take. The settings and the memory of servers differ, so the leader puts its own before each write in the log:
 *
 * <pre>
 * u8 level | varint 248 | varint memory: 0 free, 1 full, 2 exhausted | varint steps | varint KiB | varint KiB added | the write
 * </pre>
 *
 * @param memory of the leader; full also if a majority lacks memory
 * @param steps of commands, each as much as {@link ScriptRun#STEPS_PER_COMMAND_STEP} steps of a script
 * @param kib the memory for the write
 * @param addedKib the lower 31 bits of {@link CommandLog#addedBytes} in KiB, when the write was proposed. What other writes have added since
 *     then counts against {@code kib}. Negative if it is not known
 */
public record Allowance(MemoryState memory, int steps, int kib, int addedKib) {
    /** The most bytes that an allowance adds to a write. */
    public static final int MAX_BYTES = 19;

    /** For a write without an allowance of its own. */
    static final Allowance DEFAULT = new Allowance(MemoryState.FREE, 100_000_000, 128 << 10, -1);

    private static final List<MemoryState> STATES = List.of(MemoryState.FREE, MemoryState.FULL, MemoryState.EXHAUSTED);

    /** @param scriptSteps as the setting {@code maxWriteSteps} counts them */
    public static Allowance of(MemoryState memory, long scriptSteps, long bytes, long addedBytes) {
        return new Allowance(
                memory,
                toInt(scriptSteps / ScriptRun.STEPS_PER_COMMAND_STEP),
                toInt(bytes >> 10),
                lowerKib(addedBytes));
    }

    private static int toInt(long number) {
        return (int) Math.min(number, Integer.MAX_VALUE);
    }

    /** Reads the next allowance. Returns this one if it is equal, as it is for most writes of an entry. */
    Allowance next(int state, LoggedCommand.Reader in) {
        MemoryState newMemory = STATES.get(state);
        int newSteps = in.varint();
        int newKib = in.varint();
        int newAddedKib = in.varint();
        return newMemory == memory && newSteps == steps && newKib == kib && newAddedKib == addedKib
                ? this
                : new Allowance(newMemory, newSteps, newKib, newAddedKib);
    }

    /** Skips the fields behind the state of the memory. */
    static void skip(LoggedCommand.Reader in) {
        in.varint();
        in.varint();
        in.varint();
    }

    public long bytes() {
        return (long) kib << 10;
    }

    /** Returns the memory that is left for the write, when {@link CommandLog#addedBytes} has this value. */
    long bytesLeft(long addedBytes) {
        return bytes() - Recall.withoutLeaps(addedSince(addedBytes));
    }

    /** Returns what other writes have added since this one was proposed. */
    long addedSince(long addedBytes) {
        return addedKib < 0 ? 0 : (long) ((lowerKib(addedBytes) - addedKib) & Integer.MAX_VALUE) << 10;
    }

    private static int lowerKib(long bytes) {
        return (int) (bytes >> 10) & Integer.MAX_VALUE;
    }

    Allowance with(MemoryState other) {
        return new Allowance(other, steps, kib, addedKib);
    }

    /** Returns a write with this allowance. Commands on sessions and writes of earlier levels stay as they are. */
    public Bytes before(Bytes write) {
        int at = SessionCommand.payloadAt(write);
        int level = at < 0 ? 0 : write.byteAt(at) & 0xff;
        return Feature.WHOLE_WRITES.isIn(level)
                ? LoggedCommand.insert(
                        write, at, level, LoggedCommand.ALLOWANCE, STATES.indexOf(memory), steps, kib, addedKib)
                : write;
    }
}
