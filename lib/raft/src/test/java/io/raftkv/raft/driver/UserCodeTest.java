package io.raftkv.raft.driver;

import static io.raftkv.raft.sim.careless.Unchecked.raise;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNullPointerException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.Completion;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.ReadMode;
import io.raftkv.raft.ResultCodec;
import io.raftkv.raft.SmallStateMachine;
import io.raftkv.raft.StateMachine;
import io.raftkv.raft.driver.ManualNodes.Node;
import io.raftkv.raft.driver.ManualNodes.Outcome;
import io.raftkv.raft.replica.RaftObserver;
import io.raftkv.raft.sim.world.SimDisk;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** What user code throws or does has only the effect that the manual names. */
class UserCodeTest {
    private static final long GROUP = 1;

    private final ManualNodes nodes = new ManualNodes();
    private final List<Node> servers = new ArrayList<>();
    private final List<Hooked> machines = new ArrayList<>();
    private Node leading;
    private RaftGroup leader;
    private RaftGroup follower;

    /** A text to which commands append. Each method first runs the hook with its name. */
    private static final class Hooked implements SmallStateMachine, ResultCodec {
        final StringBuilder text = new StringBuilder();
        final Map<String, Runnable> hooks = new HashMap<>();
        final StringBuilder announced = new StringBuilder();

        void throwsIn(String method, Throwable thrown) {
            hooks.put(method, () -> raise(thrown));
        }

        private <T> T after(String method, T result) {
            hooks.getOrDefault(method, () -> {}).run();
            return result;
        }

        @Override
        public Object apply(EntryInfo entry, Bytes command) {
            return Bytes.utf8(text.append(after("apply", command.toUtf8())).toString());
        }

        @Override
        public void lookAhead(List<Bytes> commands) {
            after("lookAhead", commands).forEach(command -> announced.append(command.toUtf8()));
        }

        @Override
        public byte[] save() {
            return after("save", Bytes.utf8(text.toString()).toArray());
        }

        @Override
        public void restore(byte[] state) {
            text.replace(0, text.length(), Bytes.wrap(state).toUtf8());
        }

        @Override
        public boolean canApply(Bytes command) {
            return after("canApply", true);
        }

        @Override
        public ResultCodec resultCodec() {
            return after("resultCodec", this);
        }

        @Override
        public Bytes encode(Object result) {
            return after("encode", (Bytes) result);
        }

        @Override
        public Object decode(Bytes bytes) {
            return after("decode", bytes);
        }
    }

    static Stream<Named<Throwable>> throwables() {
        Exception cycle = new Exception("one");
        cycle.initCause(new Exception("other", cycle));
        Throwable mute = new IOException() {
            @Override
            public String getMessage() {
                throw new IllegalStateException("no text");
            }
        };
        return Stream.of(
                Named.of("checked", new IOException("as asked")),
                Named.of("neither exception nor error", new Throwable("as asked")),
                Named.of("its own cause", cycle),
                Named.of("without a text", mute));
    }

    private static Completion then(Runnable task) {
        return new Completion() {
            @Override
            public void succeeded(Object result) {
                task.run();
            }

            @Override
            public void failed(RaftException failure) {
                task.run();
            }
        };
    }

    @BeforeEach
    void start() throws IOException {
        for (long id = 1; id <= 3; id++) {
            servers.add(nodes.new Node(id, new SimDisk(id), RaftObserver.NONE));
            machines.add(new Hooked());
            servers.get((int) id - 1).open(GROUP, machines.get((int) id - 1), 1, 2, 3);
        }
        nodes.append(servers, GROUP, "-");
        nodes.until("all apply", () -> machines.stream().allMatch(machine -> machine.text.length() == 1));
        leading = servers.stream().filter(node -> node.leads(GROUP)).findFirst().orElseThrow();
        leader = leading.group(GROUP);
        follower = servers.get((int) leading.id % 3).group(GROUP);
    }

    private Hooked machine(RaftGroup group) {
        return machines.get((int) group.self().server() - 1);
    }

    private Outcome forward(String command) {
        Outcome outcome = new Outcome();
        follower.forward(Bytes.utf8(command), outcome);
        nodes.run();
        return outcome;
    }

    private void assertAllHave(String text) {
        nodes.advance(500);
        assertThat(machines).allSatisfy(machine -> assertThat(machine.text).hasToString(text));
        assertThat(servers)
                .allSatisfy(
                        node -> assertThat(node.group(GROUP).status().failure()).isNull());
        assertThat(nodes.failures).isEmpty();
    }

    @ParameterizedTest
    @MethodSource("throwables")
    void aCompletionThatThrowsSkipsNoCommand(Throwable thrown) {
        leader.propose(Bytes.utf8("a"), then(() -> raise(thrown)));
        assertThat(nodes.propose(leader, "b").value).isEqualTo(Bytes.utf8("-ab"));
        assertAllHave("-ab");
    }

    @Test
    void eachCommandIsAnnouncedBeforeItIsApplied() {
        Hooked machine = machine(follower);
        List<Integer> ahead = new ArrayList<>();
        machine.hooks.put("apply", () -> ahead.add(machine.announced.length() - machine.text.length()));
        String text = "abcde".repeat(20);
        text.chars().forEach(letter -> leader.propose(Bytes.utf8(Character.toString(letter)), new Outcome()));

        assertAllHave("-" + text);
        assertThat(machine.announced).hasToString("-" + text);
        assertThat(ahead).allMatch(commands -> commands >= 1).contains(32);
    }

    @ParameterizedTest
    @MethodSource("throwables")
    void aLookAheadThatThrowsHasNoEffect(Throwable thrown) {
        machine(follower).throwsIn("lookAhead", thrown);
        nodes.append(servers, GROUP, "a");

        assertAllHave("-a");
    }

    @ParameterizedTest
    @MethodSource("throwables")
    void applyThatThrowsStopsItsReplica(Throwable thrown) {
        machine(follower).throwsIn("apply", thrown);
        nodes.append(servers, GROUP, "a");
        nodes.advance(500);
        assertThat(follower.status().failure().index())
                .isEqualTo(leader.status().lastApplied());
        assertThat(follower.status().whyNoLeader()).startsWith("this replica has stopped");
        assertThat(nodes.failures).isEmpty();
    }

    @ParameterizedTest
    @MethodSource("throwables")
    void aQueryThatThrowsFailsItsRead(Throwable thrown) {
        Outcome failing = new Outcome();
        Outcome next = new Outcome();
        leader.read(ReadMode.LEADER, () -> raise(thrown), failing);
        leader.read(ReadMode.LEADER, () -> 1, next);
        assertAllHave("-");
        assertThat(failing.failure).isInstanceOf(RaftException.QueryFailed.class);
        assertThat(next.value).isEqualTo(1);
    }

    @ParameterizedTest
    @MethodSource("throwables")
    void aListenerThatThrowsHasNoEffect(Throwable thrown) {
        leader.setListener((now, term, ready) -> raise(thrown));
        leader.transferLeadership(follower.self());
        nodes.until("the follower leads", follower::isLeader);
        assertAllHave("-");
    }

    @ParameterizedTest
    @MethodSource("throwables")
    void forwardingEndsWhateverTheStateMachineThrows(Throwable thrown) {
        machine(follower).throwsIn("decode", thrown);
        assertThat(forward("a").failure).isInstanceOf(RaftException.OutcomeUnknown.class);
        machine(leader).throwsIn("encode", thrown);
        assertThat(forward("b").failure).isInstanceOf(RaftException.OutcomeUnknown.class);
        machine(leader).throwsIn("canApply", thrown);
        assertThat(forward("c").failure).isInstanceOf(RaftException.Busy.class);
        assertAllHave("-ab");
    }

    @ParameterizedTest
    @MethodSource("throwables")
    void aSnapshotEndsWhateverTheStateMachineThrows(Throwable thrown) {
        machine(leader).throwsIn("save", thrown);
        Outcome snapshot = new Outcome();
        leader.takeSnapshot(snapshot);
        nodes.run();
        assertThat(snapshot.failure)
                .isInstanceOf(thrown instanceof Exception ? RaftException.Busy.class : RaftException.Stopped.class);
        assertThat(nodes.failures).isEmpty();
    }

    @Test
    void aFatalErrorInAQueryEndsAllReadsAndTheServer() {
        List<Outcome> reads = List.of(new Outcome(), new Outcome());
        reads.forEach(read -> leader.read(ReadMode.LEADER, () -> raise(new InternalError("as asked")), read));
        nodes.run();
        assertThat(reads).allMatch(read -> read.failure != null);
        assertThat(nodes.failures).hasSize(1);
    }

    @Test
    void aGroupCanBeOpenedAfterItsStateMachineHasThrown() throws IOException {
        Hooked failing = new Hooked();
        failing.throwsIn("resultCodec", new IOException("as asked"));
        assertThatThrownBy(() -> leading.open(2, failing, leading.id)).hasMessage("as asked");
        nodes.until("the group has a leader", leading.open(2, new Hooked(), leading.id)::isLeader);
    }

    @Test
    void nullIsRefusedBeforeItReachesTheGroup() {
        assertThatNullPointerException().isThrownBy(() -> leader.propose(Bytes.utf8("a"), null));
        assertThatNullPointerException().isThrownBy(() -> follower.forward(Bytes.utf8("a"), null));
        assertThatNullPointerException().isThrownBy(() -> leader.read(null, () -> 1, new Outcome()));
        assertThatNullPointerException().isThrownBy(() -> leader.takeSnapshot(null));
        assertThatNullPointerException().isThrownBy(() -> leader.transferLeadership(null));
        assertAllHave("-");
    }

    @Test
    void applyDoesNotSeeTheInterruptFlagOfACompletion() {
        machine(leader).hooks.put("apply", () -> assertThat(
                        Thread.currentThread().isInterrupted())
                .isFalse());
        leader.propose(Bytes.utf8("a"), then(Thread.currentThread()::interrupt));
        try {
            nodes.propose(leader, "b");
            assertAllHave("-ab");
            assertThat(Thread.currentThread().isInterrupted()).isFalse();
        } finally {
            Thread.interrupted();
        }
    }

    @Test
    void votersMayHaveAnOrderOfTheirOwn() throws IOException {
        nodes.new Node(4, new SimDisk(4), RaftObserver.NONE).open(GROUP, new Hooked());
        Outcome change = new Outcome();
        leader.changeMembers(new TreeSet<>(ManualNodes.members(1, 2, 3, 4)).descendingSet(), 1, change);
        nodes.until("the change ends", () -> change.done);
        assertThat(change.failure).isNull();
        assertAllHave("-");
    }

    @Test
    void saveMayReturnTheArrayThatCommandsChange() throws IOException {
        byte[] state = {1};
        StateMachine.FrozenState frozen = new SmallStateMachine() {
            @Override
            public Object apply(EntryInfo entry, Bytes command) {
                return ++state[0];
            }

            @Override
            public byte[] save() {
                return state;
            }

            @Override
            public void restore(byte[] saved) {
                state[0] = saved[0];
            }
        }.freeze();
        state[0]++;
        ByteArrayOutputStream written = new ByteArrayOutputStream();
        frozen.writeTo(written);
        assertThat(written.toByteArray()).containsExactly(1);
    }

    @Test
    void aCompletionMayCloseItsGroupWhileTheGroupFails() {
        List<String> ended = new ArrayList<>();
        nodes.link = (from, to, lane) -> false;
        for (String call : List.of("first", "second")) {
            leader.changeMembers(ManualNodes.members(1, 2, 3, 4), 1, then(() -> {
                ended.add(call);
                leading.node.closeGroup(GROUP);
            }));
        }
        machine(leader).throwsIn("save", new AssertionError("as asked"));
        leader.takeSnapshot(new Outcome());
        nodes.run();
        assertThat(ended).containsExactlyInAnyOrder("first", "second");
        assertThat(nodes.failures).isEmpty();
    }

    @Test
    void aDropEndsIfTheDiskFails() {
        leading.disk.failNext(SimDisk.Operation.WRITE, 1);
        CompletableFuture<Void> dropped = leading.node.dropGroup(GROUP).toCompletableFuture();
        nodes.run();
        assertThatThrownBy(() -> dropped.getNow(null)).hasCauseInstanceOf(RaftException.Stopped.class);
    }
}
