package io.raftkv.protocol;

import io.raftkv.config.Internal;
import io.raftkv.resp.RespValue;
import java.util.List;

/**
 * How far an archiver or a mirror has come. The log of a shard stores it, so the servers know the lag also while that program is down.
 *
 * <p>Threads: immutable.
 *
 * @param index the last entry of the shard's log that an archive has; 0 for a mirror
 * @param timeMs the cluster time up to which the archive or the mirror is complete
 */
@Internal
public record Bookmark(String name, long index, long timeMs) {

    /** Begins the name of an archive. */
    public static final String ARCHIVE = "archive:";
    /** Begins the name of a mirror. */
    public static final String MIRROR = "mirror:";

    public static final int MAX_NAME_CHARS = 1_100;

    /** @throws IllegalArgumentException if the name or a number is not allowed */
    public Bookmark {
        boolean hasKind = name.startsWith(ARCHIVE) || name.startsWith(MIRROR);
        if (!hasKind || name.length() > MAX_NAME_CHARS || name.chars().anyMatch(Character::isISOControl)) {
            throw new IllegalArgumentException("the name of a bookmark begins with " + ARCHIVE + " or " + MIRROR
                    + ", and has at most " + MAX_NAME_CHARS + " printable characters");
        } else if (index < 0 || timeMs < 0) {
            throw new IllegalArgumentException("the index and the time of a bookmark must not be negative");
        }
    }

    public boolean isArchive() {
        return name.startsWith(ARCHIVE);
    }

    public RespValue toReply() {
        return RespValue.array(RespValue.bulk(name), RespValue.integer(index), RespValue.integer(timeMs));
    }

    public static Bookmark of(RespValue reply) {
        List<RespValue> row = reply.asRow(3);
        return new Bookmark(row.get(0).asText(), row.get(1).asLong(), row.get(2).asLong());
    }
}
