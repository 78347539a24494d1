package io.raftkv.cli.bench;

import io.raftkv.protocol.ErrorCode;
import java.util.Queue;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Writes each key once, and repeats writes after temporary errors such as a change of leaders. Stops at any other error, and
 * when no write has succeeded for {@value #TIMEOUT_SECONDS} s.
 *
 * <p>Threads: any.
 */
final class KeyLoader implements Operations {
    static final int TIMEOUT_SECONDS = 30;

    private static final Set<String> UNCONNECTED = Set.of(LoadWorker.CONNECTION_LOST, LoadWorker.NOT_CONNECTED);

    private final int keys;
    private final IntFunction<byte[][]> write;
    private final AtomicInteger next = new AtomicInteger();
    private final Queue<byte[][]> retries = new ConcurrentLinkedQueue<>();
    private volatile long lastWritten = System.nanoTime();
    private volatile @Nullable String failure;

    KeyLoader(int keys, IntFunction<byte[][]> write) {
        this.keys = keys;
        this.write = write;
    }

    @Override
    public byte @Nullable [] @Nullable [] next(SplittableRandom random) {
        if (failure != null) {
            return null;
        }
        byte[][] failed = retries.poll();
        if (failed != null) {
            return failed;
        }
        int i = next.getAndIncrement();
        return i < keys ? write.apply(i) : null;
    }

    @Override
    public void replied(byte[][] command, @Nullable String error, long now) {
        if (error == null) {
            lastWritten = now;
        } else if ((ErrorCode.named(error).isTemporary() || UNCONNECTED.contains(error))
                && now - lastWritten < TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS)) {
            retries.add(command);
        } else {
            failure = error;
        }
    }

    /** @throws IllegalStateException if the load stopped at an error */
    void check() {
        if (failure != null) {
            throw new IllegalStateException("the keys could not be written: " + failure);
        }
    }
}
