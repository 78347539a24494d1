package io.raftkv.resp;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Counts the bytes of the connections of one event loop.
 *
 * <p>Threads: the event loop writes, and any thread reads. With one writer, a counter needs no atomic addition.
 */
final class LoopTraffic {
    private final AtomicLong received = new AtomicLong();
    private final AtomicLong sent = new AtomicLong();

    void received(int bytes) {
        received.lazySet(received.getPlain() + bytes);
    }

    void sent(int bytes) {
        sent.lazySet(sent.getPlain() + bytes);
    }

    long receivedBytes() {
        return received.get();
    }

    long sentBytes() {
        return sent.get();
    }
}
