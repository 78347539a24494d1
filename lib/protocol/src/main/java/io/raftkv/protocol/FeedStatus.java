package io.raftkv.protocol;

import io.raftkv.config.Internal;
import io.raftkv.resp.Fields;
import io.raftkv.resp.RespValue;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The reply to RKV.FEED.
 *
 * <p>Threads: immutable.
 *
 * @param settings the newest ones; null if the feed is off
 * @param isComplete false if the last change of the settings has not reached all shards
 * @param bookmarks for each name, the oldest one among all shards
 * @param timeMs the present cluster time
 */
@Internal
public record FeedStatus(
        @Nullable FeedSettings settings,
        boolean isComplete,
        List<Shard> shards,
        List<Bookmark> bookmarks,
        long timeMs) {

    /**
     * The records that one shard keeps.
     *
     * @param sinceMs the shard has all its changes after this cluster time; 0 without a feed
     * @param maxBytes its present limit; 0 without a feed, and from release 0.4
     */
    public record Shard(int shard, long records, long bytes, long sinceMs, long maxBytes) {

        /** As in release 0.4, without the limit. */
        public Shard(int shard, long records, long bytes, long sinceMs) {
            this(shard, records, bytes, sinceMs, 0);
        }

        public RespValue toReply() {
            return new Fields()
                    .add("shard", shard)
                    .add("records", records)
                    .add("bytes", bytes)
                    .add("since", sinceMs)
                    .add("maxbytes", maxBytes)
                    .toReply();
        }

        public static Shard of(RespValue reply) {
            Fields fields = Fields.of(reply);
            return new Shard(
                    (int) fields.number("shard"),
                    fields.number("records"),
                    fields.number("bytes"),
                    fields.number("since"),
                    fields.number("maxbytes"));
        }
    }

    public FeedStatus {
        shards = List.copyOf(shards);
        bookmarks = List.copyOf(bookmarks);
    }

    public RespValue toReply() {
        return new Fields()
                .add("settings", settings == null ? RespValue.nil() : settings.toReply())
                .add("complete", isComplete ? 1 : 0)
                .add("shards", shards, Shard::toReply)
                .add("bookmarks", bookmarks, Bookmark::toReply)
                .add("time", timeMs)
                .toReply();
    }

    public static FeedStatus of(RespValue reply) {
        Fields fields = Fields.of(reply);
        return new FeedStatus(
                fields.get("settings").isNull() ? null : FeedSettings.of(fields.get("settings")),
                fields.number("complete") == 1,
                fields.list("shards", Shard::of),
                fields.list("bookmarks", Bookmark::of),
                fields.number("time"));
    }
}
