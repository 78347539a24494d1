package io.raftkv.kvserver.command.dump;

import io.raftkv.config.DatabaseSet;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.PlainDatabases;
import io.raftkv.kvserver.engine.Engine;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.Position;
import io.raftkv.kvserver.engine.Type;
import io.raftkv.kvserver.engine.View;
import io.raftkv.kvserver.script.Library;
import io.raftkv.kvserver.script.Scripts;
import io.raftkv.protocol.KeySlot;
import io.raftkv.rdb.DumpOutput;
import io.raftkv.rdb.RdbCode;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The data of a shard at one moment, which can be written as the records of an RDB file.
 *
 * <p>Threads: one background thread; the constructor and {@link #close} the loop of the shard.
 */
public final class ShardDump implements AutoCloseable {
    /** The name under which RDB files contain scripts. Redis before 7.0 wrote such records, and newer releases ignore them. */
    private static final byte[] SCRIPT = "lua".getBytes(StandardCharsets.US_ASCII);

    /** Few, because each key is a copy, and may be long. */
    private static final int PAGE_KEYS = 32;

    private final Engine.Frozen data;
    private final List<byte[]> scripts;
    private final List<byte[]> libraries;
    private final long index;
    private final long timeMs;
    /** The number of written keys. Only one thread writes. */
    private volatile long written;

    /**
     * Some databases of the shard, which become one file.
     *
     * @param first the number of the first one in the engine
     * @param fileNumber its number in the file
     */
    public record Databases(int first, int count, int fileNumber) {
        /** The keys of cluster clients. */
        public static final Databases OF_CLUSTER = new Databases(0, 1, 0);
        /** All databases of clients without cluster support. */
        public static final Databases PLAIN = new Databases(PlainDatabases.inEngine(0), PlainDatabases.COUNT, 0);

        /** Returns the numbers in the engine, except those of some databases. */
        public IntStream without(DatabaseSet leftOut) {
            return IntStream.range(first, first + count)
                    .filter(number -> !leftOut.contains(PlainDatabases.forClients(number)));
        }

        /** Reads {@code KEYS}, {@code DATABASES}, or the number of a database. */
        public static Databases parse(byte[] text) throws CommandException {
            return switch (new String(text, StandardCharsets.ISO_8859_1).toUpperCase(Locale.ROOT)) {
                case "KEYS" -> OF_CLUSTER;
                case "DATABASES" -> PLAIN;
                default -> {
                    int database = PlainDatabases.parse(text);
                    yield new Databases(database, 1, database - PLAIN.first);
                }
            };
        }
    }

    /**
     * What a file contains.
     *
     * @param leftOut those of the databases that are not read
     * @param slots the hash slots whose keys are written. The caller must not change the set
     * @param names null for all keys of these slots; otherwise the only ones that are written
     * @param isExact whether streams may have an encoding after Redis 7.0 to keep the times of their consumers
     */
    public record Content(
            Databases databases,
            DatabaseSet leftOut,
            BitSet slots,
            @Nullable List<Key> names,
            boolean hasScripts,
            boolean isExact) {}

    /** Freezes the present state. {@link #close} has to follow. */
    public ShardDump(Engine engine, Scripts scripts, long index) {
        this.data = engine.freeze();
        this.scripts = scripts.loadedTexts();
        this.libraries = scripts.libraries().stream().map(Library::text).toList();
        this.index = index;
        this.timeMs = Math.max(0, engine.lastTimeMs()); // No entry has a time yet.
    }

    /** Returns the index of the last entry whose effects are contained. Threads: any. */
    public long index() {
        return index;
    }

    /** Returns the cluster time of the last entry. Threads: any. */
    public long timeMs() {
        return timeMs;
    }

    /** Returns the number of keys, with expired ones that were not removed yet. */
    public long keys(Content content) {
        return content.databases
                .without(content.leftOut)
                .mapToLong(number -> count(data.read(number), content))
                .sum();
    }

    private static long count(View view, Content content) {
        if (content.names != null) {
            return content.names.size(); // At most. A search could wait for the disk.
        }
        BitSet slots = content.slots;
        long keys = 0;
        for (int first = slots.nextSetBit(0), end; first >= 0; first = slots.nextSetBit(end)) {
            end = slots.nextClearBit(first);
            keys += end - first == KeySlot.SLOTS
                    ? view.size()
                    : view.count(Position.firstOf(first), Position.firstOf(end));
        }
        return keys;
    }

    /** Returns the number of keys that were written until now. Threads: any. */
    public long written() {
        return written;
    }

    /** Writes all records. The receiver may end this by an exception. */
    public void write(Content content, DumpOutput out) {
        Databases databases = content.databases;
        if (content.hasScripts) {
            for (byte[] script : scripts) {
                out.type(RdbCode.SETTING);
                out.string(SCRIPT);
                out.string(script);
            }
            for (byte[] library : libraries) {
                out.type(RdbCode.LIBRARY);
                out.string(library);
            }
        }
        databases.without(content.leftOut).forEach(number -> {
            View view = data.read(number);
            long keys = count(view, content);
            if (keys > 0) {
                out.type(RdbCode.DATABASE);
                out.length(number - databases.first + databases.fileNumber);
                out.type(RdbCode.SIZES);
                out.length(keys);
                out.length(0); // The keys with a deadline, which is a hint only.
                write(view, content, out);
            }
        });
        out.flush();
    }

    private void write(View view, Content content, DumpOutput out) {
        if (content.names != null) {
            long count = written;
            for (Key key : content.names) {
                write(view, key, content.isExact, out);
                written = ++count;
            }
            return;
        }
        BitSet slots = content.slots;
        for (int first = slots.nextSetBit(0), end; first >= 0; first = slots.nextSetBit(end)) {
            end = slots.nextClearBit(first);
            write(view, Position.firstOf(first), Position.firstOf(end), content.isExact, out);
        }
    }

    private void write(View view, long from, long to, boolean isExact, DumpOutput out) {
        List<Key> page = new ArrayList<>();
        long count = written;
        for (long at = from; at != to; ) {
            at = view.scan(at, to, PAGE_KEYS, page::add);
            for (Key key : page) {
                write(view, key, isExact, out);
                written = ++count;
            }
            page.clear();
        }
    }

    private static void write(View view, Key key, boolean isExact, DumpOutput out) {
        Type type = view.type(key);
        if (type == null) {
            return; // The key is missing, or has expired.
        }
        long deadlineMs = view.deadlineMs(key);
        if (deadlineMs != View.NO_DEADLINE) {
            out.type(RdbCode.DEADLINE);
            out.time(deadlineMs);
        }
        int code = ValueDumper.codeOf(view, key, type, isExact);
        out.type(code);
        out.string(key.bytes());
        ValueDumper.writeInPieces(out, view, key, type, code);
    }

    /** See {@link Engine.Frozen#endReading}. Threads: any. */
    public void endReading() {
        data.endReading();
    }

    @Override
    public void close() {
        data.close();
    }
}
