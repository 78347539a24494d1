package io.raftkv.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.DurableState;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.ResultCodec;
import io.raftkv.raft.SmallStateMachine;
import io.raftkv.raft.StateMachine;
import io.raftkv.raft.driver.ManualNodes.Node;
import io.raftkv.raft.replica.RaftObserver;
import io.raftkv.raft.session.SessionCommand;
import io.raftkv.raft.session.SessionMachine;
import io.raftkv.raft.session.SessionReply;
import io.raftkv.raft.sim.world.SimDisk;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.PushbackInputStream;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Replicas that start with another wrapper, or that meet a feature or a faulty codec. */
class ChangedProgramTest {
    private static final long GROUP = 1;
    private static final ResultCodec NUMBERS = new ResultCodec() {
        @Override
        public Bytes encode(Object result) {
            return Bytes.utf8(Long.toString((Long) result));
        }

        @Override
        public Object decode(Bytes bytes) {
            return Long.valueOf(bytes.toUtf8());
        }
    };

    private final ManualNodes nodes = new ManualNodes();
    private final Map<Long, Node> running = new TreeMap<>();
    private final Map<Long, Journal> journals = new TreeMap<>();
    /** The stored records and text of each server, if the state is on disk. */
    private final Map<Long, Map<Bytes, Bytes>> stores = new TreeMap<>();

    private boolean isDurable;
    private Set<String> supported = Set.of();

    private final class Journal implements SmallStateMachine, DurableState {
        private static final Bytes TEXT = Bytes.utf8("text");

        private final Set<String> known = supported;
        private final Map<Bytes, Bytes> store;
        String text = "";
        Set<String> features = Set.of();

        Journal(Map<Bytes, Bytes> store) {
            this.store = store;
        }

        @Override
        public Object apply(EntryInfo entry, Bytes command) {
            text += command.toUtf8();
            return (long) text.length();
        }

        @Override
        public boolean supports(String feature) {
            return known.contains(feature);
        }

        @Override
        public void featuresChanged(Set<String> enabled) {
            features = enabled;
        }

        @Override
        public ResultCodec resultCodec() {
            return NUMBERS;
        }

        @Override
        public byte[] save() {
            return Bytes.utf8(text).toArray();
        }

        @Override
        public void restore(byte[] state) {
            text = Bytes.wrap(state).toUtf8();
        }

        @Override
        public void clear() {
            text = "";
            store.clear();
        }

        @Override
        public DurableState durableState() {
            return isDurable ? this : null;
        }

        @Override
        public Map<Bytes, Bytes> records() {
            Map<Bytes, Bytes> records = new HashMap<>(store);
            text = Objects.requireNonNullElse(records.remove(TEXT), Bytes.EMPTY).toUtf8();
            return records;
        }

        @Override
        public void commit(Map<Bytes, Bytes> changed) {
            store.putAll(changed);
            store.put(TEXT, Bytes.utf8(text));
            store.values().removeIf(Bytes::isEmpty);
        }

        @Override
        public void sync() {}

        @Override
        public void close() {}
    }

    /** Starts servers, or restarts them with their disks. */
    private void start(UnaryOperator<StateMachine> wrapper, long... servers) throws IOException {
        for (long server : servers) {
            Node old = running.get(server);
            if (old != null) {
                old.die();
                old.disk.kill();
            }
            running.put(
                    server, nodes.new Node(server, old == null ? new SimDisk(server) : old.disk, RaftObserver.NONE));
            journals.put(server, new Journal(stores.computeIfAbsent(server, none -> new HashMap<>())));
            running.get(server).open(GROUP, wrapper.apply(journals.get(server)), 1, 2, 3);
        }
    }

    private static StateMachine bare(StateMachine machine) {
        return machine;
    }

    private static StateMachine withSessions(StateMachine machine) {
        return new SessionMachine(machine, NUMBERS);
    }

    private static StateMachine withAddedSessions(StateMachine machine) {
        return SessionMachine.addedTo(machine, NUMBERS);
    }

    private RaftGroup group(long server) {
        return running.get(server).group(GROUP);
    }

    private RaftGroup replica(boolean leads) {
        nodes.advance(5000);
        return running.keySet().stream()
                .map(this::group)
                .filter(group -> group.isLeader() == leads)
                .findFirst()
                .orElseThrow();
    }

    private <T> T get(CompletionStage<T> stage) {
        nodes.until("the call ends", stage.toCompletableFuture()::isDone);
        return stage.toCompletableFuture().join();
    }

    private void append(String text) {
        get(replica(true).propose(Bytes.utf8(text)));
    }

    private String failureOf(long server) {
        nodes.until("replica " + server + " stops", () -> group(server).status().failure() != null);
        return group(server).status().failure().toString();
    }

    private void awaitText(String text) {
        nodes.until(
                "all have " + text, () -> journals.values().stream().allMatch(journal -> journal.text.equals(text)));
        assertThat(nodes.failures).isEmpty();
    }

    private void takeSnapshots() {
        nodes.advance(1000);
        running.keySet().forEach(server -> get(group(server).takeSnapshot()));
    }

    @Test
    void sessionsAroundALogWithoutThemStopTheReplicasAndLoseNothing() throws IOException {
        start(ChangedProgramTest::bare, 1, 2, 3);
        append("abc");

        start(ChangedProgramTest::withSessions, 3);
        assertThat(failureOf(3)).contains("without sessions", "SessionMachine.addedTo");
        start(ChangedProgramTest::withSessions, 1, 2, 3);
        for (int i = 0; i < 1000; i++) {
            running.keySet().forEach(server -> group(server).propose(SessionCommand.plain(Bytes.utf8("x"))));
            nodes.advance(10);
        }
        assertThat(running.keySet())
                .filteredOn(server -> group(server).status().failure() != null)
                .hasSizeGreaterThan(1);

        start(ChangedProgramTest::bare, 1, 2, 3);
        append("d");
        awaitText("abcd");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void sessionsAroundAStateWithoutThemAreRefusedAtTheStart(boolean onDisk) throws IOException {
        isDurable = onDisk;
        start(ChangedProgramTest::bare, 1, 2, 3);
        append("a");
        takeSnapshots();

        assertThatThrownBy(() -> start(ChangedProgramTest::withSessions, 3))
                .hasMessageContaining("SessionMachine.addedTo");
        start(ChangedProgramTest::bare, 3);
        awaitText("a");
    }

    @Test
    void aGroupWithSessionsRefusesBareCommands() throws IOException {
        start(ChangedProgramTest::withSessions, 1, 2, 3);

        assertThatThrownBy(() -> append("a")).hasCauseInstanceOf(RaftException.CannotApply.class);
        assertThatThrownBy(() -> get(replica(false).forward(Bytes.utf8("b"))))
                .hasCauseInstanceOf(RaftException.CannotApply.class);
        get(replica(false).forward(SessionCommand.plain(Bytes.utf8("c"))));
        awaitText("c");
    }

    /** The leaders of earlier releases have appended such commands. */
    @Test
    void bareCommandsAmongSessionCommandsAreSkippedAsBefore() throws IOException {
        start(ChangedProgramTest::bare, 1, 2, 3);
        append("skipped");
        get(replica(true).propose(SessionCommand.plain(Bytes.utf8("a"))));
        append("skipped");

        start(ChangedProgramTest::withSessions, 1, 2, 3);
        get(replica(true).propose(SessionCommand.plain(Bytes.utf8("b"))));
        awaitText("ab");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void sessionsAreAddedToARunningGroup(boolean onDisk) throws IOException {
        isDurable = onDisk;
        Bytes numbered = SessionCommand.openingCommand(7, 1, 1, Bytes.utf8("!"));
        start(ChangedProgramTest::bare, 1, 2, 3);
        for (long server = 1; server <= 3; server++) {
            assertThat(get(replica(false).forward(Bytes.utf8("a")))).isEqualTo(server);
            takeSnapshots();
            start(ChangedProgramTest::withAddedSessions, server);
        }
        assertThatThrownBy(() -> get(replica(true).propose(numbered)))
                .hasCauseInstanceOf(RaftException.CannotApply.class);

        get(replica(true).enable(SessionMachine.FEATURE));
        assertThat(get(replica(false).forward(numbered)))
                .isEqualTo(new SessionReply(SessionReply.Status.EXECUTED, 0, 4L));
        takeSnapshots();
        start(ChangedProgramTest::withAddedSessions, 1, 2, 3);
        assertThat(get(replica(true).propose(numbered)))
                .isEqualTo(new SessionReply(SessionReply.Status.REPEATED, 0, 4L));
        append("b");
        awaitText("aaa!b");
        assertThatThrownBy(() -> start(ChangedProgramTest::bare, 1)).hasMessageContaining("the feature \"sessions\"");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aReplicaStopsAtAFeatureThatItLacksAndContinuesAfterItsUpgrade(boolean bySnapshot) throws IOException {
        start(ChangedProgramTest::bare, 1, 2, 3);
        assertThatThrownBy(() -> get(replica(true).enable("json"))).hasCauseInstanceOf(RaftException.CannotApply.class);
        nodes.link = (from, to, lane) -> from != 3 && to != 3;
        supported = Set.of("json");
        start(ChangedProgramTest::bare, 1, 2);
        get(replica(true).enable("json"));
        String text = "a".repeat(bySnapshot ? 3000 : 1);
        append(text);
        if (bySnapshot) {
            takeSnapshots();
        }

        nodes.link = (from, to, lane) -> true;
        assertThat(failureOf(3)).contains("the feature \"json\"");
        assertThat(journals.get(3L).text).isEmpty();
        start(ChangedProgramTest::bare, 3);
        awaitText(text);
        assertThat(journals.get(3L).features).containsExactly("json");
    }

    @Test
    void aResultThatTheCodecRefusesFailsOneCall() throws IOException {
        start(machine -> new SessionMachine(machine, ResultCodec.BYTES), 1, 2, 3);
        Bytes numbered = SessionCommand.openingCommand(7, 1, 1, Bytes.utf8("a"));

        SessionReply reply = (SessionReply) get(replica(false).forward(numbered));
        assertThat(reply.status()).isEqualTo(SessionReply.Status.RESULT_DROPPED);
        assertThat(reply.result()).asString().contains("codec", "ClassCastException");
        assertThat(get(replica(true).propose(numbered)))
                .isEqualTo(new SessionReply(SessionReply.Status.RESULT_DROPPED, 0, null));
        assertThatThrownBy(() -> get(replica(false).forward(SessionCommand.plain(Bytes.utf8("b")))))
                .hasMessageContainingAll("was applied", "result codec", "java.lang.Long");
        awaitText("ab");
    }

    /** docs/internals/format.md describes these bytes. */
    @Test
    void featuresKeepTheirBytes() throws IOException {
        String mark = "f5a3c16e9b2d4087d1e64b7f38c09a52";
        byte[] stored = HexFormat.of().parseHex(mark + "01" + "0161" + "026263" + "00");
        Features features = Features.NONE.with("bc").with("a");

        assertThat(HexFormat.of().formatHex(Features.command("a").toArray())).isEqualTo(mark + "61");
        assertThat(features.encode()).isEqualTo(stored);
        assertThat(Features.read(new PushbackInputStream(new ByteArrayInputStream(stored), Features.MARK_BYTES)))
                .isEqualTo(features);
        assertThat(Features.NONE.encode()).isEmpty();
    }
}
