package io.raftkv.kvserver.engine;

import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * The totals of all databases.
 *
 * <p>Threads: the loop of the shard writes, any thread may read.
 */
final class Totals {
    /** Databases with higher numbers have no totals of their own here. */
    private static final int MAX_DATABASES = 32;

    private final AtomicLong keys = new AtomicLong();
    private final AtomicLong expiring = new AtomicLong();
    private final AtomicLong bytes = new AtomicLong();
    private final AtomicLongArray keysOf = new AtomicLongArray(MAX_DATABASES);
    private final AtomicLongArray expiringOf = new AtomicLongArray(MAX_DATABASES);
    private final AtomicLongArray bytesOf = new AtomicLongArray(MAX_DATABASES);

    /** Notes the totals of a database after a change. */
    void set(Database database) {
        if (database.number < MAX_DATABASES) {
            keysOf.setRelease(database.number, database.size);
            expiringOf.setRelease(database.number, database.expiring);
            bytesOf.setRelease(database.number, database.bytes);
        }
    }

    void add(long moreKeys, long moreExpiring, long moreBytes) {
        add(keys, moreKeys);
        add(expiring, moreExpiring);
        add(bytes, moreBytes);
    }

    private static void add(AtomicLong total, long more) {
        // There is one writer, so an atomic addition is not necessary.
        if (more != 0) {
            total.setRelease(total.getPlain() + more);
        }
    }

    long keys(int database) {
        return keysOf.getAcquire(database);
    }

    long expiring(int database) {
        return expiringOf.getAcquire(database);
    }

    long keys() {
        return keys.getAcquire();
    }

    long expiring() {
        return expiring.getAcquire();
    }

    long bytes() {
        return bytes.getAcquire();
    }

    long bytes(int database) {
        return bytesOf.getAcquire(database);
    }
}
