package io.raftkv.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.protocol.CoordinatorNodes.Row;
import java.util.List;
import org.junit.jupiter.api.Test;

class CoordinatorNodesTest {
    @Test
    void aNewNodeFollowsTheMemberThatItReplacesAlsoInTheReplyOfAnOlderLeader() {
        Row added = new Row(0xa, "10.0.0.1:8088", "learner", 5L);
        Row replaced = new Row(0xb, "10.0.0.1:8088", "unreachable", null);
        Row leader = new Row(0xc, "10.0.0.2:8088", "leader", 7L);
        Row waiting = new Row(0x1, "10.0.0.3:8088", "waiting", null);
        String change =
                "10.0.0.1:8088 (node a) is replacing 10.0.0.1:8088 (node b); to cancel it before the new node votes, ...";
        CoordinatorNodes byId = new CoordinatorNodes(2, change, 1, 7, 7, List.of(added, replaced, leader, waiting));

        assertThat(CoordinatorNodes.of(byId.toReply()).nodes()).containsExactly(replaced, leader, added, waiting);
    }
}
