package io.raftkv.kvserver.feed;

import io.raftkv.kvserver.apply.FeedEnd;
import io.raftkv.kvserver.plain.FeedWork;
import io.raftkv.resp.RespValue;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntConsumer;

/**
 * The readers of one event loop that wait for changes. They share one request to each leader. It costs the shard no log entry, and does not
 * end its hibernation.
 *
 * <p>Threads: that event loop.
 */
final class FeedWatch {

    /** A leader replies within a second, unless its replica was closed meanwhile. */
    private static final int TIMEOUT_MS = 3_000;

    private final Leaders leaders;
    private final Map<Integer, Poll> polls = new HashMap<>();

    /** The open request to one shard, and the end that each of its readers has reached. */
    private static final class Poll {
        final Map<IntConsumer, FeedEnd> readers = new LinkedHashMap<>();
        FeedEnd known;

        Poll(FeedEnd known) {
            this.known = known;
        }
    }

    FeedWatch(Leaders leaders) {
        this.leaders = leaders;
    }

    /**
     * Calls a reader once with a shard that may have more, unless the returned task has run before.
     *
     * @return removes the reader; it must run in any case
     */
    Runnable add(Map<Integer, FeedEnd> ends, IntConsumer reader) {
        ends.forEach((shard, end) -> {
            Poll open = polls.get(shard);
            Poll poll = open == null ? new Poll(end) : open;
            poll.readers.put(reader, end);
            if (open == null) {
                polls.put(shard, poll);
                ask(shard, poll);
            } else if (!end.equals(poll.known) && end.last() <= poll.known.last()) {
                // The open request would not return for the records that this reader lacks.
                leaders.send(shard, new FeedWork.Await(end), TIMEOUT_MS, result -> wake(shard, poll, reader));
            }
        });
        return () -> ends.keySet().forEach(shard -> {
            Poll poll = polls.get(shard);
            if (poll != null) {
                poll.readers.remove(reader);
            }
        });
    }

    private void ask(int shard, Poll poll) {
        leaders.send(shard, new FeedWork.Await(poll.known), TIMEOUT_MS, result -> ended(shard, poll, result));
    }

    /** After an error, the readers ask the shard themselves. */
    private void ended(int shard, Poll poll, RespValue result) {
        if (!result.isError()) {
            poll.known = FeedEnd.of(result);
        }
        for (Map.Entry<IntConsumer, FeedEnd> reader : List.copyOf(poll.readers.entrySet())) {
            if (result.isError() || !reader.getValue().equals(poll.known)) {
                wake(shard, poll, reader.getKey());
            }
        }
        if (poll.readers.isEmpty()) {
            polls.remove(shard);
        } else {
            ask(shard, poll);
        }
    }

    private static void wake(int shard, Poll poll, IntConsumer reader) {
        if (poll.readers.remove(reader) != null) {
            reader.accept(shard);
        }
    }
}
