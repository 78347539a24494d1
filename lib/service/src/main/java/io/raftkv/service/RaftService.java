package io.raftkv.service;

import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.config.HostPort;
import io.raftkv.net.SocketIo;
import io.raftkv.net.tls.PeerKey;
import io.raftkv.net.tls.ServerTls;
import io.raftkv.raft.RaftMetrics;
import io.raftkv.raft.RaftOptions;
import io.raftkv.raft.server.RaftServer;
import io.raftkv.raft.server.ServerFolder;
import io.raftkv.raft.transport.netty.NettyLoop;
import io.raftkv.raft.transport.netty.NettyTransport;
import io.raftkv.resp.RespServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One member of a replicated service.
 *
 * <pre>{@code
 * try (RaftService member = RaftService.builder(new Tickets(), Tickets.CODECS)
 *         .listen(args[0])
 *         .dataFolder(Path.of(args[1]))
 *         .start()) {
 *     member.awaitEnd();
 * }
 * }</pre>
 *
 * <p>A member starts in the same way each time, and never founds a service by itself. With an empty folder it waits until a
 * {@link ServiceAdmin} founds a service with it, or adds it to one. One port serves the clients and the other members.
 *
 * <p>Threads: any. All threads of a member are daemons.
 */
public final class RaftService implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RaftService.class);
    private static final int CLOSE_SECONDS = 10;

    /** In the order of closing. */
    private final Deque<AutoCloseable> parts = new ArrayDeque<>();

    private final Set<Thread> ownThreads = ConcurrentHashMap.newKeySet();
    private final CompletableFuture<@Nullable Void> ended = new CompletableFuture<>();
    private final CompletableFuture<@Nullable Void> closed = new CompletableFuture<>();
    private final AtomicBoolean isClosing = new AtomicBoolean();
    private int port;

    private RaftService() {}

    /** @param machine a new one, with the state of an empty service */
    public static <C, Q, R> Builder<C, Q, R> builder(ServiceMachine<C, Q, R> machine, Codecs<C, Q, R> codecs) {
        return new Builder<>(machine, codecs);
    }

    /** Returns the port on which this member listens. */
    public int port() {
        return port;
    }

    /**
     * Blocks until this member is removed from its service, or closed.
     *
     * @throws IOException if it has stopped: its disk has failed, or the state machine has thrown an exception or cannot read the log.
     *     Close the member then
     */
    public void awaitEnd() throws IOException, InterruptedException {
        try {
            ended.get();
        } catch (ExecutionException e) {
            throw new IOException(
                    Objects.requireNonNull(e.getCause()).getMessage(),
                    e.getCause().getCause());
        }
    }

    /**
     * Transfers the leadership, closes the port and unlocks the folder. Idempotent. Inside a state machine or a codec it returns at
     * once, and the member closes afterwards.
     */
    @Override
    public void close() throws IOException {
        if (isClosing.compareAndSet(false, true)) {
            threads("close").newThread(this::closeParts).start();
        }
        if (!ownThreads.contains(Thread.currentThread())) {
            try {
                closed.join();
            } catch (CompletionException e) {
                throw new IOException("the member was not closed cleanly: " + e.getCause(), e.getCause());
            }
        }
    }

    private void closeParts() {
        Throwable first = null;
        for (AutoCloseable part : parts) {
            try {
                part.close();
            } catch (Throwable e) {
                LOG.warn("could not close a part of the member: {}", e.toString());
                first = first == null ? e : first;
            }
        }
        if (first == null) {
            closed.complete(null);
        } else {
            closed.completeExceptionally(first);
        }
        ended.complete(null);
    }

    private DefaultThreadFactory threads(String duty) {
        return new DefaultThreadFactory("raftkv-service-" + duty, true) {
            @Override
            public Thread newThread(Runnable task) {
                Thread thread = super.newThread(task);
                ownThreads.add(thread);
                return thread;
            }
        };
    }

    private <T extends AutoCloseable> T own(T part) {
        parts.push(part);
        return part;
    }

    private static AutoCloseable ending(ExecutorService thread) {
        return () -> {
            thread.shutdown();
            if (!thread.awaitTermination(CLOSE_SECONDS, TimeUnit.SECONDS)) {
                throw new IOException("a thread did not end within " + CLOSE_SECONDS + " s");
            }
        };
    }

    private <C, Q, R> void start(Builder<C, Q, R> settings, HostPort address, Path path) throws IOException {
        PeerKey key = settings.peerKey == null ? null : PeerKey.open(settings.peerKey);
        ExecutorService machineThread = Executors.newSingleThreadExecutor(threads("machine"));
        ExecutorService files = Executors.newSingleThreadExecutor(threads("files"));
        ExecutorService transfers = Executors.newSingleThreadExecutor(threads("snapshots"));
        ServiceState<C, Q, R> state =
                new ServiceState<>(settings.machine, new TreeMap<>(settings.codecs), machineThread);

        ServerFolder folder = own(ServerFolder.open(path, "Raft service"));
        EventLoopGroup loops = SocketIo.newLoops(1, threads("loop"));
        own(() -> loops.shutdownGracefully(0, CLOSE_SECONDS, TimeUnit.SECONDS).await(CLOSE_SECONDS, TimeUnit.SECONDS));
        own(ending(machineThread));
        own(ending(transfers));

        LocalMember self = new LocalMember(folder, path, state, files, ended);
        NettyTransport transport = new NettyTransport(
                        state.name(), self.id(), loops, self::raftAddressOf, settings.options.electionMaxMs)
                .sendOnlyTo(self::maySendTo)
                .secure(key);
        RaftServer server = own(RaftServer.builder()
                .clusterId(state.name())
                .dataFolder(folder)
                .transport(transport, NettyLoop.all(loops))
                .options(settings.options)
                .metrics(settings.metrics)
                .onFailure(failure -> self.fail(failure.toString(), failure))
                .start());
        own(ending(files));

        MemberHandler handler = new MemberHandler(self, state, loops.next(), key, transfers);
        CompletableFuture<@Nullable Void> started = new CompletableFuture<>();
        files.execute(() -> {
            try {
                self.start(server, handler::changed);
                started.complete(null);
            } catch (Throwable e) {
                started.completeExceptionally(e);
            }
        });
        try {
            started.join();
        } catch (CompletionException e) {
            throw new IOException("cannot open " + path + ": " + Links.reason(e), e.getCause());
        }

        port = own(RespServer.builder()
                        .host(address.host())
                        .port(address.port())
                        .bossAndWorkers(loops)
                        .handler(handler)
                        .otherProtocol(NettyTransport.FIRST_BYTE, transport::accept)
                        .tls(key == null ? null : ServerTls.open(key, null), key != null)
                        .start())
                .port();
        own(() -> server.drain(settings.options.electionMaxMs));
        LOG.info(
                "member {} of {} listens at {}{}",
                Long.toHexString(self.id()),
                state.name(),
                address.withPort(port),
                self.group() == null ? ", and waits until it founds the service or is added" : "");
    }

    /** The settings of a member. {@link #listen} and {@link #dataFolder} are required. Threads: one at a time. */
    public static final class Builder<C, Q, R> {
        private final ServiceMachine<C, Q, R> machine;
        private final String service;
        private final Map<Integer, Codecs<C, Q, R>> codecs = new TreeMap<>();
        private @Nullable HostPort listen;
        private @Nullable Path dataFolder;
        private @Nullable Path peerKey;
        private RaftOptions options = new RaftOptions();
        private RaftMetrics metrics = RaftMetrics.NONE;

        private Builder(ServiceMachine<C, Q, R> machine, Codecs<C, Q, R> newest) {
            this.machine = Objects.requireNonNull(machine, "machine");
            this.service = newest.service();
            codecs.put(newest.version(), newest);
        }

        /** Sets where this member listens, as {@code host:port}. Port 0 is chosen by the system. */
        public Builder<C, Q, R> listen(String address) {
            listen = HostPort.parse(address);
            return this;
        }

        /** Sets the folder for all files of this member. It is created if it is missing. */
        public Builder<C, Q, R> dataFolder(Path folder) {
            dataFolder = folder;
            return this;
        }

        /** Adds the codecs of another version, for its clients and its commands in the logs. */
        public Builder<C, Q, R> alsoAccept(Codecs<C, Q, R> other) {
            if (!other.service().equals(service) || codecs.putIfAbsent(other.version(), other) != null) {
                throw new IllegalArgumentException("version " + other.version() + " of " + other.service()
                        + " is no further version of " + service + ", which has " + codecs.keySet());
            }
            return this;
        }

        /**
         * Uses TLS, and refuses members and clients without this file. {@code raftkv certs} makes it. Default: plain text, and every
         * program that reaches the port has all rights.
         */
        public Builder<C, Q, R> peerKey(Path file) {
            peerKey = file;
            return this;
        }

        /** Sets the times and limits of Raft. */
        public Builder<C, Q, R> options(RaftOptions value) {
            options = value.with(copy -> {});
            return this;
        }

        /** Sets the receiver of the metrics of Raft. */
        public Builder<C, Q, R> metrics(RaftMetrics value) {
            metrics = value;
            return this;
        }

        /**
         * Loads the state in the folder, and listens.
         *
         * @throws IOException if the port is taken, or the folder is in use, belongs to another service or cannot be read. Nothing
         *     stays open then
         */
        public RaftService start() throws IOException {
            if (listen == null || dataFolder == null) {
                throw new IllegalArgumentException("set listen and dataFolder; they have no defaults");
            }
            RaftService member = new RaftService();
            try {
                member.start(this, listen, dataFolder);
            } catch (Throwable e) {
                try {
                    member.close();
                } catch (IOException alsoFailed) {
                    e.addSuppressed(alsoFailed);
                }
                throw e;
            }
            return member;
        }
    }
}
