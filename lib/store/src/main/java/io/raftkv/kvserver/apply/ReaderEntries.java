package io.raftkv.kvserver.apply;

import io.raftkv.protocol.Bookmark;
import io.raftkv.protocol.Feature;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.session.SessionCommand;
import io.raftkv.resp.RespValue;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;

/**
 * Encodes and applies the entries that change the {@link Readers} of a shard. Each may be repeated. The step stands in place of the
 * database, and the only argument has its fields.
 *
 * <pre>
 * FEED feed           sets the settings of the feed, unless the shard has newer ones
 * BOOKMARK bookmark   stores a bookmark
 * FORGET name         removes one
 * HISTORY             lets the feed keep its history from now on
 * LIMIT bytes         sets the size that a feed with an even share may reach
 * </pre>
 *
 * <p>The result is the index and the cluster time of the entry.
 *
 * <p>Threads: any; no state.
 */
public final class ReaderEntries {

    private static final int FEED = 0;
    private static final int BOOKMARK = 1;
    private static final int FORGET = 2;
    private static final int HISTORY = 3;
    private static final int LIMIT = 4;

    private ReaderEntries() {}

    public static Bytes feed(Readers.Feed feed) {
        return encode(feed.feature(), FEED, feed::writeTo);
    }

    public static Bytes limit(long bytes) {
        return encode(Feature.FEED_BUDGET, LIMIT, out -> out.writeLong(bytes));
    }

    public static Bytes bookmark(Bookmark bookmark) {
        return encode(BOOKMARK, out -> Readers.write(out, bookmark));
    }

    public static Bytes forget(String name) {
        return encode(FORGET, out -> out.writeUTF(name));
    }

    public static Bytes keepHistory() {
        return encode(Feature.FEED_HISTORY, HISTORY, out -> {});
    }

    private static Bytes encode(int step, EntryFields fields) {
        return encode(Feature.CHANGE_FEED, step, fields);
    }

    private static Bytes encode(Feature needed, int step, EntryFields fields) {
        byte[][] args = {{}, fields.toBytes()};
        return SessionCommand.plainAround(
                LoggedCommand.encode(needed.level(), LoggedCommand.READERS, step, args, SessionCommand.ROOM_BYTES));
    }

    static RespValue apply(int step, byte[][] args, EntryInfo entry, ShardFeed shard) {
        DataInputStream in = new DataInputStream(new ByteArrayInputStream(args[1]));
        try {
            switch (step) {
                case FEED -> shard.configure(Readers.Feed.read(in));
                case BOOKMARK -> {
                    Readers next = shard.readers().with(Readers.bookmark(in));
                    if (next.bookmarks().size() > Readers.MAX_BOOKMARKS) {
                        return RespValue.error("ERR the cluster has " + Readers.MAX_BOOKMARKS
                                + " archives and mirrors; remove old ones with: raftkv ctl feed forget");
                    }
                    shard.set(next);
                }
                case FORGET -> shard.set(shard.readers().without(in.readUTF()));
                case HISTORY -> shard.keepHistory();
                case LIMIT -> shard.set(shard.readers().withLimit(in.readLong()));
                default -> throw new IOException("it has step " + step);
            }
        } catch (IOException e) {
            throw new IllegalStateException(
                    "command " + LoggedCommand.READERS + " in the log is damaged: " + e.getMessage(), e);
        }
        return RespValue.array(RespValue.integer(entry.index()), RespValue.integer(entry.clusterTimeMs()));
    }
}
