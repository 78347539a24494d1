package io.raftkv.overview;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.protocol.ShardMap;
import io.raftkv.resp.Fields;
import io.raftkv.resp.RespValue;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SurvivalTest {
    /** Each letter is the zone of a voter, and the first one leads. A dot has no zone, and a dash does not reply. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ...   | OK      | survives the loss of any one server
            abc   | OK      | survives the loss of any one server, or of zone a, b or c
            aab   | WARNING | survives the loss of any one server, but not of zone a
            aabbc | OK      | survives the loss of any 2 servers, or of zone a, b or c
            aabb- | WARNING | survives the loss of any one server, but not of zone a or b
            ab-   | WARNING | does not survive the loss of h:1 or h:2, nor of zone a or b
            .     | WARNING | does not survive the loss of h:1
            -a-   | TROUBLE | survives no further failure: not all shards have a leader
            """)
    void countsTheReplicasThatWork(String voters, Severity severity, String text) {
        List<String> addresses = IntStream.rangeClosed(1, voters.length())
                .mapToObj(port -> "h:" + port)
                .toList();
        Map<String, List<ReplicaStatus>> replicas = new TreeMap<>();
        for (int i = 0; i < voters.length(); i++) {
            if (voters.charAt(i) != '-') {
                replicas.put(
                        addresses.get(i),
                        List.of(ReplicaStatus.of(new Fields()
                                .add("role", i == 0 ? "leader" : "follower")
                                .add("state", i == 0 ? "serving" : "following")
                                .add(
                                        "members",
                                        addresses,
                                        member -> RespValue.array(
                                                RespValue.bulk(member), RespValue.integer(0), RespValue.bulk("voter")))
                                .add("zone", voters.substring(i, i + 1).replace(".", ""))
                                .toReply())));
            }
        }
        ShardMap map = new ShardMap(1, List.of(1), new TreeMap<>(Map.of(1, addresses)));
        Survival survival = Survival.of(new ClusterView(map, List.of(), replicas, Map.of()));
        assertThat(survival.text()).isEqualTo(text);
        assertThat(survival.severity()).isEqualTo(severity);
    }
}
