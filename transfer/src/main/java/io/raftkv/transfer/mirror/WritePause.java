package io.raftkv.transfer.mirror;

import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.config.HostPort;
import io.raftkv.transfer.ClusterServers;
import io.raftkv.transfer.ServerLink;
import io.raftkv.transfer.TransferListener;
import io.raftkv.transfer.Uploader;
import io.raftkv.transfer.text.FailureText;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Lets the writes at all servers wait, by CLIENT PAUSE, in a cluster that has no {@link LoggedStop} yet. The pause is short and is renewed.
 *
 * <p>Threads: one calls. Each server has a thread, so a server that hangs does not delay the others.
 */
final class WritePause implements Standstill {
    /** The longest pause that servers accept. */
    private static final Duration LONGEST = Duration.ofDays(1);

    private static final Duration LEASE = Duration.ofSeconds(10);
    private static final Duration RENEWAL = Duration.ofSeconds(1);

    private final TransferListener listener;
    private final ClusterServers cluster;
    private final Map<HostPort, ScheduledExecutorService> threads = new LinkedHashMap<>();
    private final List<Future<?>> renewals = new ArrayList<>();
    private final Set<HostPort> silent = ConcurrentHashMap.newKeySet();
    private boolean remains;

    WritePause(TransferListener listener, ClusterServers cluster) throws IOException {
        this.listener = listener;
        this.cluster = cluster;
        for (HostPort server : servers()) {
            threads.put(
                    server, Executors.newSingleThreadScheduledExecutor(new DefaultThreadFactory("raftkv-pause", true)));
        }
    }

    /** Also returns servers without a group, such as spare nodes. They forward the writes of their clients, which no other server pauses. */
    private Set<HostPort> servers() throws IOException {
        Set<HostPort> servers = new LinkedHashSet<>(cluster.members());
        try (Uploader coordinator = new Uploader(cluster.coordinator())) {
            coordinator.call(0, "SERVER.LIST").asMap().keySet().forEach(server -> servers.add(HostPort.parse(server)));
        } catch (InterruptedIOException e) {
            throw e;
        } catch (IOException e) {
            listener.message("warning: spare servers are not paused, and may accept writes: " + FailureText.of(e));
        }
        return servers;
    }

    /** Returns when each server that runs has paused. */
    @Override
    public void begin() throws IOException {
        threads.forEach((server, thread) -> renewals.add(thread.scheduleWithFixedDelay(
                () -> send(server, pause(LEASE)), RENEWAL.toMillis(), RENEWAL.toMillis(), TimeUnit.MILLISECONDS)));
        sendToAll(pause(LEASE));
    }

    @Override
    public void prolong() throws IOException {
        endRenewals(); // One that outlived the connections of the program would warn of a healthy server.
        sendToAll(pause(LONGEST));
    }

    @Override
    public void setRemains(boolean value) {
        remains = value;
    }

    @Override
    public String future() {
        return "its writes stay paused for " + LONGEST.toHours() + " hours, or until a server restarts";
    }

    /** A renewal that has begun ends before the next command to its server. */
    private void endRenewals() {
        renewals.forEach(renewal -> renewal.cancel(false));
    }

    private static String[] pause(Duration time) {
        return new String[] {"CLIENT", "PAUSE", Long.toString(time.toMillis()), "WRITE"};
    }

    /** Waits also after an interrupt, so that no pause can follow the end of the pauses. */
    private void sendToAll(String... command) throws IOException {
        List<CompletableFuture<Optional<IOException>>> results = new ArrayList<>();
        threads.forEach(
                (server, thread) -> results.add(CompletableFuture.supplyAsync(() -> send(server, command), thread)));
        for (CompletableFuture<Optional<IOException>> result : results) {
            Optional<IOException> refusal = result.join();
            if (refusal.isPresent()) {
                throw refusal.get();
            }
        }
    }

    /** Returns the error that the server has replied. */
    private Optional<IOException> send(HostPort server, String... command) {
        try (ServerLink link = cluster.connect(server)) {
            link.call(command);
            silent.remove(server);
        } catch (ServerLink.ErrorReply e) {
            return Optional.of(e);
        } catch (IOException e) {
            if (silent.add(server)) {
                listener.message("warning: " + server + " does not reply, so it may accept writes when it is back: "
                        + FailureText.of(e));
            }
        }
        return Optional.empty();
    }

    @Override
    public void close() throws IOException {
        endRenewals();
        try {
            if (!remains) {
                sendToAll("CLIENT", "UNPAUSE");
            }
        } finally {
            threads.values().forEach(ScheduledExecutorService::shutdown);
        }
    }
}
