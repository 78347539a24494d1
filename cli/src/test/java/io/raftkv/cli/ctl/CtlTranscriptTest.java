package io.raftkv.cli.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.cli.FakeStore;
import io.raftkv.cli.Run;
import io.raftkv.protocol.FeatureLevels;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("full")
class CtlTranscriptTest {
    private FakeStore store;

    @BeforeEach
    void start() throws Exception {
        store = new FakeStore();
    }

    @AfterEach
    void stop() {
        store.close();
    }

    @Test
    void printsAnswersAsTheyAreDocumented() {
        Run run = ctl("""
                query
                QUERY 1
                slots
                alive
                members
                join 1 :7001,:7002 2 :8001
                leave 1
                move 0 2
                replace :7001
                setslot 3 "a:1:3 x"
                """);
        String address = store.address();
        assertThat(run).isEqualTo(new Run(0, """
                                {1 [1 1] map[1:[%1$s]]}
                                {1 [1 1] map[1:[%1$s]]}
                                0 %1$s
                                1 %1$s
                                2 null
                                %1$s
                                INDEX  ADDRESS     SESSION  LEADER
                                3      10.0.0.1:1  ff       epoch 4
                                ok
                                ok
                                ok
                                ok
                                ok
                                """.formatted(address), """
                                map 2: 1 shard moves to group 2; follow with: ctl wait
                                group 2 has servers that are down: 127.0.0.1:8; moves to this group wait for them
                                """.repeat(3)));
        assertThat(store.changes)
                .containsExactly(
                        "JOIN 1 :7001,:7002 2 :8001",
                        "LEAVE 1",
                        "SHARD.MOVE 0 2",
                        "SERVER.REPLACE 127.0.0.1:7001",
                        "SETSLOT kv 3 a:1:3 x");
    }

    @Test
    void showsTheStateOfTheShards() {
        Run run = ctl("status\n");
        String leader = store.address() + " ".repeat(15 - store.address().length() + 2);
        assertThat(run.out().lines().toList())
                .containsExactly(
                        "2 shards: 1 without a leader, 1 serving; 1 server: all up",
                        "databases: 0, 2, 4, 6, 8, 10, 12, 14 in shard 0; 1, 3, 5, 7, 9, 11, 13, 15 in shard 1",
                        "survives no further failure: not all shards have a leader",
                        "version: 1.2, commit 0a1b2c3d, on 2 of 2 processes",
                        "not checked: the settings of " + store.address() + ": ERR unknown command 'RKV.CONFIG'",
                        "SHARD  GROUP  LEADER           TERM  REPLICAS  LAG  STATE",
                        "1      1      -                -     1/1       -    no leader; " + store.address()
                                + ": waiting for a vote",
                        "0      1      " + leader + "5     1/1       3    serving");
        assertThat(ctl("status --output json").out())
                .contains("\"version\":1", "\"shard\":0", "\"lag\":3", "\"keys\":42", "\"state\":\"serving\"")
                .contains("\"warnings\":[\"not checked: the settings of " + store.address())
                .contains("\"mixed-releases\":false", "\"release\":\"1.2\",\"commit\":\"0a1b2c3d\"");
    }

    /** That is when an operator needs these commands most. */
    @Test
    void showsTheClusterWhileTheCoordinatorHasNoLeader() {
        store.hasLeader = false;
        Run run = ctl("status\nservers\nexplain 0\ntop --every 1ms\n");
        assertThat(run.err()).isEmpty();
        assertThat(run.out())
                .startsWith("2 shards: 1 without a leader, 1 serving; 1 server: all up\n"
                        + "coordinator: no leader, so nothing can be changed\n")
                .contains("COORDINATOR ", "Shard 0 serves.", "HOT SHARD");
    }

    @Test
    void listsUsersWithoutTheHashesOfTheirPasswords() {
        assertThat(ctl("users\n").out()).isEqualTo("""
                USER     STATE  RIGHTS
                ada      on     ~app:* resetchannels -@all +@read
                default  off    ~* &* +@all
                """);
    }

    @Test
    void showsTheServers() {
        assertThat(ctl("servers\n").out().lines().map(line -> line.replaceAll("\\d+d \\d+h", "AGE")
                        .replaceAll(" +", " ")))
                .containsExactly(
                        "2 shards: 1 without a leader, 1 serving; 1 server: all up",
                        "SERVER RELEASE UPTIME MEMORY FREE DISK LEADS LAG STATE",
                        store.address() + " 1.2 AGE 30% of 1.0 GB 80 GB 1 3 1 shard without a leader",
                        "",
                        "COORDINATOR RELEASE UPTIME MEMORY FREE DISK STATE",
                        store.address() + " 1.2 AGE 25% of 400 MB 80 GB leader",
                        "",
                        "ON DISK SHARDS DATA TO COMPACT CACHE CACHE HITS WAITED",
                        store.address() + " 2 5.0 GB 1.0 MB 200 MB 90% 3s");
        assertThat(ctl("servers --output json").out())
                .contains("\"kind\":\"server\"", "\"release\":\"1.2\"", "\"leads\":1", "\"lag\":3")
                .contains("\"disk-shards\":2", "\"disk-cache-hits\":0.9");
    }

    @Test
    void showsTheLoadOnceWithoutATerminal() {
        assertThat(ctl("top --every 1ms\n").out().lines())
                .startsWith("2 shards: 1 without a leader, 1 serving; 1 server: all up", "")
                .anyMatch(line -> line.startsWith("all "))
                .anyMatch(line -> line.startsWith(store.address()));
    }

    @Test
    void showsTheLargestKeysOfTheShardsWithALeader() {
        Run run = ctl("bigkeys --count 3\n");
        assertThat(run.out()).isEqualTo("""
                BYTES   TYPE  ELEMENTS  DB  KEY
                2.0 MB  hash  6.0k      -   "a\\n"
                50 kB   set   700       3   "d"
                3.0 kB  list  12        -   "c"
                """);
        assertThat(run.err()).endsWith("(error) without the keys of these shards, which have no leader: [1]\n");
        assertThat(ctl("bigkeys --count 1 --output json").out()).isEqualTo("""
                [{"key":"a\\n","type":"hash","bytes":2000000,"elements":6000}]
                """);
    }

    @Test
    void plansNoRestartWhileAShardHasNoLeader() {
        Run run = one("restart-plan", "--for", "1s");
        assertThat(run.code()).isEqualTo(1);
        assertThat(run.out()).contains("next  " + store.address(), "Do not stop any process now: shard 1: no leader");
        assertThat(one("restart-plan", "--next", "--for", "1s").out()).isEmpty();
        assertThat(one("restart-plan", "--since", "1", "--for", "1s").code()).isEqualTo(1);
    }

    @Test
    void explainsAShardInWords() {
        String address = store.address();
        assertThat(ctl("explain 0\nexplain 1\n").out().lines().toList())
                .containsExactly(
                        "Shard 0 serves.",
                        "It belongs to group 1 by map 1: " + address + ".",
                        address + " is its leader in term 5.",
                        "  " + address + " (voter) is 3 entries behind.",
                        "Shard 1 has no leader and takes no requests.",
                        "A majority of its voters replies (" + address + "), so they will elect a leader.",
                        "It belongs to group 1 by map 1: " + address + ".",
                        "  " + address + ": waiting for a vote, holds 120 entries.");
        Run wrong = ctl("explain 2\n");
        assertThat(wrong.err()).isEqualTo("invalid command: shard must be 0..1; write explain SHARD\n");
    }

    @Test
    void listsAsJson() {
        assertThat(ctl("slots --output json\nalive --output JSON\n").out())
                .isEqualTo("[\"%1$s\",\"%1$s\",null]\n[\"%1$s\"]\n".formatted(store.address()));
        assertThat(ctl("members --output json").out()).contains("\"session\":\"ff\"", "\"epoch\":4");
    }

    @Test
    void saysWhatIsWrongWithALineAndGoesOn() {
        Run run = ctl("""
                foo
                move 3
                move x 1
                join 1
                join 0 :7001
                join 1 :7001 2
                join 1 noport
                leave 9
                query 99
                query
                """);
        assertThat(run.code()).isEqualTo(1);
        assertThat(run.out()).isEqualTo("{1 [1 1] map[1:[" + store.address() + "]]}\n");
        assertThat(run.err().lines().toList())
                .satisfiesExactly(
                        line -> assertThat(line)
                                .startsWith("invalid command: unknown command 'foo'; commands are alive, "),
                        line -> assertThat(line).startsWith("invalid command: ").endsWith("; write move SHARD GID"),
                        line -> assertThat(line).startsWith("invalid command: ").contains("'x'"),
                        line -> assertThat(line).startsWith("invalid command: ").contains("write join GID"),
                        line -> assertThat(line).startsWith("invalid command: '0' is not a group"),
                        line -> assertThat(line).startsWith("invalid command: each group needs"),
                        line -> assertThat(line).startsWith("invalid command: 'noport' is not an address"),
                        line -> assertThat(line).isEqualTo("(error) NOSUCHGROUP there is no group 9"),
                        line -> assertThat(line).isEqualTo("(error) ERR there is no version 99"));
    }

    @Test
    void runsOneCommandGivenAsArgumentsWithExitCodes() {
        assertThat(one("query", "1").code()).isZero();
        assertThat(one("query", "99").code()).isEqualTo(1);
        assertThat(one("nonsense").code()).isEqualTo(2);
        assertThat(one("move", "1").code()).isEqualTo(2);
        assertThat(one("setslot", "0", "x", "--force", "--service", "mine").code())
                .isZero();
        assertThat(store.changes).containsExactly("SETSLOT mine 0 x FORCE");
    }

    @Test
    void helpsOnEachOfItsCommands() {
        assertThat(ctl("help\n").out())
                .contains("query ", "Example: join 3 :7011,:7012,:7013", "coordinator ", "exit")
                .doesNotContain("setup");
        assertThat(one("join", "--help").out()).contains("Usage: join", ":7001");
        assertThat(ctl("help move\n").out()).contains("Usage: move");
    }

    @Test
    void asksWhetherALikeCommandWasMeant() {
        assertThat(one("stauts").err()).contains("unknown command 'stauts'; did you mean 'status'?");
        assertThat(one("zzzzzz").err()).contains("unknown command 'zzzzzz'; commands are");
    }

    @Test
    void listsTheCoordinatorsNodes() {
        String wide = store.address() + " ".repeat(15 - store.address().length() + 2);
        Run run = ctl("coordinator list\n");
        assertThat(run.err()).isEmpty();
        assertThat(run.out().lines().toList())
                .containsExactly(
                        "cluster test (c1), term 7, commit 9",
                        "ID  ADDRESS          STATE        LAG",
                        "1f  " + wide + "leader       0",
                        "2a  127.0.0.1:2      follower     2",
                        "3   127.0.0.1:3      unreachable  9",
                        "4   127.0.0.1:4      follower     0",
                        "5   127.0.0.1:5      waiting      -",
                        "new: 127.0.0.1:5; to make it a member: coordinator add 127.0.0.1:5");
        assertThat(ctl("coordinator\n").out()).isEqualTo(run.out());
        assertThat(one("coordinator", "list", "--output", "json").out())
                .startsWith("{\"cluster\":\"c1\",\"name\":\"test\",\"term\":7")
                .contains("{\"id\":\"2a\",\"address\":\"127.0.0.1:2\",\"state\":\"follower\",\"lag\":2}");
    }

    @Test
    void changesTheCoordinatorsNodes() {
        Run run = ctl("""
                coordinator add :4
                coordinator remove 6
                coordinator replace 127.0.0.1:1 :4
                """);
        assertThat(run.err()).isEmpty();
        assertThat(run.out().lines().limit(3).toList())
                .containsExactly(
                        "ok, 4 nodes: " + store.address() + ", 127.0.0.1:2, 127.0.0.1:3, 127.0.0.1:4",
                        "127.0.0.1:3 is unreachable; if it does not come back: coordinator remove 127.0.0.1:3",
                        "4 nodes survive no more failures than 3 nodes; use 3 or 5 nodes: coordinator add another node,"
                                + " or coordinator remove one");
        assertThat(store.changes)
                .containsExactly("COORD.ADD 127.0.0.1:4", "COORD.REMOVE 6", "COORD.REPLACE 127.0.0.1:1 127.0.0.1:4");
    }

    /** The fake coordinator accepts each request, and keeps its members. */
    @Test
    void aChangeThatWasCancelledIsNoSuccess() {
        Run removal = one("coordinator", "remove", ":3");
        Run replacement = one("coordinator", "replace", ":3", ":3");
        store.hasJoiningNode = true;
        Run repeated = one("coordinator", "replace", ":3", ":3");

        assertThat(List.of(removal, replacement, repeated)).allSatisfy(run -> {
            assertThat(run.code()).isEqualTo(1);
            assertThat(run.err()).contains("127.0.0.1:3 has not left: the request was cancelled");
        });
        store.hasJoiningNode = true;
        assertThat(one("coordinator", "add", ":3").err()).contains("127.0.0.1:3 was not added");
        store.hasJoiningNode = true;
        assertThat(one("coordinator", "remove", ":3").out())
                .as("the cancellation itself")
                .startsWith("ok");
    }

    @Test
    void saysWhatBecomesOfAChangeThatIsNotThroughInTime() {
        Run absent = one("coordinator", "add", ":9", "--for", "1s");
        assertThat(absent.code()).isEqualTo(1);
        assertThat(absent.out()).isEqualTo("waiting: NOTREADY no new coordinator node was found at 127.0.0.1:9\n");
        assertThat(absent.err()).contains("not done after 1000 ms; the change has not started: NOTREADY no new");
        Run stuck = one("coordinator", "replace", ":2", ":8", "--for", "1s");
        assertThat(stuck.code()).isEqualTo(1);
        assertThat(stuck.err())
                .contains(
                        "not done after 1000 ms; the change continues; to watch it:",
                        "127.0.0.1:8 (node 8) is being added");
        assertThat(one("coordinator", "add").code()).isEqualTo(2);
        assertThat(one("coordinator", "add").err()).contains("write coordinator add NODE");
        assertThat(one("coordinator", "add", "noport").code()).isEqualTo(2);
        assertThat(one("coordinator", "remove", "--help").out()).contains("alive or dead");
    }

    @Test
    void showsAndFinishesAnUpgrade() {
        assertThat(ctl("upgrade\n").out())
                .isEqualTo("the cluster has feature level 1; no upgrade is in progress\nADDRESS  KIND  LEVEL\n");
        upgrade(1);
        String unfinished = "the upgrade from feature level 1 to 2 is not finished";
        assertThat(ctl("upgrade\n").out().lines().toList())
                .containsExactly(
                        unfinished,
                        "ADDRESS  KIND         LEVEL",
                        "a:1      coordinator  2",
                        "b:1      server       1",
                        "to be restarted with the new release: b:1");
        assertThat(ctl("status\n").out()).contains("\n" + unfinished + "; for more: upgrade\n");
        assertThat(one("upgrade", "--output", "json").out())
                .isEqualTo("{\"level\":1,\"newest\":2,\"older\":[\"b:1\"],\"coordinators\":{\"a:1\":2},"
                        + "\"servers\":{\"b:1\":1}}\n");
        assertThat(one("upgrade", "finish").err()).contains("REFUSED [b:1] run an older release");
        assertThat(one("upgrade", "finish").code()).isEqualTo(1);
        upgrade(2);
        assertThat(ctl("upgrade\n").out())
                .endsWith("to finish the upgrade: upgrade finish\nit finishes by itself at 1970-01-02T00:01:00Z\n");
        assertThat(one("upgrade", "finish").out())
                .isEqualTo("the cluster has feature level 2; no upgrade is in progress\n");
    }

    private void upgrade(int server) {
        store.levels =
                new FeatureLevels(1, new TreeMap<>(Map.of("a:1", 2)), new TreeMap<>(Map.of("b:1", server)), 60_000);
    }

    @Test
    void findsTheCoordinatorsByTheEnvironment() {
        Run run = Run.with(Map.of("RAFTKV_COORDINATORS", store.address()), "info\n", "ctl");
        assertThat(run.out())
                .startsWith("cluster test (c1), 2 shards, reads strict, databases spread, leader " + store.address());
    }

    @Test
    void waitsForWhatIsThere() {
        assertThat(one("wait", "--leader").out()).isEqualTo("ok\n");
        Run run = one("wait", "--for", "1s");
        assertThat(run.code()).isEqualTo(1);
        assertThat(run.err()).contains("not ready after 1000 ms: shard 1: no leader");
    }

    /** The start script must keep the map of an existing cluster, whatever a new cluster would get. */
    @Test
    void setupKeepsTheGroupsOfAClusterThatHasSome() {
        Run run = one("setup", "--for", "1s", "--have", store.address(), "7", ":1,:2,:3");
        assertThat(run.out()).isEqualTo("leader " + store.address() + "\nstart\nready 1 of 2 shards on 1 servers\n");
        assertThat(store.changes).isEmpty();
        assertThat(one("setup", "--for", "1s").out()).contains("\nmissing " + store.address() + "\nstart\n");
    }

    /** The exit code 1 means "no" here, so a failure must have another exit code. */
    @Test
    void canStopTellsNoFromNotKnown() {
        assertThat(one("can-stop", ":9").code()).isEqualTo(2);
        assertThat(one("can-stop", "noport").code()).isEqualTo(2);
        Run no = one("can-stop", "127.0.0.1:3", "--for", "1s");
        assertThat(no).isEqualTo(new Run(1, "no: 2 of 4 coordinator nodes would be left\n", ""));
        Run unknown = Run.with("", "ctl", "--coordinators", "127.0.0.1:1", "--timeout", "100ms", "can-stop", ":3");
        assertThat(unknown.code()).isEqualTo(3);
        assertThat(unknown.out()).isEmpty();
    }

    private Run ctl(String lines) {
        return Run.with(lines, "ctl", "--coordinators", store.address());
    }

    private Run one(String... command) {
        String[] args = new String[command.length + 3];
        args[0] = "ctl";
        args[1] = "--coordinators";
        args[2] = store.address();
        System.arraycopy(command, 0, args, 3, command.length);
        return Run.with("", args);
    }
}
