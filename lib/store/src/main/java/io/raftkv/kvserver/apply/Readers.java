package io.raftkv.kvserver.apply;

import io.raftkv.config.DatabaseSet;
import io.raftkv.protocol.Bookmark;
import io.raftkv.protocol.Feature;
import io.raftkv.protocol.FeedSettings;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What a shard stores for the programs that follow its changes.
 *
 * <pre>
 * readers  = feed | u16 count | count × bookmark | [i64 limit, with an even share]
 * feed     = i64 version | u8 0, or u8 1 or 2 | i64 id | u32 databases | u16 count | count × (u16 length | prefix) | i64 bytes | i64 age
 *            | [i64 even share, after the 2]
 * bookmark = u16 length | name in modified UTF-8 | i64 index | i64 time
 * </pre>
 *
 * <p>Threads: immutable.
 *
 * @param bookmarks sorted by name
 * @param feedBytes the present limit for the records of this shard; 0 while the feed is off
 */
public record Readers(Feed feed, List<Bookmark> bookmarks, long feedBytes) {

    public static final Readers NONE = new Readers(new Feed(0, null), List.of(), 0);

    static final int MAX_BOOKMARKS = 100;

    private static final int OFF = 0;
    private static final int FIXED = 1;
    private static final int ELASTIC = 2;

    /**
     * The settings of the feed. A shard takes them only if their version is higher, so they may arrive late and repeatedly.
     *
     * @param settings null while the feed is off
     */
    public record Feed(long version, @Nullable FeedSettings settings) {

        /** Returns 0 while the feed is off. */
        public long id() {
            return settings == null ? 0 : settings.id();
        }

        private boolean isElastic() {
            return settings != null && settings.isElastic();
        }

        /** Returns what an entry with these settings needs. */
        public Feature feature() {
            return isElastic() ? Feature.FEED_BUDGET : Feature.CHANGE_FEED;
        }

        private long firstLimit() {
            return settings == null ? 0 : settings.isElastic() ? settings.evenBytes() : settings.maxBytes();
        }

        void writeTo(DataOutput out) throws IOException {
            out.writeLong(version);
            out.writeByte(settings == null ? OFF : isElastic() ? ELASTIC : FIXED);
            if (settings != null) {
                out.writeLong(settings.id());
                out.writeInt(settings.databases().bits());
                out.writeShort(settings.prefixes().size());
                for (byte[] prefix : settings.prefixes()) {
                    out.writeShort(prefix.length);
                    out.write(prefix);
                }
                out.writeLong(settings.maxBytes());
                out.writeLong(settings.maxAgeMs());
                if (isElastic()) {
                    out.writeLong(settings.evenBytes());
                }
            }
        }

        static Feed read(DataInput in) throws IOException {
            long version = in.readLong();
            int form = in.readUnsignedByte();
            if (form == OFF) {
                return new Feed(version, null);
            }
            long id = in.readLong();
            DatabaseSet databases = new DatabaseSet(in.readInt());
            List<byte[]> prefixes = new ArrayList<>();
            for (int left = in.readUnsignedShort(); left > 0; left--) {
                byte[] prefix = new byte[in.readUnsignedShort()];
                in.readFully(prefix);
                prefixes.add(prefix);
            }
            try {
                return new Feed(
                        version,
                        new FeedSettings(
                                id,
                                databases,
                                prefixes,
                                in.readLong(),
                                in.readLong(),
                                form == ELASTIC ? in.readLong() : 0));
            } catch (IllegalArgumentException e) {
                throw new IOException("the settings of the feed are damaged: " + e.getMessage(), e);
            }
        }
    }

    /** A running feed keeps the memory that it has got from other shards, and so its records. */
    Readers with(Feed next) {
        Readers fresh = new Readers(next, bookmarks, next.firstLimit());
        return next.id() == feed.id() && feed.isElastic() ? fresh.withLimit(feedBytes) : fresh;
    }

    /** Changes nothing if the feed is off, or has a fixed size. */
    Readers withLimit(long bytes) {
        FeedSettings settings = feed.settings();
        return settings != null && settings.isElastic()
                ? new Readers(feed, bookmarks, Math.min(bytes, settings.maxBytes()))
                : this;
    }

    Readers with(Bookmark bookmark) {
        return new Readers(
                feed,
                Stream.concat(without(bookmark.name()).bookmarks.stream(), Stream.of(bookmark))
                        .sorted(Comparator.comparing(Bookmark::name))
                        .toList(),
                feedBytes);
    }

    Readers without(String name) {
        return new Readers(
                feed, bookmarks.stream().filter(b -> !b.name().equals(name)).toList(), feedBytes);
    }

    void writeTo(DataOutput out) throws IOException {
        feed.writeTo(out);
        out.writeShort(bookmarks.size());
        for (Bookmark bookmark : bookmarks) {
            write(out, bookmark);
        }
        if (feed.isElastic()) {
            out.writeLong(feedBytes);
        }
    }

    static Readers read(DataInput in) throws IOException {
        Feed feed = Feed.read(in);
        List<Bookmark> bookmarks = new ArrayList<>();
        for (int left = in.readUnsignedShort(); left > 0; left--) {
            bookmarks.add(bookmark(in));
        }
        return new Readers(feed, List.copyOf(bookmarks), feed.isElastic() ? in.readLong() : feed.firstLimit());
    }

    static void write(DataOutput out, Bookmark bookmark) throws IOException {
        out.writeUTF(bookmark.name());
        out.writeLong(bookmark.index());
        out.writeLong(bookmark.timeMs());
    }

    static Bookmark bookmark(DataInput in) throws IOException {
        try {
            return new Bookmark(in.readUTF(), in.readLong(), in.readLong());
        } catch (IllegalArgumentException e) {
            throw new IOException("a bookmark is damaged: " + e.getMessage(), e);
        }
    }
}
