package io.raftkv.net;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetSocketAddress;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A member and a stranger connect to a port that is full. */
class UndecidedConnectionsTest {
    private final UndecidedConnections<String> connections = new UndecidedConnections<>();

    private static InetSocketAddress from(String host, int port) {
        return new InetSocketAddress(host, port);
    }

    @Test
    void theHostWithTheMostConnectionsMakesRoom() {
        connections.add(from("10.0.0.1", 1), "member");
        for (int i = 1; i <= 3; i++) {
            connections.add(from("10.0.0.2", i), "stranger " + i);
        }
        assertThat(connections.removeOne()).isEqualTo("stranger 1");
        connections.add(from("10.0.0.2", 4), "stranger 4");
        connections.remove(from("10.0.0.2", 2), "stranger 2");
        assertThat(connections.removeOne()).isEqualTo("stranger 3");
        assertThat(connections.all()).isEqualTo(List.of("member", "stranger 4"));
    }

    @Test
    void aConnectionIsRemovedOnce() {
        connections.add(null, "broken");
        connections.remove(null, "broken");
        connections.remove(null, "broken");
        assertThat(connections.size()).isZero();
        connections.add(from("10.0.0.1", 1), "member");
        assertThat(connections.removeOne()).isEqualTo("member");
        connections.remove(from("10.0.0.1", 1), "member");
        assertThat(connections.size()).isZero();
    }
}
