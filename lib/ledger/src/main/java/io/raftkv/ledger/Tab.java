package io.raftkv.ledger;

/**
 * The part of an account that one holder has, such as a connection or a shard. The holder states its size, and need not count each change.
 *
 * <p>Threads: one at a time.
 */
public final class Tab {
    /** See {@link #follow}. */
    private static final int GRAIN_BYTES = 4 << 10;

    private final Account account;
    private long bytes;

    Tab(Account account) {
        this.account = account;
    }

    public long bytes() {
        return bytes;
    }

    public void set(long now) {
        if (now != bytes) {
            account.add(now - bytes);
            bytes = now;
        }
    }

    /** Like {@link #set}, but ignores a small difference. For a path that runs for each command, because threads share the account. */
    public void follow(long now) {
        if (Math.abs(now - bytes) >= GRAIN_BYTES) {
            set(now);
        }
    }
}
