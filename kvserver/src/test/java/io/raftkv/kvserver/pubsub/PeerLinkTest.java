package io.raftkv.kvserver.pubsub;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.config.HostPort;
import io.raftkv.kvserver.cluster.PeerConnector;
import io.raftkv.ledger.Account;
import io.raftkv.ledger.Ledger;
import io.raftkv.net.SocketIo;
import io.raftkv.resp.RespLimits;
import io.raftkv.resp.RespServer;
import io.raftkv.resp.RespValue;
import io.raftkv.testkit.FreePorts;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class PeerLinkTest {
    private static final byte[] MEGABYTE = new byte[1 << 20];

    private final EventLoopGroup loops = SocketIo.newLoops(1, new DefaultThreadFactory("test-loop", true));

    @AfterEach
    void stop() {
        loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
    }

    private PeerLink link(int port) {
        return new PeerLink(
                new HostPort("127.0.0.1", port),
                loops.next(),
                PeerConnector.PLAIN,
                new Ledger(64 << 20).open("messages", Account.Kind.PASSING, 0));
    }

    @Test
    void aSilentServerCostsALimitedAmountOfMemory() throws Exception {
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            PeerLink link = link(silent.getLocalPort());
            for (int i = 0; i < 40; i++) {
                link.send(MEGABYTE);
            }
            assertThat(link.dropped())
                    .as("the account takes half of the pool of 57 MiB")
                    .isEqualTo(11);
        }
    }

    /** Otherwise each PUBLISH would take a second until the connection is closed. */
    @Test
    void onlyTheFirstSendersWaitForASilentServer() throws Exception {
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            PeerLink link = link(silent.getLocalPort());
            CompletableFuture<RespValue> first = link.send(new byte[1]);
            await().until(() -> {
                CompletableFuture<RespValue> next = link.send(new byte[1]);
                loops.submit(() -> {}).sync();
                return next.isCompletedExceptionally();
            });
            assertThat(first).as("the connection is still open").isNotDone();
        }
    }

    @Test
    void keepsTheOrderAndReconnects() throws Exception {
        List<Integer> received = new CopyOnWriteArrayList<>();
        int port = FreePorts.next();
        RespServer.Builder builder = RespServer.builder()
                .port(port)
                .limits(RespLimits.DEFAULT)
                .handler((connection, args, reply) -> {
                    received.add((int) args[0][0]);
                    reply.ok();
                });
        RespServer server = builder.start();
        PeerLink link = link(port);
        for (byte i = 0; i < 100; i++) {
            link.send(new byte[] {i});
        }
        await().until(() -> received.size() == 100);
        assertThat(received).isSorted();
        server.close();
        received.clear();
        try (RespServer again = builder.start()) {
            await().until(() -> {
                link.send(new byte[] {1});
                return !received.isEmpty();
            });
            assertThat(again.connectionCount()).isEqualTo(1);
        }
    }
}
