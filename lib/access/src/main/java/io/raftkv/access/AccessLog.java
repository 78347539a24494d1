package io.raftkv.access;

import io.raftkv.resp.Fields;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * The last refused commands and log-ins, for ACL LOG. Equal refusals within a minute share an entry.
 *
 * <p>Threads: any.
 */
public final class AccessLog {
    /** Where a command was refused. */
    public enum Context {
        TOPLEVEL,
        MULTI,
        LUA
    }

    private static final long GROUPING_NANOS = TimeUnit.MINUTES.toNanos(1);
    /** Entries that are searched for an equal one. */
    private static final int SEARCHED = 10;
    /** Longer keys and names are cut. */
    private static final int MAX_BYTES = 1_024;

    private final Deque<Entry> entries = new ArrayDeque<>();
    private int maxLength = 128; // As in Redis.
    private long nextId;
    /** The number of refusals for each reason. */
    private final Map<String, Long> totals = new HashMap<>();

    private static final class Entry {
        final String reason;
        final Context context;
        final byte[] object;
        final String user;
        long id;
        long count;
        long createdMs;
        long updatedMs;
        long nanos;
        String client = "";

        Entry(String reason, Context context, byte[] object, String user) {
            this.reason = reason;
            this.context = context;
            this.object = object.length <= MAX_BYTES ? object : Arrays.copyOf(object, MAX_BYTES);
            this.user = user.length() <= MAX_BYTES ? user : user.substring(0, MAX_BYTES);
        }

        boolean isLike(Entry other) {
            return reason.equals(other.reason)
                    && context == other.context
                    && other.nanos - nanos <= GROUPING_NANOS
                    && user.equals(other.user)
                    && Arrays.equals(object, other.object);
        }
    }

    /**
     * A user had no right to a command.
     *
     * @param client the line of CLIENT LIST
     */
    public void refused(String user, MissingRight missing, Context context, String client) {
        if (missing.reason().isOfSort()) {
            return; // As in Redis, where SORT itself checks these options.
        }
        add(new Entry(missing.reason().name().toLowerCase(Locale.ROOT), context, missing.object(), user), client);
    }

    /**
     * A password was wrong.
     *
     * @param command AUTH or HELLO
     */
    void rejected(String user, byte[] command, Context context, String client) {
        add(new Entry("auth", context, command, user), client);
    }

    private synchronized void add(Entry entry, String client) {
        totals.merge(entry.reason.equals("all_keys") ? "key" : entry.reason, 1L, Long::sum);
        entry.nanos = System.nanoTime();
        Entry latest = removeLike(entry);
        latest.nanos = entry.nanos;
        latest.updatedMs = System.currentTimeMillis();
        if (latest.count++ == 0) {
            latest.id = nextId++;
            latest.createdMs = latest.updatedMs;
        }
        latest.client = client;
        entries.addFirst(latest);
        shorten();
    }

    /** Removes and returns an equal entry, or returns {@code entry}. */
    private Entry removeLike(Entry entry) {
        Iterator<Entry> last = entries.iterator();
        for (int i = 0; i < SEARCHED && last.hasNext(); i++) {
            Entry earlier = last.next();
            if (earlier.isLike(entry)) {
                last.remove();
                return earlier;
            }
        }
        return entry;
    }

    private void shorten() {
        while (entries.size() > maxLength) {
            entries.removeLast();
        }
    }

    public synchronized void setMaxLength(int length) {
        maxLength = length;
        shorten();
    }

    /**
     * Returns the number of refusals since the start or {@link #resetTotals}.
     *
     * @param reason {@code auth}, {@code command}, {@code key}, {@code channel} or {@code database}
     */
    public synchronized long total(String reason) {
        return totals.getOrDefault(reason, 0L);
    }

    public synchronized void resetTotals() {
        totals.clear();
    }

    synchronized void clear() {
        entries.clear();
    }

    /** Returns the last entries, the newest first. */
    synchronized List<RespValue> last(long most) {
        long now = System.nanoTime();
        return entries.stream()
                .limit(most)
                .map(entry -> new Fields()
                        .add("count", entry.count)
                        .add("reason", entry.reason)
                        .add("context", entry.context.name().toLowerCase(Locale.ROOT))
                        .add("object", RespValue.bulk(entry.object))
                        .add("username", RespValue.bulk(entry.user.getBytes(StandardCharsets.UTF_8)))
                        .add(
                                "age-seconds",
                                new RespValue.DoubleValue(TimeUnit.NANOSECONDS.toMillis(now - entry.nanos) / 1_000.0))
                        .add("client-info", entry.client)
                        .add("entry-id", entry.id)
                        .add("timestamp-created", entry.createdMs)
                        .add("timestamp-last-updated", entry.updatedMs)
                        .toReply())
                .toList();
    }
}
