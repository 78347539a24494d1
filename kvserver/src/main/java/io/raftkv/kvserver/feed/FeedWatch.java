package io.raftkv.kvserver.feed;

import io.raftkv.kvserver.apply.FeedEnd;
import io.raftkv.kvserver.plain.FeedWork;
import io.raftkv.resp.RespValue;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;

/**
 * The readers of one event loop that wait for changes. While a shard is idle, they share one request to its leader. That costs the shard no log
 * entry, and does not end its hibernation.
 *
 * <p>Threads: that event loop.
 */
final class FeedWatch {

    /** A leader replies within a second, unless its replica was closed meanwhile. */
    private static final int TIMEOUT_MS = 3_000;

    /** Several times the cost of a query that finds nothing. */
    private static final long PAUSE_NANOS_PER_CALL = TimeUnit.MICROSECONDS.toNanos(500);

    private final Leaders leaders;
    private final Map<Integer, Poll> polls = new HashMap<>();

    /** The open calls that have begun to wait. */
    private int calls;

    /** The newest end of one shard, and the end that each of its readers has reached. */
    private static final class Poll {
        final Map<IntConsumer, FeedEnd> readers = new LinkedHashMap<>();
        FeedEnd known;
        boolean isAsking;

        Poll(FeedEnd known) {
            this.known = known;
        }
    }

    FeedWatch(Leaders leaders) {
        this.leaders = leaders;
    }

    /** @param change 1 when a call waits for the first time, and -1 when it ends */
    void countCall(int change) {
        calls += change;
    }

    /** Returns the pause for a reader that was woken in vain. So all such readers together take only a small part of the loop. */
    long pauseNanos() {
        return calls * PAUSE_NANOS_PER_CALL;
    }

    /**
     * Calls a reader later with a shard that may have more. The shards of {@link #ahead} do not cause that call.
     *
     * @return removes the reader; it must run in any case
     */
    Runnable add(Map<Integer, FeedEnd> ends, IntConsumer reader) {
        ends.forEach((shard, end) -> {
            Poll poll = polls.computeIfAbsent(shard, first -> new Poll(end));
            poll.readers.put(reader, end);
            if (!poll.isAsking) {
                poll.known = isAhead(poll.known, end) ? poll.known : end;
                ask(shard, poll, end);
            }
        });
        return () -> polls.values().forEach(poll -> poll.readers.remove(reader));
    }

    /** Returns the shards that are known to have records behind these ends. */
    List<Integer> ahead(Map<Integer, FeedEnd> ends) {
        return ends.entrySet().stream()
                .filter(end -> {
                    Poll poll = polls.get(end.getKey());
                    return poll != null && isAhead(poll.known, end.getValue());
                })
                .map(Map.Entry::getKey)
                .toList();
    }

    private static boolean isAhead(FeedEnd known, FeedEnd reached) {
        return known.feed() == reached.feed() && known.last() > reached.last();
    }

    private void ask(int shard, Poll poll, FeedEnd reached) {
        poll.isAsking = true;
        leaders.send(shard, new FeedWork.Await(reached), TIMEOUT_MS, result -> ended(shard, poll, result));
    }

    /** After an error, the readers ask the shard themselves. */
    private void ended(int shard, Poll poll, RespValue result) {
        poll.isAsking = false;
        if (!result.isError()) {
            poll.known = FeedEnd.of(result);
        }
        for (IntConsumer reader : List.copyOf(poll.readers.keySet())) {
            if (result.isError() || !poll.known.equals(poll.readers.get(reader))) {
                poll.readers.remove(reader);
                reader.accept(shard);
            }
        }
        if (!poll.readers.isEmpty() && !poll.isAsking) {
            ask(shard, poll, poll.known);
        }
    }
}
