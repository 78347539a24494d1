package io.raftkv.system.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.callback.ClientConfig;
import io.raftkv.callback.RaftCallBack;
import io.raftkv.callback.RaftClient;
import io.raftkv.callback.RaftClientImp;
import io.raftkv.client.ClientAccess;
import io.raftkv.config.CoordinatorConfig;
import io.raftkv.config.HostPort;
import io.raftkv.config.Secret;
import io.raftkv.config.ServerConfig;
import io.raftkv.coordinator.Coordinator;
import io.raftkv.kvserver.KvServer;
import io.raftkv.net.SocketIo;
import io.raftkv.net.tls.CertificateBuilder;
import io.raftkv.net.tls.IssuedCertificate;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import io.raftkv.system.harness.TestCluster;
import io.raftkv.testkit.Patience;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The users of a cluster of three coordinator nodes and two servers with a peer key. */
@Timeout(180)
@Tag("full")
class UsersClusterTest {
    private static final int PATIENT_MS = 25_000;

    private final EventLoopGroup loops = SocketIo.newLoops(1, new DefaultThreadFactory("users-test", true));
    private final List<Coordinator> coordinators = new ArrayList<>();
    private final List<HostPort> nodes = new ArrayList<>();
    private final List<KvServer> servers = new ArrayList<>();

    @TempDir
    Path folder;

    private Path peerKey;

    @BeforeEach
    void start() throws Exception {
        IssuedCertificate made = CertificateBuilder.named("members").selfSigned();
        peerKey = Files.writeString(folder.resolve("peer.pem"), made.pem());
        for (int i = 0; i < 3; i++) {
            nodes.add(TestCluster.freeAddress());
        }
        for (HostPort node : nodes) {
            coordinators.add(Coordinator.start(CoordinatorConfig.builder()
                    .set("ip", node)
                    .set("member", nodes)
                    .set("clusterName", "users-" + nodes.get(0).port())
                    .set("shards", 1)
                    .set("peerKey", peerKey)
                    .set("data", folder.resolve("node-" + node.port()))
                    .build()));
        }
        servers.add(KvServer.start(config(TestCluster.freeAddress(), PATIENT_MS)));
        servers.add(KvServer.start(config(TestCluster.freeAddress(), PATIENT_MS)));
        try (RespClient client = connect(nodes.get(0))) {
            String group = servers.get(0).address() + "," + servers.get(1).address();
            await().until(() -> !ask(client, "JOIN", "1", group).isError());
        }
        for (KvServer server : servers) {
            try (RespClient client = connect(server.address())) {
                await("the first users")
                        .until(() -> !ask(client, "ACL", "WHOAMI").isError());
            }
        }
    }

    /** @param requestTimeoutMs how long the server waits for the coordinator to confirm a change of the users */
    private ServerConfig config(HostPort address, int requestTimeoutMs) {
        return ServerConfig.builder()
                .set("ip", address)
                .set("coordinator", nodes)
                .set("peerKey", peerKey)
                .set("requestTimeoutMs", requestTimeoutMs)
                .set("data", folder.resolve("server-" + address.port()))
                .build();
    }

    @AfterEach
    void stop() {
        servers.forEach(KvServer::close);
        coordinators.forEach(Coordinator::close);
        loops.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }

    private RespClient connect(HostPort address) throws Exception {
        return Patience.get(RespClient.connect(loops, address.host(), address.port(), RespClient.Options.DEFAULT));
    }

    private RespClient connect(HostPort address, String user) throws Exception {
        RespClient client = connect(address);
        await().until(() -> ask(client, "AUTH", user, "secret").equals(RespValue.ok()));
        return client;
    }

    private static RespValue ask(RespClient client, String... command) throws Exception {
        return Patience.get(client.send(command));
    }

    private void setUser(String... rules) throws Exception {
        String[] command = new String[rules.length + 2];
        command[0] = "ACL";
        command[1] = "SETUSER";
        System.arraycopy(rules, 0, command, 2, rules.length);
        try (RespClient admin = connect(servers.get(0).address())) {
            assertThat(ask(admin, command)).isEqualTo(RespValue.ok());
        }
    }

    @Test
    void usersBelongToTheWholeClusterAndNeedNoCoordinator() throws Exception {
        changesAtTheSameTimeLoseNoRule();
        theRightToMoveShardsIsSeparateFromTheRightToReadKeys();
        aDeletedUserLosesItsConnections();
        aMemberOfAServiceNeedsOnlyTheRightToServices();
        whoeverHasThePeerKeyCannotBeLockedOut();
        setUser("app", "on", ">secret", "~*", "+@read");
        try (RespClient atOther = connect(servers.get(1).address(), "app")) {
            assertThat(ask(atOther, "ACL", "WHOAMI").errorMessage()).startsWith("NOPERM");
        }

        coordinators.remove(0).close();
        coordinators.remove(0).close();
        HostPort restarted = servers.get(1).address();
        servers.remove(1).close();
        servers.add(KvServer.start(config(restarted, 500)));
        try (RespClient admin = connect(restarted)) {
            assertThat(ask(admin, "ACL", "SETUSER", "late", "on").errorMessage())
                    .contains("the coordinator has not confirmed the change of the users");
        }
        for (HostPort address : List.of(servers.get(0).address(), restarted, nodes.get(2))) {
            connect(address, "app").close();
        }
    }

    private void changesAtTheSameTimeLoseNoRule() throws Exception {
        List<CompletableFuture<RespValue>> replies = new ArrayList<>();
        List<RespClient> clients = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            RespClient client = connect(servers.get(i % 2).address());
            clients.add(client);
            replies.add(client.send("ACL", "SETUSER", "shared", "~key" + i));
        }
        for (CompletableFuture<RespValue> reply : replies) {
            assertThat(Patience.get(reply)).isEqualTo(RespValue.ok());
        }
        for (RespClient client : clients) {
            await().untilAsserted(() ->
                    assertThat(ask(client, "ACL", "LIST").toString()).contains("~key0", "~key1", "~key2", "~key3"));
        }
        clients.forEach(RespClient::close);
    }

    private void theRightToMoveShardsIsSeparateFromTheRightToReadKeys() throws Exception {
        setUser("reader", "on", ">secret", "~*", "+@read");
        setUser("operator", "on", ">secret", "~*", "+@cluster");
        try (RespClient reader = connect(nodes.get(1), "reader");
                RespClient operator = connect(nodes.get(2), "operator")) {
            assertThat(ask(reader, "SHARD.MOVE", "0", "1").errorMessage()).startsWith("NOPERM");
            assertThat(ask(operator, "SHARD.MOVE", "0", "1").toString()).doesNotContain("NOPERM");
        }
        try (RespClient reader = connect(servers.get(0).address(), "reader");
                RespClient operator = connect(servers.get(0).address(), "operator")) {
            assertThat(ask(reader, "GET", "a").toString()).doesNotContain("NOPERM");
            assertThat(ask(operator, "GET", "a").errorMessage()).startsWith("NOPERM");
        }
    }

    private void aMemberOfAServiceNeedsOnlyTheRightToServices() throws Exception {
        setUser("worker", "on", ">secret", "+@service");
        ClientConfig config =
                ClientConfig.of(nodes).withAccess(ClientAccess.NONE.withLogin("worker", Secret.of("secret")));
        try (RaftClient worker = new RaftClient(new Worker())) {
            worker.connect(config);
            worker.join(0, "worker:1");
            worker.setSlot(0, "text");
            assertThat(worker.getCurrentSlot()).containsExactly("text");
            assertThat(worker.getCurrentAlive()).containsExactly("worker:1");
        }
    }

    private void whoeverHasThePeerKeyCannotBeLockedOut() throws Exception {
        HostPort address = servers.get(0).address();
        setUser("default", "off");
        try (RespClient stranger = connect(address);
                RespClient member = Patience.get(RespClient.connect(
                        loops,
                        address.host(),
                        address.port(),
                        ClientAccess.NONE.withPeerKey(peerKey).applyTo(RespClient.Options.DEFAULT)))) {
            assertThat(ask(stranger, "GET", "a").errorMessage()).startsWith("NOAUTH");
            assertThat(ask(member, "ACL", "SETUSER", "default", "on")).isEqualTo(RespValue.ok());
        }
    }

    /** Also if the servers receive the deletion together with a new user of the same name. */
    private void aDeletedUserLosesItsConnections() throws Exception {
        List<RespClient> connections = new ArrayList<>();
        for (HostPort address : List.of(servers.get(0).address(), servers.get(1).address(), nodes.get(0))) {
            connections.add(connect(address, "reader"));
        }
        try (RespClient admin = connect(servers.get(1).address())) {
            assertThat(ask(admin, "ACL", "DELUSER", "reader", "nobody")).isEqualTo(RespValue.integer(1));
            assertThat(ask(admin, "ACL", "SETUSER", "reader", "on", ">secret", "+@all"))
                    .isEqualTo(RespValue.ok());
        }
        await().until(() -> connections.stream().noneMatch(RespClient::isOpen));
    }

    private static final class Worker implements RaftCallBack {
        @Override
        public void onBecomeLeader(RaftClientImp client) {}

        @Override
        public void onSelectLeaderFailed(RaftClientImp client) {}

        @Override
        public void onLeaderFailed(int epoch) {}

        @Override
        public void onMemberJoin(int idx, String address) {}

        @Override
        public void onMemberLeave(String address) {}
    }
}
