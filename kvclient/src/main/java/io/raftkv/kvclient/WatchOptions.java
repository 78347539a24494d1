package io.raftkv.kvclient;

import io.raftkv.config.DatabaseSet;
import io.raftkv.protocol.Change;
import io.raftkv.protocol.ChangePage;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Where a reader of the change feed begins, and which changes it gets. Without further calls, it gets all that its user may read.
 *
 * <pre>{@code
 * WatchOptions.from(storedCursor).matching("user:*").inDatabases(0)
 * }</pre>
 *
 * <p>Threads: immutable.
 */
public final class WatchOptions {

    private static final int DEFAULT_COUNT = 1_000;

    private final String cursor;
    private final byte @Nullable [] pattern;
    private final DatabaseSet databases;
    private final int count;

    private WatchOptions(String cursor, byte @Nullable [] pattern, DatabaseSet databases, int count) {
        this.cursor = cursor;
        this.pattern = pattern;
        this.databases = databases;
        this.count = count;
    }

    /** Continues behind the page with this {@link ChangePage#cursor}. */
    public static WatchOptions from(String cursor) {
        Objects.requireNonNull(cursor, "the cursor is null; without a stored one, use fromNow or fromOldest");
        return new WatchOptions(cursor, null, DatabaseSet.ALL, DEFAULT_COUNT);
    }

    /** Begins with the next change. */
    public static WatchOptions fromNow() {
        return from(ChangePage.NOW);
    }

    /** Begins with the oldest change that the shards still have. */
    public static WatchOptions fromOldest() {
        return from(ChangePage.OLDEST);
    }

    /** Selects the keys that match a Redis glob pattern. The reader still gets the events of whole databases. */
    public WatchOptions matching(String glob) {
        return matching(KvAsync.bytes(glob));
    }

    /** See {@link #matching(String)}. */
    public WatchOptions matching(byte[] glob) {
        return new WatchOptions(cursor, glob.clone(), databases, count);
    }

    /**
     * Selects databases of the plain port. {@link Change#CLUSTER} stands for the keys that {@link KvClient} uses.
     *
     * @throws IllegalArgumentException without a number, or if one is no database
     */
    public WatchOptions inDatabases(int... numbers) {
        String list = Arrays.stream(numbers)
                .mapToObj(number -> number == Change.CLUSTER ? "cluster" : Integer.toString(number))
                .collect(Collectors.joining(","));
        return new WatchOptions(cursor, pattern, DatabaseSet.parse(list), count);
    }

    /** Sets the most changes of a page; 1,000 by default. A page also ends at about 1 MiB. */
    public WatchOptions withPageSize(int changes) {
        if (changes < 1) {
            throw new IllegalArgumentException("a page needs room for at least one change, not " + changes);
        }
        return new WatchOptions(cursor, pattern, databases, changes);
    }

    /** Returns the same selection at another cursor. */
    public WatchOptions at(String otherCursor) {
        return new WatchOptions(otherCursor, pattern, databases, count);
    }

    /** Returns the cursor, which may be {@link ChangePage#NOW} or {@link ChangePage#OLDEST}. */
    public String cursor() {
        return cursor;
    }

    /** @param blockMs 0 not to wait */
    byte[][] toCommand(int blockMs) {
        List<byte[]> args = new ArrayList<>(List.of(KvAsync.bytes(
                new String[] {"RKV.CHANGES", cursor, "DB", databases.toString(), "COUNT", Integer.toString(count)})));
        if (pattern != null) {
            args.addAll(List.of(KvAsync.bytes("MATCH"), pattern));
        }
        if (blockMs > 0) {
            args.addAll(List.of(KvAsync.bytes("BLOCK"), KvAsync.bytes(Integer.toString(blockMs))));
        }
        return args.toArray(byte[][]::new);
    }
}
