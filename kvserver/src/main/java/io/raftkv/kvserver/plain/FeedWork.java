package io.raftkv.kvserver.plain;

import io.raftkv.access.User;
import io.raftkv.config.DatabaseSet;
import io.raftkv.kvserver.apply.FeedEnd;
import io.raftkv.kvserver.apply.Readers;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Limits;
import io.raftkv.kvserver.command.PlainDatabases;
import io.raftkv.kvserver.command.feed.FeedFilter;
import io.raftkv.kvserver.command.feed.FeedPosition;
import io.raftkv.kvserver.command.feed.FeedQuery;
import io.raftkv.kvserver.command.feed.FeedSlice;
import io.raftkv.protocol.Bookmark;
import io.raftkv.protocol.FeedSettings;
import io.raftkv.protocol.FeedStatus;
import io.raftkv.protocol.KeySlot;
import io.raftkv.protocol.SlotOwners;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The {@link ShardWork} for the change feed and for bookmarks. Each may be repeated.
 *
 * <pre>
 * CHANGES feed number check passes count bytes dump databases shared+1 user [pattern]   returns the next changes
 * CONTINUE era feed number ...                              the same, for a position with an era
 * PROVE number check era                                    returns whether the eras of the shard contain a position
 * LOCATE number                                             returns where a new reader begins
 * AWAIT feed+1 last shards                                  returns the end of the feed when it differs, or after a second
 * READERS                                                   describes the feed and the bookmarks
 * CONFIGURE version [id databases bytes age prefix*]        sets the settings of the feed
 * ELASTIC even version id ...                               the same, with an even share
 * BOOKMARK name index time                                  stores a bookmark
 * UNMARK name                                               removes one
 * </pre>
 *
 * <p>Threads: immutable.
 */
public sealed interface FeedWork extends ShardWork {

    /** A query for more would not fit a reply that needs no reservation at the leader. */
    int MAX_BYTES = 1 << 20;

    /** Adds the arguments behind the number of the shard. */
    void writeTo(WorkWriter out);

    @Override
    default byte[][] toArgs(int shard) {
        WorkWriter out = new WorkWriter();
        writeTo(out.text("RKV.FORWARD").number(shard));
        return out.args.toArray(byte[][]::new);
    }

    @Override
    default boolean isWrite() {
        return this instanceof Configure || this instanceof Mark || this instanceof Unmark;
    }

    /**
     * The result of {@link Changes} and {@link Locate}.
     *
     * @param slice null if the shard has no feed, or another one
     */
    record Found(FeedEnd end, @Nullable FeedSlice slice) {

        public RespValue toReply() {
            return RespValue.array(end.toReply(), slice == null ? RespValue.nil() : slice.toReply());
        }

        public static Found of(RespValue reply) {
            List<RespValue> row = reply.asRow(2);
            return new Found(FeedEnd.of(row.get(0)), row.get(1).isNull() ? null : FeedSlice.of(row.get(1)));
        }
    }

    /** @param feed the id in the cursor of the reader */
    record Changes(long feed, FeedQuery query) implements FeedWork {
        @Override
        public void writeTo(WorkWriter out) {
            FeedFilter filter = query.filter();
            User user = filter.user();
            if (query.from().era() == 0) {
                out.text("CHANGES");
            } else {
                out.text("CONTINUE").number(query.from().era());
            }
            out.number(feed);
            out.number(query.from().number()).number(query.from().check()).flag(query.passes());
            out.number(query.count()).number(query.maxBytes()).flag(query.asDump());
            out.number(filter.databases().bits()).number(filter.shared() + 1L);
            out.args.add(utf8(user == null ? "" : user.line(List.of(FeedFilter.COMMAND), true)));
            if (filter.pattern() != null) {
                out.args.add(filter.pattern());
            }
        }

        private static Changes read(WorkReader in, long era) throws CommandException {
            long feed = in.number(Long.MAX_VALUE);
            FeedPosition from = new FeedPosition(in.number(Long.MAX_VALUE), (int) in.number(Integer.MAX_VALUE), era);
            boolean passes = in.flag();
            int count = (int) in.number(Integer.MAX_VALUE);
            long maxBytes = in.number(MAX_BYTES);
            boolean asDump = in.flag();
            DatabaseSet databases = databases(in);
            int shared = (int) in.number(PlainDatabases.COUNT) - 1;
            String user = text(in);
            FeedFilter filter = new FeedFilter(
                    databases, in.isAtEnd() ? null : in.next(), user.isEmpty() ? null : User.parse(user), shared);
            return new Changes(feed, new FeedQuery(from, passes, count, maxBytes, filter, asDump));
        }
    }

    /** See {@link FeedQuery#locate}. */
    record Locate(long number) implements FeedWork {
        @Override
        public void writeTo(WorkWriter out) {
            out.text("LOCATE").number(number);
        }
    }

    /** The result is a {@link io.raftkv.protocol.Containment}. */
    record Prove(FeedPosition position) implements FeedWork {
        @Override
        public void writeTo(WorkWriter out) {
            out.text("PROVE").number(position.number()).number(position.check()).number(position.era());
        }
    }

    /** The result is a {@link FeedEnd}. */
    record Await(FeedEnd known) implements FeedWork {
        @Override
        public void writeTo(WorkWriter out) {
            out.text("AWAIT").number(known.feed() + 1).number(known.last()).number(known.shards());
        }
    }

    /** The result is a {@link Description}. */
    record Describe() implements FeedWork {
        @Override
        public void writeTo(WorkWriter out) {
            out.text("READERS");
        }
    }

    /**
     * @param timeMs the present cluster time
     * @param heapShare the heap of the leader, divided by its replicas in memory; {@link Long#MAX_VALUE} without any
     * @param owners as the log of the shard has them; null from a server of release 0.4
     */
    record Description(
            FeedEnd end,
            Readers readers,
            FeedStatus.Shard records,
            long timeMs,
            long heapShare,
            @Nullable SlotOwners owners) {

        public RespValue toReply() {
            FeedSettings settings = readers.feed().settings();
            return RespValue.array(
                    end.toReply(),
                    RespValue.integer(readers.feed().version()),
                    settings == null ? RespValue.nil() : settings.toReply(),
                    RespValue.array(
                            readers.bookmarks().stream().map(Bookmark::toReply).toList()),
                    records.toReply(),
                    RespValue.integer(timeMs),
                    RespValue.integer(heapShare),
                    owners == null ? RespValue.nil() : owners.toReply());
        }

        public static Description of(RespValue reply) {
            List<RespValue> row = reply.asRow(7);
            Readers.Feed feed =
                    new Readers.Feed(row.get(1).asLong(), row.get(2).isNull() ? null : FeedSettings.of(row.get(2)));
            FeedStatus.Shard records = FeedStatus.Shard.of(row.get(4));
            return new Description(
                    FeedEnd.of(row.get(0)),
                    new Readers(feed, row.get(3).asList(Bookmark::of), records.maxBytes()),
                    records,
                    row.get(5).asLong(),
                    row.get(6).asLong(),
                    row.size() < 8 || row.get(7).isNull() ? null : SlotOwners.of(row.get(7)));
        }
    }

    record Configure(Readers.Feed feed) implements FeedWork {
        @Override
        public void writeTo(WorkWriter out) {
            FeedSettings settings = feed.settings();
            if (settings != null && settings.isElastic()) {
                out.text("ELASTIC").number(settings.evenBytes());
            } else {
                out.text("CONFIGURE");
            }
            out.number(feed.version());
            if (settings != null) {
                out.number(settings.id()).number(settings.databases().bits());
                out.number(settings.maxBytes()).number(settings.maxAgeMs());
                out.args.addAll(settings.prefixes());
            }
        }

        private static Configure read(WorkReader in, long evenBytes) throws CommandException {
            long version = in.number(Long.MAX_VALUE / 2);
            if (in.isAtEnd()) {
                return new Configure(new Readers.Feed(version, null));
            }
            long id = in.number(version);
            DatabaseSet databases = databases(in);
            long maxBytes = in.number(Long.MAX_VALUE);
            long maxAgeMs = in.number(Long.MAX_VALUE);
            List<byte[]> prefixes = new ArrayList<>();
            while (!in.isAtEnd()) {
                prefixes.add(in.next());
            }
            return new Configure(new Readers.Feed(
                    version, new FeedSettings(id, databases, prefixes, maxBytes, maxAgeMs, evenBytes)));
        }
    }

    record Mark(Bookmark bookmark) implements FeedWork {
        @Override
        public void writeTo(WorkWriter out) {
            out.text("BOOKMARK").args.add(utf8(bookmark.name()));
            out.number(bookmark.index()).number(bookmark.timeMs());
        }
    }

    /** @param bookmark only its name counts */
    record Unmark(Bookmark bookmark) implements FeedWork {
        @Override
        public void writeTo(WorkWriter out) {
            out.text("UNMARK").args.add(utf8(bookmark.name()));
        }
    }

    /** Reads this or a general {@link ShardWork}, from the arguments of RKV.FORWARD. Any client may have sent them. */
    static ShardWork parse(byte[][] args, Limits limits) throws CommandException {
        WorkReader in = new WorkReader(args, limits);
        FeedWork work;
        try {
            work = switch (CommandSpec.lowerCase(in.next())) {
                case "changes" -> Changes.read(in, 0);
                case "continue" -> Changes.read(in, in.number(Long.MAX_VALUE));
                case "prove" ->
                    new Prove(new FeedPosition(
                            in.number(Long.MAX_VALUE), (int) in.number(Integer.MAX_VALUE), in.number(Long.MAX_VALUE)));
                case "locate" -> new Locate(in.number(Long.MAX_VALUE));
                case "await" ->
                    new Await(new FeedEnd(
                            in.number(Long.MAX_VALUE) - 1, in.number(Long.MAX_VALUE), (int) in.number(KeySlot.SLOTS)));
                case "readers" -> new Describe();
                case "configure" -> Configure.read(in, 0);
                case "elastic" -> Configure.read(in, in.number(Long.MAX_VALUE));
                case "bookmark" ->
                    new Mark(new Bookmark(text(in), in.number(Long.MAX_VALUE), in.number(Long.MAX_VALUE)));
                case "unmark" -> new Unmark(new Bookmark(text(in), 0, 0));
                default -> null;
            };
        } catch (IllegalArgumentException e) {
            throw WorkReader.malformed();
        }
        if (work == null) {
            return ShardWork.parse(args, limits);
        }
        in.end();
        return work;
    }

    private static DatabaseSet databases(WorkReader in) throws CommandException {
        return new DatabaseSet((int) in.number(DatabaseSet.ALL.bits()));
    }

    private static String text(WorkReader in) throws CommandException {
        return new String(in.next(), StandardCharsets.UTF_8);
    }

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
