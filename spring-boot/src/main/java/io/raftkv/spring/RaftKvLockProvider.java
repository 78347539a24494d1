package io.raftkv.spring;

import io.raftkv.callback.CoordinatorException;
import io.raftkv.callback.ServiceClient;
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
 *   <li>{@code lockAtLeastFor} is a period by the clock of the coordinator. It outlives the holder.
 *   <li>{@code lockAtMostFor} ends the lock of a job that hangs. The lock of a dead process ends with its session instead.
 *   <li>If the lock may be lost with the session, the thread that took it is interrupted, before another instance can get the lock.
 *   <li>What an extension adds to {@code lockAtLeastFor} lengthens the period when the job unlocks.
 *   <li>If the client is closed during a job, the job keeps its lock and is not interrupted.
 * </ul>
 *
 * <p>The cluster needs feature level 5. Below level 6, a call with a shorter {@code lockAtLeastFor} shortens the period, and an extension
 * ends with the session.
 *
 * <p>Threads: any.
 */
public final class RaftKvLockProvider implements ExtensibleLockProvider {
    private final ServiceClient service;

    /** Creates a provider. The caller closes the client. */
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
            return service.jobs()
                    .tryBegin(config.getName(), config.getLockAtLeastFor())
                    .map(job -> JobLock.hold(job, config));
        } catch (CoordinatorException e) {
            throw new LockException("cannot take the lock " + config.getName() + ": " + e.getMessage(), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new LockException("interrupted while taking the lock " + config.getName(), e);
        }
    }
}
