package io.raftkv.kvserver.service;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The rules {@code db=}, {@code alldbs} and {@code resetdbs}, which come from Valkey. */
class DatabaseRightsTest {

    private static final String REFUSED = "NOPERM No permissions to access database";

    private FakeServer server;
    private RawClient admin;
    private RawClient client;

    @BeforeEach
    void start() throws Exception {
        server = new FakeServer(1);
        admin = new RawClient("admin", server.plainPort(), 2);
        client = new RawClient("client", server.plainPort(), 2);
        setUser("on nopass ~* +@all db=2,1");
        assertThat(call("AUTH u x")).isEqualTo("OK");
    }

    @AfterEach
    void stop() throws IOException {
        client.close();
        admin.close();
        server.close();
    }

    private void setUser(String rules) throws IOException {
        assertThat(admin.call(("ACL SETUSER u " + rules).split(" ")).text()).isEqualTo("OK");
    }

    private String call(String command) throws IOException {
        return client.call(command.split(" ")).text();
    }

    @Test
    void aUserReachesOnlyItsDatabases() throws IOException {
        assertThat(call("PING")).isEqualTo("PONG");
        for (String command :
                List.of("GET k", "KEYS *", "DBSIZE", "FLUSHDB", "WATCH k", "SELECT 3", "EVAL return(1) 0")) {
            assertThat(call(command)).as(command).isEqualTo(REFUSED);
        }
        assertThat(call("SELECT 1")).isEqualTo("OK");
        assertThat(call("SET k v")).isEqualTo("OK");
        for (String command : List.of("MOVE k 3", "COPY k c REPLACE DB 0", "SWAPDB 1 3", "FLUSHALL", "RKV.HOTKEYS")) {
            assertThat(call(command)).as(command).isEqualTo(REFUSED);
        }
        assertThat(call("MOVE k 2")).isEqualTo("1");
        assertThat(admin.call("ACL", "LOG", "1").toString()).contains("\"reason\", \"database\"");
    }

    @Test
    void theChangeFeedHasOnlyWhatTheUserMayRead() throws IOException {
        admin.call("RKV.FEED", "ON");
        for (String database : List.of("1", "3")) {
            admin.call("SELECT", database);
            admin.call("MSET", "app:" + database, "v", "in:1", "v", "secret", "v");
            admin.call("FLUSHDB");
        }
        call("SELECT 1");
        setUser("-@all +@read resetkeys ~app:* %W~in:*");
        admin.call("ACL", "SETUSER", "u", "(+get ~*)");

        assertThat(client.call("RKV.CHANGES", "0").toString())
                .containsOnlyOnce("app:1")
                .containsOnlyOnce("flush")
                .doesNotContain("app:3", "in:1", "secret");
        assertThat(call("RKV.FEED OFF")).startsWith("NOPERM");
        setUser("-@read");
        assertThat(call("RKV.CHANGES 0")).startsWith("NOPERM");
    }

    @Test
    void transactionsAndScriptsCannotLeaveThem() throws IOException {
        call("SELECT 1");
        assertThat(call("EVAL return(redis.call('select',3)) 0"))
                .startsWith("ERR ACL failure in script: No permissions to access database");
        assertThat(call("EVAL redis.call('select',2)return(redis.call('incr','n')) 0"))
                .isEqualTo("1");

        call("MULTI");
        assertThat(call("SELECT 2")).isEqualTo("QUEUED");
        assertThat(call("INCR n")).isEqualTo("QUEUED");
        setUser("db=1");
        assertThat(call("EXEC")).startsWith("EXECABORT");
    }

    @Test
    void aSelectorHasItsOwnDatabases() throws IOException {
        setUser("(~* +select +get db=5)");

        assertThat(call("SELECT 5")).isEqualTo("OK");
        assertThat(client.call("GET", "k").isNull()).isTrue();
        assertThat(call("SET k v")).isEqualTo(REFUSED);
        assertThat(admin.call("ACL", "LIST").items().get(1).text())
                .isEqualTo(
                        "user u on nopass sanitize-payload ~* resetchannels db=1,2 +@all (~* resetchannels db=5 -@all +select +get)");
    }

    @Test
    void theClusterPortIsDatabaseZero() throws IOException {
        try (RawClient cluster = new RawClient("cluster", server.port(), 2)) {
            cluster.call("AUTH", "u", "x");
            assertThat(cluster.call("SET", "k", "v").text()).isEqualTo(REFUSED);
            setUser("db=0");
            assertThat(cluster.call("SET", "k", "v").text()).isEqualTo("OK");
            assertThat(cluster.call("RKV.PLAIN", "1", "GET", "k").text()).isEqualTo(REFUSED);
            setUser("resetdbs");
            assertThat(cluster.call("GET", "k").text()).isEqualTo(REFUSED);
            setUser("alldbs");
            assertThat(cluster.call("GET", "k").text()).isEqualTo("v");
        }
    }
}
