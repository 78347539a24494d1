package io.raftkv.transfer.share;

import io.raftkv.callback.ClientConfig;
import io.raftkv.callback.CoordinatorClient;
import io.raftkv.callback.FencedLock;
import io.raftkv.callback.Holder;
import io.raftkv.callback.ServiceClient;
import io.raftkv.transfer.TransferListener;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;

/**
 * The lock of the coordinator that admits one run at a time. Otherwise one run could remove the copies that another one has compared.
 *
 * <p>Threads: any.
 */
public final class SharingLock implements AutoCloseable {
    /** The service of the coordinator that has the lock. */
    public static final String SERVICE = "raftkv-ctl";

    public static final String NAME = "database-share";

    /** Outlasts an election of the coordinator. A run that follows a killed one waits so long. */
    private static final int SESSION_MS = 10_000;

    private final ServiceClient client;
    private final FencedLock lock;

    private SharingLock(ServiceClient client, FencedLock lock) {
        this.client = client;
        this.lock = lock;
    }

    /** Waits for the lock. Throws if another run still has it at the end. */
    public static SharingLock take(ClientConfig config, Duration longest, TransferListener listener)
            throws IOException, InterruptedException {
        ServiceClient client = ServiceClient.connect(
                config.withService(SERVICE).withSessionTimeoutMs(Math.max(SESSION_MS, config.sessionTimeoutMs())));
        Optional<FencedLock> lock = Optional.empty();
        try {
            String label = "process " + ProcessHandle.current().pid();
            lock = client.tryLock(NAME, label, Duration.ZERO);
            if (lock.isEmpty()) {
                listener.message("waiting for another run of this command; a killed one counts for "
                        + SESSION_MS / 1_000 + " s more");
                lock = client.tryLock(NAME, label, longest);
            }
            if (lock.isEmpty()) {
                throw new IOException("another run of this command is at work ("
                        + holder(client.coordinator()).orElse("it has just ended")
                        + "), so nothing was changed; wait for its end, or stop it");
            }
            return new SharingLock(client, lock.get());
        } finally {
            if (lock.isEmpty()) {
                client.close();
            }
        }
    }

    /** Returns the description of the run that has the lock. */
    public static Optional<String> holder(CoordinatorClient coordinator) {
        return coordinator.locks(SERVICE).stream()
                .filter(holder -> holder.name().equals(NAME))
                .map(Holder::label)
                .findFirst();
    }

    /** Returns a number that is higher for each later run. */
    long token() {
        return lock.token();
    }

    /** Throws if another run may have had the lock since {@link #take}. */
    void require() throws IOException {
        if (!lock.isHeld() || lock.lost().isDone()) {
            throw new IOException("this run has lost its lock, because the coordinator has not replied in time");
        }
    }

    @Override
    public void close() {
        lock.close();
        client.close();
    }
}
