package io.raftkv.callback;

import java.util.concurrent.locks.ReadWriteLock;

/**
 * A lock that many readers or one writer hold, from {@link ServiceClient#readWriteLock}. Callers get it in the order of their arrival, so
 * readers cannot starve a writer.
 *
 * <p>Threads: any.
 *
 * @param readLock a thread that holds only this one cannot take the other
 * @param writeLock a thread that holds this one may also take the other. Other readers then wait until it has released both
 */
public record FencedReadWriteLock(ReentrantFencedLock readLock, ReentrantFencedLock writeLock)
        implements ReadWriteLock {}
