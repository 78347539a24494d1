package io.raftkv.kvserver.shard.request;

import io.raftkv.kvserver.resources.ServerMemory;
import java.util.Comparator;
import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/**
 * The requests that a shard cannot serve yet, in the order of their arrival. Later writes of the same connection must not overtake
 * them.
 *
 * <p>Threads: the loop of the shard.
 */
public final class HeldRequests {
    private final PriorityQueue<Request> queue = new PriorityQueue<>(Comparator.comparingLong(Request::arrival));
    private final ServerMemory memory;

    public HeldRequests(ServerMemory memory) {
        this.memory = memory;
    }

    public boolean isEmpty() {
        return queue.isEmpty();
    }

    public int size() {
        return queue.size();
    }

    /** Adds a request. Returns false if the held requests of this server use too much memory. */
    public boolean add(Request request) {
        if (!memory.hold(request.bytes())) {
            return false;
        }
        queue.add(request);
        request.holdClient();
        return true;
    }

    /** See {@link Request#letOthersPass}. */
    public void letOthersPass() {
        queue.forEach(Request::letOthersPass);
    }

    /** Returns the oldest request, or null. */
    @Nullable
    public Request first() {
        return queue.peek();
    }

    /** Removes a request. Returns false if it is not held. */
    public boolean remove(Request request) {
        boolean isRemoved = queue.remove(request);
        if (isRemoved) {
            memory.release(request.bytes());
        }
        return isRemoved;
    }

    public void removeFirst() {
        Request first = queue.poll();
        if (first != null) {
            memory.release(first.bytes());
        }
    }
}
