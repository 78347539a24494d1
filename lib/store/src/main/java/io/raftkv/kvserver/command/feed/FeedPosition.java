package io.raftkv.kvserver.command.feed;

/**
 * The place behind a record in the feed of one shard.
 *
 * <p>Threads: immutable.
 *
 * @param number of the record; the first one has 1
 * @param check the lower 31 bits of its time. After a manual recovery of the log, another record can have the same number
 * @param era see {@link FeedHistory}; 0 if the shard has kept none
 */
public record FeedPosition(long number, int check, long era) {

    /** Before the first record. */
    public static final FeedPosition START = new FeedPosition(0, 0, 0);

    static FeedPosition of(long number, long timeMs, long era) {
        return number == 0 ? START : new FeedPosition(number, (int) timeMs & Integer.MAX_VALUE, era);
    }

    public boolean isAtSameRecord(FeedPosition other) {
        return number == other.number && check == other.check;
    }
}
