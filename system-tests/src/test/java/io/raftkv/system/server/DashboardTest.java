package io.raftkv.system.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.callback.ClientConfig;
import io.raftkv.callback.CoordinatorClient;
import io.raftkv.callback.ServiceClient;
import io.raftkv.config.HostPort;
import io.raftkv.protocol.KeySlot;
import io.raftkv.system.harness.RoutingClient;
import io.raftkv.system.harness.TestCluster;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Uses the dashboard of a cluster with two groups of one server. */
class DashboardTest {
    private static final Duration LONGEST = Duration.ofSeconds(30);
    /** Returns the texts that reach under the side panel. */
    private static final String HIDDEN_BY_PANEL = """
            [...document.querySelectorAll('header *, h1, th')]
                .filter(e => e.getBoundingClientRect().right > document.querySelector('aside').offsetLeft)
                .map(e => e.innerText)""";

    @TempDir
    Path folder;

    private final HostPort admin = TestCluster.freeAddress();
    private TestCluster cluster;
    private HostPort one;
    private HostPort two;
    private CoordinatorClient client;

    @BeforeEach
    void start() throws Exception {
        cluster = new TestCluster(folder, 2)
                .startCoordinator(2, Map.of("admin", admin, "dashboardKeys", true))
                .set("engine", "memory")
                .startAll()
                .joinInGroupsOf(1);
        one = cluster.address(0);
        two = cluster.address(1);
        client = cluster.control();
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    private HttpResponse<String> send(String page, HttpRequest.Builder request) throws Exception {
        return HttpClient.newHttpClient()
                .send(request.uri(URI.create("http://" + admin + page)).build(), BodyHandlers.ofString());
    }

    @Test
    @Tag("full")
    void anOperatorMovesAndSplitsAShardInTheBrowser() throws Exception {
        try (Browser browser = new Browser(folder.resolve("browser"), "http://" + admin + "/#cluster/0")) {
            browser.awaitText("2 shards: all serving");
            browser.awaitText("Shard 0 serves.");
            assertThat(browser.evaluate("innerWidth")).isEqualTo("1280");
            assertThat(browser.evaluate(HIDDEN_BY_PANEL)).isEmpty();
            int gid = client.query().gids().get(0);
            browser.click("Move to group " + (3 - gid));
            browser.awaitText("Shard 0 moves from group " + gid + " to group " + (3 - gid) + ".");
            assertThat(client.query().gids().get(0)).isEqualTo(gid); // Nothing happens before the operator agrees.
            browser.click("Go ahead");
            browser.awaitText("The change has begun.");
            assertThat(client.query().gids().get(0)).isEqualTo(3 - gid);
            browser.click("Close");
            // The event of the closing comes later, and would end the next dialog.
            await().until(() ->
                    browser.evaluate("document.querySelector('dialog')").equals("null"));
            browser.awaitText("2 shards: all serving");
            browser.click("Split");
            browser.awaitText("hash slots to a new shard in group " + (3 - gid));
            browser.click("Go ahead");
            browser.awaitText("3 shards: all serving");
            browser.click("Load");
            browser.awaitText("writes per second");
            browser.awaitText("Heap by account");
            browser.awaitText("\tfree\tbase");
        }
    }

    @Test
    @Tag("full")
    void anOperatorLooksAtAServiceInTheBrowser() throws Exception {
        ClientConfig config = client.config().withService("billing").withSessionTimeoutMs(60_000);
        try (ServiceClient service = ServiceClient.connect(config);
                Browser browser = new Browser(folder.resolve("browser"), "http://" + admin + "/#services/billing")) {
            browser.awaitText("2 services");
            service.register("10.0.0.7:9000");
            service.elect("jobs", "<b>first</b>");
            service.slots().set(3, "<i>text</i>");
            browser.awaitText("jobs: <b>first</b>");
            browser.awaitText("10.0.0.7:9000");
            browser.awaitText("<i>text</i>");
        }
    }

    @Test
    @Tag("full")
    void anOperatorChangesAndFindsKeysInTheBrowser() throws Exception {
        try (Browser browser = new Browser(folder.resolve("browser"), "http://" + admin + "/#keys")) {
            browser.awaitText("Execute");
            browser.type("command", "SET greeting 'hello world'");
            browser.click("Execute");
            browser.awaitText("OK");
            browser.type("command", "HSET user:1 name ada");
            browser.click("Execute");
            browser.awaitText("1");
            browser.click("Find");
            browser.click("greeting");
            browser.awaitText("hello world");
            browser.type("command", "BLPOP list 0");
            browser.click("Execute");
            browser.awaitText("Only commands on keys work here.");
            browser.evaluate("location.hash = 'load/" + KeySlot.of("user:1") / 64 + "'");
            browser.awaitText("hash, 1 field");

            browser.evaluate("location.hash = 'keys'");
            browser.awaitText("separate keys");
            browser.evaluate(
                    "Object.assign(document.querySelector('select'), {value: 3}).dispatchEvent(new Event('change'))");
            browser.click("Find");
            browser.awaitText("There are no such keys in database 3.");
            browser.type("command", "RPUSH user:1 first second");
            browser.click("Execute");
            await().until(() -> {
                browser.click("Find");
                return browser.evaluate("document.querySelector('.key') !== null")
                        .contains("true");
            });
            browser.click("user:1");
            browser.awaitText("second");
            browser.evaluate("location.hash = 'load/" + KeySlot.of("user:1") / 64 + "'");
            browser.awaitText("plain port, database 3; list, 2 elements");
        }
    }

    @Test
    void changesNeedMoreThanAVisitToAPage() throws Exception {
        String move =
                "/dashboard/move?shard=0&group=" + (3 - client.query().gids().get(0));
        HttpRequest.BodyPublisher nothing = HttpRequest.BodyPublishers.noBody();
        await().until(() -> send(move, HttpRequest.newBuilder()).statusCode() == 200);
        assertThat(send(move, HttpRequest.newBuilder().POST(nothing)).statusCode())
                .isEqualTo(403);
        assertThat(client.query().version()).isEqualTo(1);
        assertThat(send(
                                move,
                                HttpRequest.newBuilder()
                                        .header("x-raftkv", "change")
                                        .POST(nothing))
                        .statusCode())
                .isEqualTo(200);
        assertThat(client.query().version()).isEqualTo(2);
        assertThat(send("/dashboard/move?shard=9&group=1", HttpRequest.newBuilder())
                        .body())
                .isEqualTo("There is no such shard.");
    }

    @Test
    void slowCommandsAreThoseOfClients() throws Exception {
        String page = "/dashboard/slots?row=0";
        try (RoutingClient plain = new RoutingClient()) {
            HostPort leader = HostPort.parse(client.slots("kv").get(0));
            plain.ask(leader, "CONFIG", "SET", "slowlog-log-slower-than", "0");
            plain.ask(leader, "RKV.METRICS");
            plain.ask(leader, "RKV.TRAFFIC");
            plain.ask(leader, "ECHO", "slow");
        }
        await().until(() -> send(page, HttpRequest.newBuilder()).statusCode() == 200);
        assertThat(send(page, HttpRequest.newBuilder()).body())
                .contains("ECHO slow")
                .doesNotContain("RKV.", "SLOWLOG", "INFO");
    }
}
