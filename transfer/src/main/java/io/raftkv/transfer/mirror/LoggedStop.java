package io.raftkv.transfer.mirror;

import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.config.HostPort;
import io.raftkv.protocol.StopText;
import io.raftkv.protocol.WriteStop;
import io.raftkv.transfer.ClusterServers;
import io.raftkv.transfer.ServerLink;
import io.raftkv.transfer.TransferListener;
import io.raftkv.transfer.text.FailureText;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Stops the writes by an entry in the log of each shard (docs/adr/0049). The stop has a lease until {@link #prolong}.
 *
 * <p>Threads: one calls. Another one sends all commands, so no renewal can follow the end of the stop, and no interrupt can prevent that end.
 */
final class LoggedStop implements Standstill {
    private static final Duration LEASE = Duration.ofSeconds(10);
    private static final Duration RENEWAL = Duration.ofSeconds(1);

    private final TransferListener listener;
    private final ClusterServers cluster;
    private final String owner;
    private final ScheduledExecutorService thread =
            Executors.newSingleThreadScheduledExecutor(new DefaultThreadFactory("raftkv-stop", true));

    private volatile boolean renews;
    private boolean remains;
    /** The last server that has replied. A search could meet a silent one, and outlast the lease. Only {@link #thread} uses it. */
    private @Nullable HostPort server;

    LoggedStop(TransferListener listener, ClusterServers cluster, String owner) {
        this.listener = listener;
        this.cluster = cluster;
        this.owner = owner;
    }

    @Override
    public void begin() throws IOException {
        await(pause());
        renews = true;
        renewLater();
    }

    private String[] pause() {
        return new String[] {"RKV.WRITES", "STOP", owner, Long.toString(LEASE.toMillis())};
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The task reports its failures.
    private void renewLater() {
        thread.scheduleWithFixedDelay(this::renew, RENEWAL.toMillis(), RENEWAL.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** If the lease ends, the switch finds the writes in the feed. */
    private void renew() {
        try {
            if (renews) {
                send(pause());
            }
        } catch (IOException e) {
            listener.message("warning: could not renew the pause: " + FailureText.of(e));
        }
    }

    /** Returns when each shard has committed a stop without a lease. */
    @Override
    public void prolong() throws IOException {
        renews = false;
        await("RKV.WRITES", "STOP", owner);
    }

    @Override
    public void setRemains(boolean value) {
        remains = value;
    }

    @Override
    public String future() {
        return "it refuses all writes, until you run: raftkv ctl writes resume";
    }

    @Override
    public void close() throws IOException {
        renews = false;
        try {
            if (!remains) {
                await("RKV.WRITES", "RESUME", owner).forEach(other -> listener.message("but " + StopText.of(other)));
            }
        } catch (IOException e) {
            listener.message("the writes may still be stopped; see: raftkv ctl writes");
            throw e;
        } finally {
            thread.shutdown();
        }
    }

    private List<WriteStop> send(String... command) throws IOException {
        HostPort known = server;
        if (known != null) {
            try (ServerLink link = cluster.connect(known)) {
                return link.call(command).asList(WriteStop::of);
            } catch (IOException e) {
                server = null; // The next attempt reports a lasting failure.
            }
        }
        return cluster.ask(link -> {
            List<WriteStop> stops = link.call(command).asList(WriteStop::of);
            server = link.server();
            return stops;
        });
    }

    private List<WriteStop> await(String... command) throws IOException {
        CompletableFuture<List<WriteStop>> result = new CompletableFuture<>();
        thread.execute(() -> {
            try {
                result.complete(send(command));
            } catch (IOException | RuntimeException e) {
                result.completeExceptionally(e);
            }
        });
        try {
            return result.join();
        } catch (CompletionException e) {
            throw new IOException(FailureText.of(e), e.getCause());
        }
    }
}
