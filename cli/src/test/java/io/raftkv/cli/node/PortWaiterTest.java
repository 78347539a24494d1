package io.raftkv.cli.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftkv.config.CoordinatorConfig;
import io.raftkv.config.HostPort;
import io.raftkv.testkit.FreePorts;
import io.raftkv.testkit.HeldPort;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

@EnabledOnOs(OS.LINUX)
@Timeout(60)
class PortWaiterTest {
    private final int port = FreePorts.next();
    private final List<Socket> connections = new ArrayList<>();
    private final List<String> messages = new ArrayList<>();
    private int attempts;

    @AfterEach
    void closeConnections() {
        try {
            for (Socket connection : connections) {
                connection.close();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private ServerSocket listen() throws IOException {
        attempts++;
        return new ServerSocket(port, 1, InetAddress.getLoopbackAddress());
    }

    private void waitBegins(String message) {
        messages.add(message);
        closeConnections();
    }

    /** The connections end when the wait begins. */
    private void start(PortWaiter.Starter<ServerSocket> starter) throws Exception {
        PortWaiter.start(List.of(new HostPort("127.0.0.1", port)), this::waitBegins, starter)
                .close();
    }

    @Test
    void startsWhenTheConnectionHasEnded() throws Exception {
        connections.add(HeldPort.open(port));
        start(this::listen);
        assertThat(attempts).isEqualTo(1);
        assertThat(messages).singleElement().asString().startsWith("an outgoing connection holds port " + port);
    }

    @Test
    void startsAgainIfAConnectionTakesThePortDuringTheStart() throws Exception {
        start(() -> {
            if (attempts == 0) {
                connections.add(HeldPort.open(port));
            }
            return listen();
        });
        assertThat(attempts).isEqualTo(2);
        assertThat(messages).hasSize(1);
    }

    @Test
    @Tag("full")
    void aLocalClusterWaitsForThePeerPortOfItsCoordinator() throws Exception {
        int peerPort = CoordinatorConfig.jgroupsPortOf(port);
        connections.add(HeldPort.open(peerPort));

        LocalCluster.start(new LocalCluster.Plan(1, 1, 1, port, 0, 0, 0, "memory", null, false), this::waitBegins)
                .close();

        assertThat(messages).first().asString().startsWith("an outgoing connection holds port " + peerPort);
    }

    @Test
    void failsAtOnceIfAnotherProcessListens() throws Exception {
        try (ServerSocket other = listen()) {
            connections.add(new Socket(other.getInetAddress(), port));
            connections.add(other.accept());
            assertThatThrownBy(() -> start(this::listen)).isInstanceOf(BindException.class);
        }
        assertThat(messages).isEmpty();
    }

    @Test
    void doesNotWaitForTheConnectionsOfAnEarlierServer() throws Exception {
        try (ServerSocket earlier = listen()) {
            connections.add(new Socket(earlier.getInetAddress(), port));
            connections.add(earlier.accept());
        }
        start(this::listen);
        assertThat(messages).isEmpty();
    }
}
