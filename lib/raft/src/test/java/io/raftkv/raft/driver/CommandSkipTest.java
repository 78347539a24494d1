package io.raftkv.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.GroupFailure;
import io.raftkv.raft.SmallStateMachine;
import io.raftkv.raft.driver.ManualNodes.Node;
import io.raftkv.raft.driver.ManualNodes.Outcome;
import io.raftkv.raft.repair.CommandSkip;
import io.raftkv.raft.repair.CommandSkip.Plan;
import io.raftkv.raft.repair.CommandSkip.State;
import io.raftkv.raft.replica.RaftObserver;
import io.raftkv.raft.sim.world.SimDisk;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Removes a command that no replica can apply. */
class CommandSkipTest {
    private static final long GROUP = 7;

    private final ManualNodes nodes = new ManualNodes();
    private final List<SimDisk> disks = List.of(new SimDisk(1), new SimDisk(2), new SimDisk(3));
    private final Map<Long, Fragile> texts = new TreeMap<>();
    private GroupFailure failure;

    private static final class Fragile implements SmallStateMachine {
        final StringBuilder text = new StringBuilder();

        @Override
        public Object apply(EntryInfo entry, Bytes command) {
            if (command.toUtf8().equals("poison")) {
                throw new IllegalStateException("cannot be applied");
            }
            return text.append(command.toUtf8()).toString();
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

    private Node start(long id) throws IOException {
        Node node = nodes.new Node(id, disks.get((int) id - 1), RaftObserver.NONE);
        texts.put(id, new Fragile());
        node.open(GROUP, texts.get(id), 1, 2, 3);
        return node;
    }

    private void stop(List<Node> servers) {
        for (Node server : servers) {
            server.die();
            server.disk.crash();
        }
    }

    /** The second command of an entry cannot be applied. The third server does not have the entry. */
    @BeforeEach
    void poison() throws IOException {
        List<Node> servers = List.of(start(1), start(2), start(3));
        nodes.append(servers, GROUP, "a");
        nodes.until("all hold it", () -> texts.values().stream().allMatch(text -> text.text.length() == 1));
        nodes.link = (from, to, lane) -> from != 3 && to != 3;
        nodes.until("one of the others leads", () -> servers.subList(0, 2).stream()
                .anyMatch(server -> server.leads(GROUP)));
        Node leader = servers.stream()
                .filter(server -> server.id != 3 && server.leads(GROUP))
                .findFirst()
                .orElseThrow();
        for (String command : List.of("b", "poison", "c")) {
            leader.group(GROUP).propose(Bytes.utf8(command), new Outcome());
        }
        nodes.until("it stops", () -> leader.group(GROUP).status().failure() != null);
        failure = leader.group(GROUP).status().failure();
        nodes.link = (from, to, lane) -> true;
        stop(servers);
    }

    private Plan plan(int server) throws IOException {
        return CommandSkip.plan(disks.get(server - 1), GROUP, failure.index(), failure.command());
    }

    @Test
    void aGroupContinuesWithoutTheSkippedCommand() throws IOException {
        Plan first = plan(1);
        Plan second = plan(2);
        assertThat(first.state()).isEqualTo(State.DUE);
        assertThat(first.commands()).isEqualTo(3);
        assertThat(second.checksum()).isEqualTo(first.checksum());
        assertThat(plan(3).state()).isEqualTo(State.NOT_HELD);
        CommandSkip.execute(disks.get(0), first);
        CommandSkip.execute(disks.get(1), second);
        CommandSkip.execute(disks.get(2), plan(3));
        disks.forEach(SimDisk::crash);
        assertThat(plan(1).state()).isEqualTo(State.DONE);
        CommandSkip.execute(disks.get(0), plan(1));

        List<Node> servers = List.of(start(1), start(2), start(3));
        nodes.append(servers, GROUP, "d");
        nodes.until("all hold the same", () -> texts.values().stream()
                .allMatch(text -> text.text.toString().equals("abcd")));
        assertThat(servers).allMatch(server -> server.group(GROUP).status().failure() == null);
        assertThat(nodes.failures).isEmpty();

        // The snapshot contains the effect, so the command cannot be removed.
        Outcome taken = new Outcome();
        servers.get(0).group(GROUP).takeSnapshot(taken);
        nodes.until("it is taken", () -> taken.done);
        stop(servers);
        assertThatThrownBy(() -> plan(1))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("this server has applied entry " + failure.index());
    }

    /** The operator forgot one server. Only that one fails again, and can be repaired later. */
    @Test
    void aServerWithTheCommandStillInItsLogFailsAgain() throws IOException {
        CommandSkip.execute(disks.get(0), plan(1));
        List<Node> servers = List.of(start(1), start(2), start(3));
        nodes.until(
                "the second stops", () -> servers.get(1).group(GROUP).status().failure() != null);
        stop(servers);
        // The third server may have received the entry from the second one.
        CommandSkip.execute(disks.get(1), plan(2));
        CommandSkip.execute(disks.get(2), plan(3));
        List<Node> again = List.of(start(1), start(2), start(3));
        nodes.append(again, GROUP, "d");
        nodes.until("all hold the same", () -> texts.values().stream()
                .allMatch(text -> text.text.toString().equals("abcd")));
    }

    @Test
    void refusesWrongPositions() {
        SimDisk disk = disks.get(0);
        assertThatThrownBy(() -> CommandSkip.plan(disk, 8, 1, 0)).hasMessageContaining("its groups are [7]");
        assertThatThrownBy(() -> CommandSkip.plan(disk, GROUP, 1, 0)).hasMessageContaining("contains no commands");
        assertThatThrownBy(() -> CommandSkip.plan(disk, GROUP, failure.index(), -1))
                .hasMessageContaining("has 3 commands");
        assertThatThrownBy(() -> CommandSkip.plan(disk, GROUP, failure.index(), 3))
                .hasMessageContaining("has 3 commands");
    }
}
