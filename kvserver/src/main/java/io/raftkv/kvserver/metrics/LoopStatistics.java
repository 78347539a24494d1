package io.raftkv.kvserver.metrics;

import io.raftkv.kvserver.engine.Key;
import io.raftkv.protocol.KeySlot;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * Counts the commands that the connections of one event loop have sent.
 *
 * <p>Threads: the event loop writes, and any thread reads.
 */
public final class LoopStatistics {
    /** One of this many commands is a sample for {@link HotKeys}. */
    static final int COMMANDS_PER_SAMPLE = 64;

    final HotKeys hotKeys = new HotKeys();
    private final AtomicReferenceArray<@Nullable CommandTimes> times;
    /** Bytes of the sampled commands, by hash slot, first of cluster clients and then of others; null until the first sample. */
    private volatile @Nullable AtomicLongArray slotBytes;

    /** The number of sampled commands of cluster clients, by hash slot. */
    final AtomicLongArray slotSamples = new AtomicLongArray(KeySlot.SLOTS);

    private int untilSample = 1;

    LoopStatistics(int commands) {
        times = new AtomicReferenceArray<>(commands);
    }

    /** Returns the counts of a command. Threads: the event loop. */
    CommandTimes of(int command) {
        CommandTimes found = times.getPlain(command);
        if (found == null) {
            found = new CommandTimes();
            times.set(command, found);
        }
        return found;
    }

    /** Returns the counts of a command, or null if there are none. Threads: any. */
    @Nullable
    CommandTimes find(int command) {
        return times.get(command);
    }

    /** Returns whether the next command is a sample. The distance is random, so that no pattern of commands can hide a key. */
    private boolean takeSample() {
        if (--untilSample > 0) {
            return false;
        }
        untilSample = ThreadLocalRandom.current().nextInt(1, 2 * COMMANDS_PER_SAMPLE);
        return true;
    }

    /** Notes a command on keys of a database of the engine. Threads: the event loop. */
    public void used(int database, Key[] keys, byte[][] args) {
        if (keys.length > 0 && takeSample()) {
            sample(database, keys[0].bytes(), args);
        }
    }

    private void sample(int database, byte[] key, byte[][] args) {
        hotKeys.add(database, key);
        AtomicLongArray counts = slotBytes;
        if (counts == null) {
            counts = new AtomicLongArray(2 * KeySlot.SLOTS);
            slotBytes = counts;
        }
        long bytes = 0;
        for (byte[] arg : args) {
            bytes += arg.length;
        }
        int slot = KeySlot.of(key) + (database == 0 ? 0 : KeySlot.SLOTS);
        counts.lazySet(slot, counts.getPlain(slot) + bytes);
        if (database == 0) {
            slotSamples.lazySet(slot, slotSamples.getPlain(slot) + 1);
        }
    }

    /** Returns the bytes of the sampled commands on keys of a hash slot. */
    long sampledBytes(int slot, boolean isPlain) {
        AtomicLongArray counts = slotBytes;
        return counts == null ? 0 : counts.get(slot + (isPlain ? KeySlot.SLOTS : 0));
    }

    void reset() {
        slotBytes = null;
        for (int i = 0; i < times.length(); i++) {
            times.set(i, null);
        }
    }
}
