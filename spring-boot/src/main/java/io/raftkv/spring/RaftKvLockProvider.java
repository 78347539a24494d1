package io.raftkv.spring;

import io.raftkv.callback.CoordinatorException;
import io.raftkv.callback.FencedLock;
import io.raftkv.callback.ServiceClient;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.support.LockException;

/**
 * Gives ShedLock the locks of a service.
 *
 * <pre>{@code
 * LockingTaskExecutor executor = new DefaultLockingTaskExecutor(new RaftKvLockProvider(service));
 * }</pre>
 *
 * <ul>
 *   <li>{@code lockAtLeastFor} is a {@linkplain ServiceClient#beginPeriod period} by the clock of the coordinator. It outlives the holder. A
 *       call whose {@code lockAtLeastFor} is zero ignores periods.
 *   <li>{@code lockAtMostFor} ends the lock of a job that hangs. The lock of a dead process ends with its session instead.
 *   <li>If the lock may be lost with the session, the thread that took it is interrupted, before another instance can get the lock.
 *   <li>An extension does not change the period. What it adds to {@code lockAtLeastFor} lasts only as long as the session.
 * </ul>
 *
 * <p>The cluster needs feature level 5.
 *
 * <p>Threads: any.
 */
public final class RaftKvLockProvider implements ExtensibleLockProvider {
    private final ServiceClient service;

    /** Creates a provider. The caller closes the client when all jobs have ended. */
    public RaftKvLockProvider(ServiceClient service) {
        this.service = Objects.requireNonNull(service, "service");
    }

    /**
     * Takes a lock if it is free.
     *
     * @throws LockException if the coordinator does not reply or refuses the request, or after an interrupt. The job must not run then
     */
    @Override
    public Optional<SimpleLock> lock(LockConfiguration config) {
        try {
            return service.tryLock(config.getName(), Duration.ZERO)
                    .filter(lock -> beginsPeriod(lock, config))
                    .map(lock -> JobLock.hold(lock, config));
        } catch (CoordinatorException e) {
            throw new LockException("cannot take the lock " + config.getName() + ": " + e.getMessage(), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new LockException("interrupted while taking the lock " + config.getName(), e);
        }
    }

    /** Releases the lock unless the job may run. The lock comes first, so that no period passes unused because an earlier run lasts. */
    private boolean beginsPeriod(FencedLock lock, LockConfiguration config) {
        boolean mayRun = false;
        try {
            Duration length = config.getLockAtLeastFor();
            mayRun = length.toMillis() <= 0 || service.beginPeriod(config.getName(), length);
            return mayRun;
        } finally {
            if (!mayRun) {
                lock.close();
            }
        }
    }
}
