package io.raftkv.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.ResultCodec;
import io.raftkv.raft.SmallStateMachine;
import io.raftkv.raft.driver.ManualNodes.Node;
import io.raftkv.raft.driver.ManualNodes.Outcome;
import io.raftkv.raft.replica.RaftObserver;
import io.raftkv.raft.sim.world.SimDisk;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ProposalForwarderTest {
    private static final long GROUP = 1;

    private final ManualNodes nodes = new ManualNodes();

    private static final class Text implements SmallStateMachine {
        private final StringBuilder text = new StringBuilder();

        @Override
        public Object apply(EntryInfo entry, Bytes command) {
            return text.append(command.toUtf8()).toString();
        }

        @Override
        public boolean canApply(Bytes command) {
            return !command.toUtf8().startsWith("newer");
        }

        @Override
        public ResultCodec resultCodec() {
            return new ResultCodec() {
                @Override
                public Bytes encode(Object result) {
                    return Bytes.utf8((String) result);
                }

                @Override
                public Object decode(Bytes bytes) {
                    return bytes.toUtf8();
                }
            };
        }

        @Override
        public byte[] save() {
            return Bytes.utf8(text.toString()).toArray();
        }

        @Override
        public void restore(byte[] state) {
            text.setLength(0);
            text.append(Bytes.wrap(state).toUtf8());
        }
    }

    private List<Node> begin() throws IOException {
        List<Node> servers = new ArrayList<>();
        for (long id = 1; id <= 3; id++) {
            servers.add(nodes.new Node(id, new SimDisk(id), RaftObserver.NONE));
            servers.get((int) id - 1).open(GROUP, new Text(), 1, 2, 3);
        }
        nodes.append(servers, GROUP, "a");
        nodes.until("all know the leader", () -> servers.stream()
                .allMatch(server -> server.group(GROUP).leader() != null));
        return servers;
    }

    /** A server with a newer release may send it, and every replica would stop at it. */
    @Test
    void theLeaderRejectsAForwardedCommandThatItCannotApply() throws IOException {
        List<Node> servers = begin();
        Node follower = servers.stream()
                .filter(server -> !server.leads(GROUP))
                .findFirst()
                .orElseThrow();
        Outcome rejected = new Outcome();
        follower.group(GROUP).forward(Bytes.utf8("newer"), rejected);
        nodes.until("there is a reply", () -> rejected.done);
        assertThat(rejected.failure).isInstanceOf(RaftException.Busy.class);
        Outcome accepted = new Outcome();
        follower.group(GROUP).forward(Bytes.utf8("b"), accepted);
        nodes.until("there is a reply", () -> accepted.done);
        assertThat(accepted.value).isEqualTo("ab");
    }

    /** A refusal guarantees that the command was not applied, so the caller would send it again. */
    @Test
    void aRepeatedCommandIsNotRefusedByTheNextLeader() throws IOException {
        List<Node> servers = begin();
        Node leader = servers.stream()
                .filter(server -> server.leads(GROUP))
                .findFirst()
                .orElseThrow();
        List<Node> others = new ArrayList<>(servers);
        others.remove(leader);
        Node caller = others.get(0);
        Node next = others.get(1);

        nodes.link = (from, to, lane) -> to != caller.id;
        nodes.sent = new ArrayList<>();
        Outcome outcome = new Outcome();
        caller.group(GROUP).forward(Bytes.utf8("b"), outcome);
        nodes.run();
        List<Map.Entry<Long, Runnable>> sent = nodes.sent;
        nodes.sent = null;
        leader.group(GROUP).transferLeadership(new ReplicaId(next.id, 1));
        nodes.run();
        assertThat(next.leads(GROUP)).isTrue();
        assertThat(outcome.done).isFalse();

        nodes.link = (from, to, lane) -> true;
        sent.stream().filter(frame -> frame.getKey() == caller.id).forEach(frame -> frame.getValue()
                .run());
        nodes.until("the caller has a result", () -> outcome.done);
        assertThat(outcome.failure).isInstanceOf(RaftException.OutcomeUnknown.class);
        assertThat(nodes.propose(next.group(GROUP), "c").value).isEqualTo("abc");
    }
}
