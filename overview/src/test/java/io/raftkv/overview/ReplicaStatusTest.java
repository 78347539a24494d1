package io.raftkv.overview;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.protocol.ShardMap;
import io.raftkv.resp.Fields;
import io.raftkv.resp.RespValue;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class ReplicaStatusTest {
    private static RespValue member(String address, long unapplied) {
        return RespValue.array(
                RespValue.bulk(address), RespValue.integer(7), RespValue.bulk("voter"), RespValue.integer(unapplied));
    }

    private static ReplicaStatus copy(String role, String state) {
        return copy(role, state, 0);
    }

    private static ReplicaStatus copy(String role, String state, int isDiskNearlyFull) {
        return ReplicaStatus.of(RespValue.map(
                RespValue.bulk("disk-nearly-full"),
                RespValue.integer(isDiskNearlyFull),
                RespValue.bulk("role"),
                RespValue.bulk(role),
                RespValue.bulk("state"),
                RespValue.bulk(state),
                RespValue.bulk("members"),
                RespValue.array(member("127.0.0.1:7001", 0), member("127.0.0.1:7002", 0))));
    }

    @Test
    void aCopyThatFailedShowsInTheStateOfItsShardAndIsExplained() {
        String one = "127.0.0.1:7001";
        String two = "127.0.0.1:7002";
        ShardMap map = new ShardMap(1, List.of(1), new TreeMap<>(Map.of(1, List.of(one, two))));
        ReplicaStatus failed = copy("learner", "failed: command 0 of entry 812 could not be applied: x");

        ClusterView served = new ClusterView(
                map, List.of(), Map.of(one, List.of(copy("leader", "serving")), two, List.of(failed)), Map.of());
        ClusterView.Shard shard = served.shards().get(0);
        assertThat(served.state(shard)).isEqualTo("serving; the replica on 127.0.0.1:7002 failed");
        assertThat(ShardExplanation.of(served, shard))
                .anyMatch(line -> line.contains("127.0.0.1:7002 (voter)") && line.contains("failed: command 0"));

        ClusterView down =
                new ClusterView(map, List.of(), Map.of(one, List.of(failed), two, List.of(failed)), Map.of());
        assertThat(ShardExplanation.of(down, down.shards().get(0)))
                .anyMatch(line -> line.contains("docs/operate/recovery.md"));
    }

    private static ClusterView viewOf(ReplicaStatus one, ReplicaStatus two) {
        List<String> servers = List.of("127.0.0.1:7001", "127.0.0.1:7002");
        return new ClusterView(
                new ShardMap(1, List.of(1), new TreeMap<>(Map.of(1, servers))),
                List.of(),
                Map.of(servers.get(0), List.of(one), servers.get(1), List.of(two)),
                Map.of());
    }

    @Test
    void aNearlyFullDiskShowsInTheStateOfItsShardAndIsExplained() {
        ClusterView view = viewOf(copy("leader", "serving"), copy("follower", "following", 1));
        ClusterView.Shard shard = view.shards().get(0);
        assertThat(view.state(shard)).isEqualTo("serving; the disk of 127.0.0.1:7002 is nearly full");
        assertThat(view.severity(shard)).isEqualTo(Severity.TROUBLE);
        assertThat(ShardExplanation.of(view, shard))
                .contains("The disk is nearly full on 127.0.0.1:7002. The shard refuses writes that add data. Delete"
                        + " data, or free some space.");
    }

    @Test
    void anOldLockNamesTheHigherShardThatDoesNotServe() {
        ReplicaStatus locked = ReplicaStatus.of(new Fields()
                .add("role", "leader")
                .add("state", "serving")
                .add("locks", 1)
                .add("locked-keys", 3)
                .add("locked-requests", 2)
                .add("oldest-lock-ms", 61_000)
                .toReply());
        String server = "127.0.0.1:7001";
        ShardMap map = new ShardMap(1, List.of(1, 1), new TreeMap<>(Map.of(1, List.of(server))));
        ClusterView view = new ClusterView(map, List.of(), Map.of(server, List.of(locked)), Map.of());
        ClusterView.Shard shard = view.shards().get(0);

        assertThat(view.state(shard)).isEqualTo("serving; keys have been locked for 61 s");
        assertThat(view.severity(shard)).isEqualTo(Severity.TROUBLE);
        assertThat(String.join("\n", ShardExplanation.of(view, shard)))
                .contains(
                        "Locked keys: 3. Requests that wait for them: 2. The oldest lock is 61.0 s old.",
                        "ctl explain 1");
    }

    @Test
    void aNewLeaderWaitsForItsFirstEntryAndNotForAMove() {
        ClusterView view = viewOf(copy("leader", "following"), copy("follower", "following"));
        assertThat(String.join("\n", ShardExplanation.of(view, view.shards().get(0))))
                .contains("the first entry of its leader")
                .doesNotContain("move");
    }

    @Test
    void namesTheMembersThatHaveMuchToApply() {
        ReplicaStatus status = ReplicaStatus.of(RespValue.map(
                RespValue.bulk("members"),
                RespValue.array(member("a:1", 0), member("b:1", 1000), member("c:1", 3 << 19))));
        assertThat(status.unapplied()).containsExactly(Map.entry("c:1", 3L << 19));
        assertThat(status.unappliedText("b:1")).isEmpty();
        assertThat(status.unappliedText("c:1")).isEqualTo("has 1.5 MiB to apply");
    }
}
