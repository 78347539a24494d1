package io.raftkv.transfer.mirror;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The keys whose changes the feed has passed, and that the target still lacks: large keys, refused keys, and the old names of such keys after a
 * RENAME. The lane has only their names. A key is fetched when its turn comes.
 *
 * <p>The names are stored in the marker, so the lane has a limit. Beyond it, the lane only notes that a new copy is needed.
 *
 * <p>Threads: one.
 */
final class Lane {
    /** In place of the time at which a key is due. */
    static final long AT_ONCE = Long.MIN_VALUE;

    private static final int MAX_BYTES = 256 << 10;
    private static final int MAX_BATCH = 1_000;
    private static final int MAX_NAMED = 10;
    private static final long FIRST_RETRY_MS = 250;
    private static final long LAST_RETRY_MS = 4_000;

    private final LongSupplier clockMs;
    private final Map<KeyName, Entry> waiting = new LinkedHashMap<>();
    /** The keys that are being fetched. One that changes meanwhile also waits. */
    private final Map<KeyName, Entry> taken = new HashMap<>();
    /** Of the entries in both maps. */
    private long bytes;
    /** The origin of the first key that had no room, or null. */
    private @Nullable Origin overflow;

    /**
     * The place in the feed before a page.
     *
     * @param page grows with each page
     * @param untilMs see {@link Marker#UNTIL}
     */
    record Origin(long page, String cursor, long untilMs) {}

    private static final class Entry {
        /** That of the first change that the target lacks. */
        Origin origin;
        /** In the marker, without the encoding. */
        int bytes;
        /** The keys that must arrive first, as of the page {@link #afterPage}. */
        Set<KeyName> after = Set.of();

        long afterPage;
        long dueMs;
        long retryMs;

        @Nullable
        String refusal;

        Entry(Origin origin) {
            this.origin = origin;
        }
    }

    Lane(LongSupplier clockMs) {
        this.clockMs = clockMs;
    }

    boolean isEmpty() {
        return waiting.isEmpty() && taken.isEmpty() && overflow == null;
    }

    boolean has(KeyName name) {
        return waiting.containsKey(name) || taken.containsKey(name);
    }

    boolean isTaken(KeyName name) {
        return taken.containsKey(name);
    }

    /** Lets a key wait, unless it does already. */
    void add(KeyName name, Origin origin, long dueMs) {
        if (waiting.containsKey(name)) {
            return;
        } else if (bytes + cost(name) > MAX_BYTES && !taken.containsKey(name) && bytes > 0) {
            overflow(origin);
            return;
        }
        Entry entry = new Entry(origin);
        entry.dueMs = dueMs;
        waiting.put(name, entry);
        charge(entry, cost(name));
    }

    private void charge(Entry entry, int more) {
        entry.bytes += more;
        bytes += more;
    }

    private static int cost(KeyName name) {
        return name.bytes().length + 8;
    }

    /** Notes that the target lacks changes of unknown keys. */
    void overflow(Origin origin) {
        overflow = overflow == null ? origin : overflow;
    }

    boolean hasOverflowed() {
        return overflow != null;
    }

    /**
     * Adds a key that must wait until {@code others} have arrived. If the key already waits for some keys, {@code others} is ignored. Otherwise
     * repeated renames could delay the key for ever.
     */
    void addAfter(KeyName name, Origin origin, Set<KeyName> others) {
        add(name, origin, AT_ONCE);
        Entry entry = waiting.get(name);
        if (entry != null && entry.after.isEmpty()) {
            entry.after = others;
            entry.afterPage = origin.page;
            charge(entry, others.stream().mapToInt(Lane::cost).sum());
        }
    }

    /** Lets a key no longer wait for others. */
    void release(KeyName name) {
        Entry entry = waiting.get(name);
        if (entry != null) {
            entry.after = Set.of();
        }
    }

    /** Lets a key wait that the target has refused. */
    void refuse(KeyName name, Origin origin, String reason) {
        add(name, origin, AT_ONCE);
        Entry entry = waiting.get(name);
        if (entry != null) {
            retryLater(entry, reason, 0);
        }
    }

    private void retryLater(Entry entry, String reason, long restMs) {
        entry.refusal = reason;
        entry.retryMs = Math.min(Math.max(FIRST_RETRY_MS, 2 * entry.retryMs), LAST_RETRY_MS);
        entry.dueMs = clockMs.getAsLong() + entry.retryMs + restMs;
    }

    /** Removes a waiting key whose last change has arrived on another way. */
    void remove(KeyName name) {
        Entry removed = waiting.remove(name);
        bytes -= removed == null ? 0 : removed.bytes;
    }

    /** Removes keys that the target has deleted. Those that are being fetched may get an older value, so they wait again. */
    void flush(Predicate<KeyName> isGone, Origin origin) {
        waiting.keySet().stream().filter(isGone).toList().forEach(this::remove);
        taken.keySet().stream().filter(isGone).forEach(name -> add(name, origin, AT_ONCE));
    }

    /**
     * Takes the next keys, all of one database. {@link #end} must follow for each.
     *
     * @param isUrgent whether large keys have no rest
     */
    List<KeyName> take(boolean isUrgent) {
        long nowMs = clockMs.getAsLong();
        List<KeyName> batch = new ArrayList<>();
        for (Map.Entry<KeyName, Entry> next : waiting.entrySet()) {
            Entry entry = next.getValue();
            if ((entry.dueMs <= nowMs || isUrgent && entry.refusal == null)
                    && entry.after.stream().noneMatch(other -> lacks(other, entry.afterPage))
                    && batch.size() < MAX_BATCH
                    && (batch.isEmpty()
                            || batch.get(0).database() == next.getKey().database())) {
                batch.add(next.getKey());
            }
        }
        batch.forEach(name -> taken.put(name, waiting.remove(name)));
        return batch;
    }

    private boolean lacks(KeyName name, long page) {
        Entry entry = waiting.get(name);
        return entry != null && entry.origin.page <= page;
    }

    /**
     * Ends the fetch of a key.
     *
     * @param refusal null if the key has arrived
     * @param restMs how long the key must not be fetched again
     */
    void end(KeyName name, @Nullable String refusal, long restMs) {
        Entry ended = Objects.requireNonNull(taken.get(name));
        if (refusal != null) {
            add(name, ended.origin, AT_ONCE);
            putBackIfChanged(name);
            retryLater(Objects.requireNonNull(waiting.get(name)), refusal, restMs);
            return;
        }
        taken.remove(name);
        bytes -= ended.bytes;
        Entry newer = waiting.get(name);
        if (newer != null) {
            newer.dueMs = clockMs.getAsLong() + restMs;
        }
    }

    /** Ends the fetch of a key without a result, if the key has changed meanwhile. Returns whether it has. */
    boolean putBackIfChanged(KeyName name) {
        Entry newer = waiting.get(name);
        if (newer != null) {
            Entry ended = Objects.requireNonNull(taken.remove(name));
            bytes -= ended.bytes;
            newer.origin = ended.origin;
            newer.retryMs = ended.retryMs;
        }
        return newer != null;
    }

    private Stream<Entry> entries() {
        return Stream.concat(taken.values().stream(), waiting.values().stream());
    }

    /** Returns the place before the oldest change that the target lacks. */
    Optional<Origin> oldest() {
        return Stream.concat(entries().map(entry -> entry.origin), Stream.ofNullable(overflow))
                .min(Comparator.comparingLong(Origin::page));
    }

    /** Returns whether keys had no room in the lane, and the target now takes all that had. */
    boolean needsCopy() {
        return overflow != null && entries().allMatch(entry -> entry.refusal == null);
    }

    /** Returns the refused keys, in lines for an operator. Each error names its key. */
    List<String> stuck() {
        List<String> errors = entries()
                .flatMap(entry -> Stream.ofNullable(entry.refusal))
                .sorted()
                .toList();
        List<String> lines = new ArrayList<>(errors.subList(0, Math.min(errors.size(), MAX_NAMED)));
        if (errors.size() > MAX_NAMED) {
            lines.add("and " + (overflow == null ? "" : "at least ") + (errors.size() - MAX_NAMED) + " more keys");
        }
        return lines;
    }

    void clear() {
        waiting.clear();
        taken.clear();
        bytes = 0;
        overflow = null;
    }

    /** Returns a line for each key: its name, and those of the keys that it waits for. */
    String encoded() {
        Map<KeyName, Entry> all = new LinkedHashMap<>(taken);
        all.putAll(waiting);
        return all.entrySet().stream()
                .map(key -> Stream.concat(Stream.of(key.getKey()), key.getValue().after.stream())
                        .map(KeyName::encoded)
                        .collect(Collectors.joining(" ")))
                .collect(Collectors.joining("\n"));
    }

    /** Adds the keys of {@link #encoded}. */
    void load(String encoded, Origin origin) {
        encoded.lines().forEach(line -> {
            List<KeyName> names =
                    Stream.of(line.split(" ")).map(KeyName::decode).toList();
            addAfter(names.get(0), origin, Set.copyOf(names.subList(1, names.size())));
        });
    }
}
