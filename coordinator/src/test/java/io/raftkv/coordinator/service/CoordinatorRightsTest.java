package io.raftkv.coordinator.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.access.ProcessSecurity;
import io.raftkv.access.User;
import io.raftkv.access.Users;
import io.raftkv.coordinator.state.CoordinatorState;
import io.raftkv.coordinator.state.Node;
import io.raftkv.ledger.Ledger;
import io.raftkv.net.SocketIo;
import io.raftkv.net.tls.CertificateBuilder;
import io.raftkv.net.tls.PeerKey;
import io.raftkv.protocol.CoordinatorCommands;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.protocol.UserLines;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.Completion;
import io.raftkv.raft.sim.world.ManualLoop;
import io.raftkv.resp.CommandGate;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespServer;
import io.raftkv.resp.RespValue;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Each command of the coordinator needs a right. The requests come from the table of the commands. */
class CoordinatorRightsTest {
    private static final EventLoopGroup LOOPS = SocketIo.newLoops(1, new DefaultThreadFactory("rights-test", true));
    private static final Users USERS = new Users();
    private static long version;
    private static RespServer server;
    private static PeerKey peerKey;

    @BeforeAll
    static void start(@TempDir Path folder) throws Exception {
        String made = CertificateBuilder.named("members").selfSigned().pem();
        peerKey = PeerKey.open(Files.writeString(folder.resolve("peers.pem"), made));
        server = serve(USERS);
    }

    private static RespServer serve(Users users) throws Exception {
        return serve(
                users,
                new ClientService(new ManualLoop(), 1, 1, new FakePeers(), (node, frame) -> {}, new Ledger(1 << 30)));
    }

    private static RespServer serve(Users users, ClientService service) throws Exception {
        ProcessSecurity security = new ProcessSecurity(peerKey, null, users, true);
        return RespServer.builder()
                .host("127.0.0.1")
                .port(0)
                .handler(new ClientCommands(service, () -> null, 2_000, security, CommandGate.OPEN))
                .start();
    }

    @AfterAll
    static void stop() {
        server.close();
        LOOPS.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }

    /** Sets the rules of user ada. The default user has no rights. */
    private static void allow(String... rules) {
        User ada = User.named("ada").with(List.of("on", "nopass", "~*", "&*")).with(List.of(rules));
        USERS.replaceAll(new UserLines(++version, Map.of("ada", ada.line(), "default", "default off -@all")));
    }

    private static List<RespValue> ask(boolean authenticates, List<String[]> requests) throws Exception {
        RespClient client = RespClient.connect(LOOPS, "127.0.0.1", server.port(), RespClient.Options.DEFAULT)
                .get(30, TimeUnit.SECONDS);
        try {
            if (authenticates) {
                assertThat(client.send("AUTH", "ada", "").get(30, TimeUnit.SECONDS))
                        .isEqualTo(RespValue.ok());
            }
            List<RespValue> replies = new ArrayList<>();
            for (String[] request : requests) {
                replies.add(client.send(request).get(30, TimeUnit.SECONDS));
            }
            return replies;
        } finally {
            client.close();
        }
    }

    /** Returns each command with as many arguments as it needs, also as a request with a number. */
    private static List<String[]> requests(CommandSpec row) {
        String[] plain = Collections.nCopies(Math.abs(row.arity()), "1").toArray(String[]::new);
        plain[0] = row.name();
        String[] numbered = Stream.concat(Stream.of("REQ", "1", "1", "1"), Arrays.stream(plain))
                .toArray(String[]::new);
        return List.of(plain, numbered);
    }

    private static List<CommandSpec> rows() {
        return CoordinatorCommands.all().stream()
                .filter(row -> !row.name().equals("req"))
                .toList();
    }

    @Test
    void strangersGetNothing() throws Exception {
        allow();
        for (CommandSpec row : rows()) {
            assertThat(ask(false, requests(row)))
                    .as(row.name())
                    .allSatisfy(reply -> assertThat(reply.errorMessage())
                            .containsAnyOf("NOAUTH", "Protocol error: unauthenticated"));
        }
    }

    @Test
    void aUserNeedsTheRightToEachCommand() throws Exception {
        for (CommandSpec row : rows()) {
            allow("+@all", "-" + row.name());
            assertThat(ask(true, requests(row)))
                    .as(row.name())
                    .allSatisfy(reply -> assertThat(reply.errorMessage()).startsWith("NOPERM"));
        }
    }

    @Test
    void theRightToUseServicesExcludesThatOfTheServers() throws Exception {
        allow("+@service");
        assertThat(ask(true, List.of(new String[] {"SETSLOT", "kv", "0", "127.0.0.1:1", "FORCE"}, new String[] {
                    "REQ", "1", "1", "1", "SESSION.OPEN", "kv", "0"
                })))
                .allSatisfy(reply -> assertThat(reply.errorMessage()).startsWith("NOPERM service kv belongs"));
    }

    /** Otherwise everybody could change a cluster at its newest node. */
    @Test
    void aNewNodeLetsNobodyInUntilItHasTheUsers() throws Exception {
        Users unknown = Users.unknown("");
        try (RespServer fresh = serve(unknown);
                RespClient client = RespClient.connect(
                                LOOPS, "127.0.0.1", fresh.port(), RespClient.Options.DEFAULT.withProtocol(3))
                        .get(30, TimeUnit.SECONDS)) {
            for (String[] request : List.of(new String[] {"ACL", "LIST"}, new String[] {"AUTH", "x"})) {
                assertThat(client.send(request).get(30, TimeUnit.SECONDS).errorMessage())
                        .startsWith("LOADING");
            }
            unknown.replaceAll(new UserLines(0, Map.of()));
            assertThat(client.send("ACL", "WHOAMI").get(30, TimeUnit.SECONDS)).isEqualTo(RespValue.bulk("default"));
        }
    }

    @Test
    void aNodeThatIsNoMemberGetsNoUsersAndNamesTheMembers() throws Exception {
        ClientService service =
                new ClientService(new ManualLoop(), 1, 1, new FakePeers(), (node, frame) -> {}, new Ledger(1 << 30));
        service.reject("ask the others");
        try (RespServer spare = serve(Users.unknown(""), service);
                RespClient client = RespClient.connect(LOOPS, "127.0.0.1", spare.port(), RespClient.Options.DEFAULT)
                        .get(30, TimeUnit.SECONDS)) {
            for (String request : List.of("ACL LIST", "AUTH x", "HELLO 3 AUTH ada x", "QUERY")) {
                assertThat(client.send(request.split(" "))
                                .get(30, TimeUnit.SECONDS)
                                .errorMessage())
                        .isEqualTo("NOLEADER ask the others");
            }
        }
    }

    @Test
    void eventsEndWithTheRightToThem() throws Exception {
        Users users = new Users();
        ClientService service =
                new ClientService(new ManualLoop(), 1, 1, new FakePeers(), (node, frame) -> {}, new Ledger(1 << 30));
        List<RespValue> events = new CopyOnWriteArrayList<>();
        RespClient.Options options = RespClient.Options.DEFAULT.withProtocol(3).withOnPush(events::add);
        try (RespServer own = serve(users, service);
                RespClient client = RespClient.connect(LOOPS, "127.0.0.1", own.port(), options)
                        .get(30, TimeUnit.SECONDS)) {
            client.send("COORD.WATCH").get(30, TimeUnit.SECONDS);
            setRulesOfAll(users, client, "+@all -info", "INFO");
            service.updateNodes(List.of("with the right"));
            setRulesOfAll(users, client, "-@all +info", "PING");
            service.updateNodes(List.of("without it"));
            setRulesOfAll(users, client, "+@all -info", "INFO");
        }
        assertThat(events).singleElement().asString().contains("with the right");
    }

    @ParameterizedTest
    @CsvSource({"-info,1", "-session.open,0"})
    void aSessionGetsNoEventsIfItsRightEndsWhileItOpens(String rule, int expected) throws Exception {
        Users users = new Users();
        ManualLoop loop = new ManualLoop();
        ClientService service =
                new ClientService(loop, 1, 1, new FakePeers(), (node, frame) -> {}, new Ledger(1 << 30));
        CoordinatorState state = new CoordinatorState(
                4, 0, List.of(new Node(1, ":1", 0, FeatureLevel.NEWEST)), CoordinatorState.Observer.NONE);
        FakeGroup group = new FakeGroup(loop, state) {
            @Override
            public void propose(Bytes command, Completion completion) {
                users.replaceAll(new UserLines(1, Map.of("default", "default on nopass ~app +@all " + rule)));
                super.propose(command, completion);
            }
        };
        service.events.open(state);
        service.requests.open(group, state);
        List<RespValue> events = new CopyOnWriteArrayList<>();
        RespClient.Options options = RespClient.Options.DEFAULT.withProtocol(3).withOnPush(events::add);
        try (RespServer own = serve(users, service);
                RespClient client = RespClient.connect(LOOPS, "127.0.0.1", own.port(), options)
                        .get(30, TimeUnit.SECONDS)) {
            for (String request : List.of("SESSION.OPEN app 0", "PING", "SETSLOT app 0 a:1 FORCE")) {
                assertThat(client.send(request.split(" ")).get(30, TimeUnit.SECONDS))
                        .matches(reply -> !reply.isError());
            }
            service.events.eventsAdded("app");
            setRulesOfAll(users, client, "-@all", "PING");
        }
        assertThat(events).hasSize(expected);
    }

    /**
     * Sets the rules of the default user, and waits until the client's connection has them. The client then has received all events that
     * were sent before.
     */
    private static void setRulesOfAll(Users users, RespClient client, String rules, String forbidden) {
        users.replaceAll(new UserLines(users.version() + 1, Map.of("default", "default on nopass " + rules)));
        await().until(() -> client.send(forbidden).get(30, TimeUnit.SECONDS).isError());
    }

    @Test
    void onlyMembersSendInternalCommands() throws Exception {
        allow("+@all");
        for (CommandSpec row : rows()) {
            if (row.flags().contains(CoordinatorCommands.INTERNAL)) {
                assertThat(ask(true, requests(row)))
                        .as(row.name())
                        .allSatisfy(reply -> assertThat(reply.errorMessage()).startsWith("NOPERM"));
            }
        }
    }
}
