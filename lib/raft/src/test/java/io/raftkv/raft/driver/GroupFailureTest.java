package io.raftkv.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.Completion;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.GroupFailure;
import io.raftkv.raft.GroupStatus;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.ReadMode;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.SmallStateMachine;
import io.raftkv.raft.driver.ManualNodes.Node;
import io.raftkv.raft.driver.ManualNodes.Outcome;
import io.raftkv.raft.replica.RaftObserver;
import io.raftkv.raft.sim.world.SimDisk;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Exceptions from user code affect only their call or their group. */
class GroupFailureTest {
    private static final long SICK = 1;
    private static final long SOUND = 2;

    private final ManualNodes nodes = new ManualNodes();
    private final List<Node> servers = new ArrayList<>();

    /** Throws the exception that a command names. */
    private static final class Fragile implements SmallStateMachine {
        final StringBuilder text = new StringBuilder();

        @Override
        public Object apply(EntryInfo entry, Bytes command) {
            switch (command.toUtf8()) {
                case "poison" -> throw new IllegalStateException("made by a newer release");
                case "memory" -> throw new IllegalStateException(new OutOfMemoryError("as asked"));
                default -> text.append(command.toUtf8());
            }
            return text.toString();
        }

        @Override
        public byte[] save() {
            if (text.indexOf("!") >= 0) {
                throw new StackOverflowError("as asked");
            }
            return Bytes.utf8(text.toString()).toArray();
        }

        @Override
        public void restore(byte[] state) {
            text.setLength(0);
            text.append(Bytes.wrap(state).toUtf8());
        }
    }

    /** Counts its calls, and throws an exception each time. */
    private static final class Throwing implements Completion {
        int calls;

        @Override
        public void succeeded(Object result) {
            calls++;
            throw new IllegalStateException("thrown by a completion");
        }

        @Override
        public void failed(RaftException failure) {
            calls++;
            throw new IllegalStateException("thrown by a completion");
        }
    }

    @BeforeEach
    void start() throws IOException {
        for (long id = 1; id <= 3; id++) {
            Node server = nodes.new Node(id, new SimDisk(id), RaftObserver.NONE);
            server.open(SICK, new Fragile(), 1, 2, 3);
            server.open(SOUND, new Fragile(), 1, 2, 3);
            servers.add(server);
        }
        nodes.append(servers, SICK, "a");
        nodes.append(servers, SOUND, "a");
    }

    private RaftGroup leader(long group) {
        return servers.stream()
                .filter(server -> server.leads(group))
                .findFirst()
                .orElseThrow()
                .group(group);
    }

    private Outcome propose(RaftGroup group, String command) {
        Outcome outcome = new Outcome();
        group.propose(Bytes.utf8(command), outcome);
        return outcome;
    }

    @Test
    void anEntryThatCannotBeAppliedStopsOnlyItsGroup() {
        RaftGroup leader = leader(SICK);
        List<GroupFailure> reported = new ArrayList<>();
        leader.setListener(new RaftGroup.GroupListener() {
            @Override
            public void leaderChanged(ReplicaId newLeader, long term, boolean ready) {}

            @Override
            public void failed(GroupFailure why) {
                reported.add(why);
            }
        });
        Outcome before = propose(leader, "b");
        Outcome poison = propose(leader, "poison");
        Outcome after = propose(leader, "c");
        nodes.until("the leader stops", () -> leader.status().failure() != null);

        GroupStatus status = leader.status();
        assertThat(status.failure().index()).isEqualTo(status.lastApplied() + 1);
        assertThat(status.failure().command()).isEqualTo(1);
        assertThat(status.failure().cause()).contains("made by a newer release");
        assertThat(reported).containsExactly(status.failure());
        assertThat(leader.isLeader()).isFalse();
        assertThat(leader.leader()).isNull();
        assertThat(before.value).isEqualTo("ab");
        assertThat(poison.failure).isInstanceOf(RaftException.OutcomeUnknown.class);
        assertThat(after.failure).isInstanceOf(RaftException.OutcomeUnknown.class);
        assertThat(nodes.propose(leader, "d").failure)
                .isInstanceOf(RaftException.Stopped.class)
                .hasMessageContaining("made by a newer release");

        // The next leader commits the same entry and stops at the same place.
        nodes.until(
                "two of three stop",
                () -> servers.stream()
                                .filter(server -> server.group(SICK).status().failure() != null)
                                .count()
                        == 2);
        nodes.append(servers, SOUND, "b");
        assertThat(nodes.failures).isEmpty();
    }

    @Test
    void anExceptionFromAQueryFailsOnlyItsRead() {
        RaftGroup leader = leader(SICK);
        Outcome bad = new Outcome();
        Outcome good = new Outcome();
        leader.read(
                ReadMode.LEADER,
                () -> {
                    throw new StackOverflowError("as asked");
                },
                bad);
        leader.read(ReadMode.LEADER, () -> "fine", good);
        nodes.until("both are completed", () -> bad.done && good.done);
        assertThat(bad.failure)
                .isInstanceOf(RaftException.QueryFailed.class)
                .hasCauseInstanceOf(StackOverflowError.class);
        assertThat(good.value).isEqualTo("fine");
        nodes.append(servers, SICK, "b");
        assertThat(nodes.failures).isEmpty();
    }

    @Test
    void anExceptionFromACompletionDoesNotAffectOthers() {
        RaftGroup leader = leader(SICK);
        List<Throwing> all = new ArrayList<>();
        for (int i = 0; i < 6; i++) {
            all.add(new Throwing());
        }
        leader.propose(Bytes.utf8("b"), all.get(0));
        Outcome written = propose(leader, "c");
        leader.read(all.get(1));
        leader.takeSnapshot(all.get(2));
        leader.changeMembers(ManualNodes.members(1, 2, 3), 1, all.get(3));
        servers.stream()
                .map(server -> server.group(SICK))
                .filter(group -> group != leader)
                .findFirst()
                .orElseThrow()
                .propose(Bytes.utf8("refused"), all.get(4));
        nodes.until(
                "all are reported",
                () -> written.done && all.subList(0, 5).stream().allMatch(one -> one.calls > 0));
        // Still waiting when the group is closed.
        nodes.link = (from, to, lane) -> false;
        leader.propose(Bytes.utf8("d"), all.get(5));
        Outcome lost = propose(leader, "e");
        nodes.run();
        servers.forEach(Node::die);
        assertThat(written.value).isEqualTo("abc");
        assertThat(lost.failure).isInstanceOf(RaftException.OutcomeUnknown.class);
        assertThat(all).allSatisfy(one -> assertThat(one.calls).isEqualTo(1));
        assertThat(nodes.failures).isEmpty();
    }

    @Test
    void anErrorInASnapshotReturnsThePermit() {
        nodes.append(servers, SICK, "!");
        Node server = servers.get(0);
        nodes.until(
                "it is applied",
                () -> server.group(SICK).status().lastApplied()
                        == leader(SICK).status().lastApplied());
        Outcome sick = new Outcome();
        server.group(SICK).takeSnapshot(sick);
        nodes.until("the group stops", () -> server.group(SICK).status().failure() != null);
        assertThat(sick.failure).isNotNull();
        Outcome sound = new Outcome();
        server.group(SOUND).takeSnapshot(sound);
        nodes.until("the other group has its snapshot", () -> sound.value != null);
        assertThat(nodes.failures).isEmpty();
    }

    @Test
    void anExceptionFromAListenerHasNoEffect() {
        RaftGroup leader = leader(SICK);
        leader.setListener((newLeader, term, ready) -> {
            throw new IllegalStateException("thrown by a listener");
        });
        nodes.append(servers, SICK, "b");
        assertThat(leader.status().failure()).isNull();
        assertThat(nodes.failures).isEmpty();
    }

    @Test
    void exhaustedMemoryStopsTheNode() {
        RaftGroup leader = leader(SICK);
        propose(leader, "memory");
        nodes.until("the server stops", () -> !nodes.failures.isEmpty());
        assertThat(nodes.failures.get(0)).hasRootCauseInstanceOf(OutOfMemoryError.class);
        assertThat(leader.status().failure()).isNull();
    }

    /** Hibernating followers rely on the server of their leader, which continues. */
    @Test
    void aHibernatingLeaderThatFailsIsReplaced() {
        Node server = servers.get(0);
        for (Node each : servers) {
            each.group(SICK).preferLeader(new ReplicaId(1, 1));
            each.group(SOUND).preferLeader(new ReplicaId(1, 1));
        }
        nodes.until("one server leads both", () -> server.leads(SICK) && server.leads(SOUND));
        nodes.append(servers, SICK, "!");
        nodes.until(
                "all groups hibernate",
                () -> servers.stream().allMatch(one -> one.node.status().hibernatingGroups() == 2));
        server.group(SICK).takeSnapshot(new Outcome());
        nodes.until("the leader stops", () -> server.group(SICK).status().failure() != null);
        nodes.until("another one leads", () -> servers.stream().anyMatch(one -> one.leads(SICK)));
        nodes.append(servers, SICK, "b");
        assertThat(nodes.failures).isEmpty();
    }

    /** Otherwise its data would stay, and the shard could not return to this server. */
    @Test
    void aFailedReplicaLearnsOfItsRemoval() {
        nodes.append(servers, SICK, "!");
        Node server =
                servers.stream().filter(one -> !one.leads(SICK)).findFirst().orElseThrow();
        SortedSet<ReplicaId> others = ManualNodes.members(1, 2, 3);
        others.remove(new ReplicaId(server.id, 1));
        nodes.until("it is applied", () -> server.group(SICK).status().lastApplied() > 2);
        server.group(SICK).takeSnapshot(new Outcome());
        nodes.until("the replica stops", () -> server.group(SICK).status().failure() != null);
        List<Long> reported = removalsOf(server.group(SICK));
        // No member knows the replica, so none reports the removal by itself.
        server.node.closeGroup(SOUND);
        boolean[] asked = {false};
        nodes.link = (from, to, lane) -> {
            asked[0] |= from == server.id;
            return asked[0] || to != server.id;
        };
        Outcome changed = new Outcome();
        leader(SICK).changeMembers(others, 1, changed);
        nodes.until("the group goes on without it", () -> changed.done);
        nodes.advance(5_000);
        assertThat(asked[0] || !reported.isEmpty()).isFalse();

        server.group(SICK).askWhetherRemoved(others);
        nodes.until("it knows of its removal", () -> !reported.isEmpty());
        nodes.advance(5_000);
        assertThat(reported).hasSize(1);
        List<Long> ofLaterListener = removalsOf(server.group(SICK));
        nodes.until("a later listener knows of it", () -> ofLaterListener.equals(reported));
        nodes.until(
                "the removal is acknowledged, so the group hibernates",
                () -> leader(SICK).status().role() == GroupStatus.Role.LEADER
                        && servers.stream()
                                .anyMatch(one ->
                                        one.leads(SICK) && one.node.status().hibernatingGroups() > 0));
        assertThat(nodes.failures).isEmpty();
    }

    /** The notice can arrive between the opening of a replica and the setting of its listener. */
    @Test
    void aLateListenerReceivesTheRemoval() {
        Node server =
                servers.stream().filter(one -> !one.leads(SOUND)).findFirst().orElseThrow();
        SortedSet<ReplicaId> others = ManualNodes.members(1, 2, 3);
        others.remove(new ReplicaId(server.id, 1));
        Outcome changed = new Outcome();
        leader(SOUND).changeMembers(others, 1, changed);
        nodes.until("the group goes on without it", () -> changed.done);
        nodes.advance(5_000);

        List<Long> reported = removalsOf(server.group(SOUND));
        nodes.advance(5_000);

        assertThat(reported).containsExactly(leader(SOUND).status().configurationIndex());
    }

    private static List<Long> removalsOf(RaftGroup group) {
        List<Long> reported = new ArrayList<>();
        group.setListener(new RaftGroup.GroupListener() {
            @Override
            public void leaderChanged(ReplicaId newLeader, long term, boolean ready) {}

            @Override
            public void removed(long configurationIndex) {
                reported.add(configurationIndex);
            }
        });
        return reported;
    }
}
