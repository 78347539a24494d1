package io.raftkv.kvserver.feed;

import io.raftkv.config.DatabaseSet;
import io.raftkv.config.units.Sizes;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Decimal;
import io.raftkv.kvserver.command.Errors;
import io.raftkv.protocol.Change;
import io.raftkv.protocol.Feature;
import io.raftkv.protocol.FeedSettings;
import io.raftkv.resp.CommandSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The arguments of {@code RKV.FEED ON [DB list] [PREFIX prefix]... [MAXBYTES bytes | DEFAULT] [MAXAGE ms] [RESTART]}. What they do not
 * name stays as it is in a running feed.
 */
record FeedOptions(
        @Nullable DatabaseSet databases,
        List<byte[]> prefixes,
        @Nullable Long maxBytes,
        boolean resetsSize,
        @Nullable Long maxAgeMs,
        boolean restarts) {

    private static final long MIB = 1 << 20;
    private static final long DEFAULT_BYTES = 64 * MIB;
    private static final long DEFAULT_AGE_MS = TimeUnit.DAYS.toMillis(7);

    /** The part of the heap that the feeds of a server take by default, and at most. */
    static final int DEFAULT_PART = 8;

    private static final int LARGEST_PART = 2;

    /** Returns the size of each feed if all feeds of a server together take a part of its heap. */
    private static long bytesAt(int part, long heapShare) {
        long bytes = Math.min(FeedSettings.MAX_BYTES, heapShare / part);
        long unit = bytes >= MIB ? MIB : FeedSettings.MIN_BYTES;
        return Math.max(1, bytes / unit) * unit;
    }

    private static FeedSettings defaults(long id, long heapShare, int level) {
        long evenBytes = Math.min(DEFAULT_BYTES, bytesAt(DEFAULT_PART, heapShare));
        return evenBytes < DEFAULT_BYTES && Feature.FEED_BUDGET.isIn(level)
                ? new FeedSettings(id, DatabaseSet.ALL, List.of(), DEFAULT_BYTES, DEFAULT_AGE_MS, evenBytes)
                : new FeedSettings(id, DatabaseSet.ALL, List.of(), evenBytes, DEFAULT_AGE_MS);
    }

    static FeedOptions parse(byte[][] args) throws CommandException {
        DatabaseSet databases = null;
        List<byte[]> prefixes = new ArrayList<>();
        Long maxBytes = null;
        boolean resetsSize = false;
        Long maxAgeMs = null;
        boolean restarts = false;
        for (int at = 2; at < args.length; ) {
            String option = CommandSpec.lowerCase(args[at++]);
            if (option.equals("restart")) {
                restarts = true;
                continue;
            } else if (at == args.length) {
                throw new CommandException(Errors.SYNTAX);
            }
            byte[] value = args[at++];
            switch (option) {
                case "db" -> databases = ChangesRequest.databases(value);
                case "prefix" -> prefixes.add(value);
                case "maxbytes" -> {
                    resetsSize = CommandSpec.lowerCase(value).equals("default");
                    maxBytes = resetsSize ? null : Long.valueOf(Decimal.parse(value));
                }
                case "maxage" -> maxAgeMs = Decimal.parse(value);
                default -> throw new CommandException(Errors.SYNTAX);
            }
        }
        return new FeedOptions(databases, prefixes, maxBytes, resetsSize, maxAgeMs, restarts);
    }

    /**
     * Returns the next settings. They keep the id of a running feed, and so its cursors, unless the options restart it.
     *
     * @param newId above all earlier ones
     * @param heapShare see {@link FeedSurvey#heapShare}
     * @param shared the number of the shared database, or -1
     */
    FeedSettings applyTo(@Nullable FeedSettings running, long newId, long heapShare, int shared, int level)
            throws CommandException {
        if (maxBytes != null && maxBytes <= FeedSettings.MAX_BYTES && maxBytes > bytesAt(LARGEST_PART, heapShare)) {
            throw new CommandException("ERR the feeds of a server would take more than half of its heap; allowed are "
                    + Sizes.text(bytesAt(LARGEST_PART, heapShare)) + " for each shard, or raise -Xmx");
        }
        try {
            FeedSettings defaults = defaults(newId, heapShare, level);
            FeedSettings before = running != null ? running : defaults;
            FeedSettings sized = resetsSize ? defaults : before;
            DatabaseSet selected = Objects.requireNonNullElse(databases, before.databases());
            FeedSettings next = new FeedSettings(
                    restarts ? newId : before.id(),
                    shared >= 0 && selected.contains(shared) ? selected.with(Change.CLUSTER) : selected,
                    prefixes.isEmpty() ? before.prefixes() : prefixes,
                    Objects.requireNonNullElse(maxBytes, sized.maxBytes()),
                    Objects.requireNonNullElse(maxAgeMs, before.maxAgeMs()),
                    maxBytes == null ? sized.evenBytes() : 0);
            if (running != null && !restarts && !next.selectsAs(running)) {
                throw new CommandException("ERR the running feed has other keys. A new selection needs RESTART"
                        + " (ctl: --restart), after which all readers get COMPACTED");
            }
            return next;
        } catch (IllegalArgumentException e) {
            throw new CommandException("ERR " + e.getMessage());
        }
    }
}
