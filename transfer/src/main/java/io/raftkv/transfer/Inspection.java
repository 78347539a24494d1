package io.raftkv.transfer;

import io.raftkv.config.DatabaseLayout;
import io.raftkv.protocol.Feature;
import io.raftkv.rdb.BadDumpException;
import io.raftkv.rdb.RdbCode;
import io.raftkv.rdb.RdbRecord;
import io.raftkv.rdb.RdbStream;
import io.raftkv.rdb.RdbValue;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Reads a whole source before anything is written, and finds what a cluster cannot keep.
 *
 * <p>Threads: one.
 */
public final class Inspection implements Visitor {
    private static final int SHOWN = 10;
    /** Of the name of a consumer or its group. */
    private static final int MAX_NAME_BYTES = 1024;

    private final Capacity capacity;
    private final Visitor next;
    private final SortedMap<Integer, Long> keys = new TreeMap<>();
    private final Set<Kind> kinds = new HashSet<>();
    private final Set<ByteBuffer> scripts = new LinkedHashSet<>();
    private final Set<ByteBuffer> libraries = new LinkedHashSet<>();
    private final SortedSet<String> modules = new TreeSet<>();
    private final List<String> problems = new ArrayList<>();
    private long problemCount;
    private Transfer.Change change = Transfer.Change.NONE;
    private boolean isKeyRefused;
    private boolean lacksClusterKeys;
    private byte @Nullable [] ownKey;

    /** What an eviction policy distinguishes. */
    record Kind(int database, boolean hasDeadline) {
        static Kind of(int database, RdbRecord.Value value) {
            return new Kind(database, value.deadlineMs() != RdbRecord.NO_DEADLINE);
        }
    }

    /** @param next receives the content too, and decodes each value */
    Inspection(Capacity capacity, Visitor next) {
        this.capacity = capacity;
        this.next = next;
    }

    /**
     * Checks a source without a cluster.
     *
     * @return the number of its keys
     */
    public static long check(Source source, TransferListener listener) throws IOException {
        Inspection inspection = new Inspection(Capacity.LARGEST, (database, value) -> add(value, new ValueDigest()));
        inspection.read(source, Transfer.Change.NONE, listener);
        inspection.refuse(source);
        return inspection.keyCount();
    }

    /** Like {@link #check(Source, TransferListener)}, with the limits of a server, and with a trial of the scripts. */
    public static void check(Source source, Capacity capacity, Visitor next, TransferListener listener)
            throws IOException {
        Inspection inspection = new Inspection(capacity, next);
        inspection.read(source, Transfer.Change.NONE, listener);
        inspection.refuse(source);
        Transfer.tryScripts(inspection, capacity, List.of());
    }

    /** A value whose bytes make no sense. */
    static final class Damaged extends IOException {
        private static final long serialVersionUID = 1L;

        Damaged(byte[] key, Exception cause) {
            super("key " + ServerLink.shown(key) + " has a damaged value", cause);
        }
    }

    /** Decodes a value or a part, as a server would. */
    public static RdbValue decode(RdbRecord.Value value) throws IOException {
        try {
            return value.isWhole()
                    ? RdbValue.read(value.payload(), Integer.MAX_VALUE)
                    : RdbValue.readPart(value.payload(), Integer.MAX_VALUE);
        } catch (BadDumpException e) {
            throw new Damaged(value.key(), e);
        }
    }

    /** Decodes a value or a part, and adds it to a sum. */
    static void add(RdbRecord.Value value, ValueDigest digest) throws IOException {
        try {
            digest.add(decode(value), value.isLast());
        } catch (NumberFormatException e) {
            throw new Damaged(value.key(), e);
        }
    }

    void read(Source source, Transfer.Change planned, TransferListener listener) throws IOException {
        change = planned;
        try (TransferProgress progress = new TransferProgress(listener, "checking " + source.name())) {
            source.read(capacity.partBytes(), this, progress);
        }
        if (lacksClusterKeys) {
            listener.message(
                    source.name()
                            + " lacks the keys of cluster clients that its node had; 'raftkv restore' brings them back from a backup");
        }
        if (!modules.isEmpty()) {
            listener.message("what these modules store outside of keys, such as indexes, is left out: "
                    + String.join(", ", modules));
        }
    }

    @Override
    public void value(int database, RdbRecord.Value value) throws IOException {
        if (value.isFirst()) {
            keys.merge(database, 1L, Long::sum);
            kinds.add(Kind.of(database, value));
            isKeyRefused = false;
            ownKey = OwnKeys.contain(value.key()) ? value.key() : ownKey;
        }
        if (isKeyRefused) {
            return;
        }
        String problem;
        try {
            next.value(database, value);
            change.apply(value);
            problem = problemOf(database, value);
        } catch (Damaged e) {
            problem = "has a damaged value";
        }
        if (problem != null) {
            isKeyRefused = true;
            refuse(database, value.key(), problem);
        }
    }

    private @Nullable String problemOf(int database, RdbRecord.Value value) throws IOException {
        int code = value.payload()[0];
        if (database >= DatabaseLayout.COUNT) {
            return "has no place: the databases are 0 to " + (DatabaseLayout.COUNT - 1);
        } else if (value.key().length > capacity.maxKeyBytes()) {
            return "has a name of " + value.key().length + " bytes, and maxKeyBytes is " + capacity.maxKeyBytes();
        } else if (!capacity.allows((long) value.key().length + value.payload().length)) {
            return "has an element of about " + value.payload().length + " bytes, and the servers accept "
                    + capacity.maxValueBytes() + " (maxValueBytes, at most 1/32 of their heap)";
        } else if (!Feature.TRANSFERS.isIn(capacity.level()) && (!value.isWhole() || code > RdbCode.STREAM_NEW)) {
            return capacity.needsLevel();
        }
        return RdbCode.isStream(code) && decode(value) instanceof RdbValue.Stream stream && hasLongName(stream.stream())
                ? "has a group or consumer whose name is longer than " + MAX_NAME_BYTES + " bytes"
                : null;
    }

    private static boolean hasLongName(RdbStream stream) {
        return stream.groups().stream()
                .anyMatch(group -> group.name().length > MAX_NAME_BYTES
                        || group.consumers().stream().anyMatch(consumer -> consumer.name().length > MAX_NAME_BYTES));
    }

    @Override
    public void other(int database, RdbRecord found) throws IOException {
        next.other(database, found);
        if (found instanceof RdbRecord.Library library) {
            libraries.add(ByteBuffer.wrap(library.text()));
        } else if (found instanceof RdbRecord.Setting setting && setting.name().equals("lua")) {
            scripts.add(ByteBuffer.wrap(setting.value()));
        } else if (found instanceof RdbRecord.Setting setting) {
            lacksClusterKeys |= setting.name().equals(RdbRecord.Setting.KEYS_LEFT_OUT);
        } else if (found instanceof RdbRecord.ModuleData data) {
            if (data.key() == null) {
                modules.add(data.module());
            } else {
                refuse(
                        database,
                        data.key(),
                        "has the type " + data.module() + " of a module, which RaftKV cannot store");
            }
        }
    }

    private void refuse(int database, byte[] key, String problem) {
        if (++problemCount <= SHOWN) {
            problems.add("key " + ServerLink.shown(key) + " of database " + database + " " + problem);
        }
    }

    /** Throws if there is a problem. */
    void refuse(Source source) throws IOException {
        if (problemCount > 0) {
            throw new IOException(source.name() + " has data that the cluster cannot keep, so nothing was changed:\n  "
                    + String.join("\n  ", problems)
                    + (problemCount > SHOWN
                            ? String.format(Locale.ROOT, "\n  and %,d more", problemCount - SHOWN)
                            : ""));
        }
    }

    /** Returns the databases that have keys. */
    public Set<Integer> databases() {
        return keys.keySet();
    }

    /** Returns the kinds of keys that the source has. */
    Set<Kind> kinds() {
        return kinds;
    }

    long keyCount() {
        return keys.values().stream().mapToLong(Long::longValue).sum();
    }

    /** Returns one of the {@link OwnKeys} that the source has, or null. */
    byte @Nullable [] ownKey() {
        return ownKey;
    }

    List<byte[]> scripts() {
        return scripts.stream().map(ByteBuffer::array).toList();
    }

    List<byte[]> libraries() {
        return libraries.stream().map(ByteBuffer::array).toList();
    }
}
