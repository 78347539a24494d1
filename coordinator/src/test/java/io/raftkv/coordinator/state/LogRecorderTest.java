package io.raftkv.coordinator.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.config.PlacementSettings;
import io.raftkv.coordinator.state.Command.TakePeriod.Rule;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.protocol.Placement;
import io.raftkv.protocol.ShardMap;
import io.raftkv.protocol.ShardRouting;
import io.raftkv.raft.Bytes;
import io.raftkv.resp.RespValue;
import io.raftkv.testkit.RecordedLog;
import io.raftkv.testkit.Releases;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/** Records the log of a coordinator for a release. Each kind of command succeeds in it. {@link ReleasedLogTest} replays it. */
@EnabledIfSystemProperty(named = "record", matches = ".+")
class LogRecorderTest {
    private static final int LEVEL = FeatureLevel.NEWEST;
    private static final int RANDOM_COMMANDS = 5_000;

    private final StateFixture fixture = ReleasedLogTest.foundedAt(LEVEL);
    private final List<RecordedLog.Step> steps = new ArrayList<>();
    private final Set<Class<?>> succeeded = new HashSet<>();

    @Test
    void record() throws IOException {
        addLifeOfACluster();
        Random random = new Random(1);
        for (int i = 0; i < RANDOM_COMMANDS; i++) {
            long lastSession = fixture.state.sessions().stream()
                    .mapToLong(ServiceSession::id)
                    .max()
                    .orElse(1);
            var base =
                    new RandomCommands.Base(LEVEL - 1, Math.max(1, lastSession - 50), Math.max(0, mapVersion() - 10));
            Command command = RandomCommands.next(random, ReleasedLogTest.SHARDS, base);
            // A recovery ends all sessions. The snapshot must have some.
            if (!(command instanceof Command.RecoverNodes) || i < RANDOM_COMMANDS / 4) {
                add(command);
            }
        }
        addRecipesAndNodes();
        addMarksOfPeriods();
        assertThat(kinds(Command.class).filter(kind -> !succeeded.contains(kind)))
                .as("commands that have never succeeded")
                .containsExactly(Command.Refuse.class);
        new RecordedLog(steps, fixture.snapshot())
                .write(Releases.file(System.getProperty("record"), ReleasedLogTest.FILE));
    }

    private static Stream<Class<?>> kinds(Class<?> type) {
        return type.isSealed()
                ? Stream.of(type.getPermittedSubclasses())
                        .flatMap(LogRecorderTest::kinds)
                        .distinct()
                : Stream.of(type);
    }

    /** Adds what random commands seldom reach. */
    private void addLifeOfACluster() {
        for (int server = 1; server <= 5; server++) {
            must(new Command.BindServer(":" + server, server, LEVEL));
            must(new Command.DescribeServer(server, new PlacementSettings("z" + server % 3, server == 4)));
        }
        must(new Command.JoinGroups(new TreeMap<>(Map.of(1, List.of(":1", ":2", ":3")))));
        must(new Command.ForceJoin(new Command.JoinGroups(new TreeMap<>(Map.of(2, List.of(":5"))))));
        for (int shard = 0; shard < ReleasedLogTest.SHARDS; shard++) {
            must(new Command.Activate(shard));
        }
        long spare = must(new Command.OpenSession(ShardRouting.SERVICE, 2_000))
                .asList()
                .get(0)
                .asLong();
        must(new Command.JoinMember(spare, 0, Bytes.utf8(":4")));
        must(new Command.ReplaceDead(mapVersion(), ":1", ":4", "dead"));
        must(new Command.PlaceShard(new Placement(
                0, 1, 9, mapVersion(), new TreeMap<>(Map.of(2L, 1L, 3L, 1L, 4L, 1L)), new TreeMap<>(Map.of(1L, 1L)))));
        must(new Command.SetBalance("balance", "on"));
        must(new Command.PlannedMove(mapVersion(), 1, 2, "full"));
        long split =
                must(new Command.PlannedSplit(mapVersion(), 0, 100, "large")).asLong();
        must(new Command.EndMigration(split, false, List.of(100, 200)));
        long merge = must(new Command.MergeShard(ReleasedLogTest.SHARDS, 0)).asLong();
        must(new Command.EndMigration(merge, true, List.of(100, 200)));
        must(new Command.UpdateNode(new Node(1, ":102", 0, LEVEL)));
        must(new Command.NoteBackup(5_000));
        must(new Command.RaiseCounters(1L << 40, 1_000, new TreeMap<>(Map.of("restored", 7))));
        must(new Command.RemoveService("restored"));
    }

    /** Follows the random commands, so that the snapshot has a full semaphore, data of members, periods, and nodes with each goal. */
    private void addRecipesAndNodes() {
        for (int member = 0; member < 3; member++) {
            long session =
                    must(new Command.OpenSession("jobs", 2_000)).asList().get(0).asLong();
            must(new Command.JoinWithData(
                    new Command.JoinMember(session, member, Bytes.utf8("host:" + member)), Bytes.utf8("data")));
            must(new Command.ShareLock(new Command.JoinQueue(session, 1, new Role(false, "permits"), Bytes.EMPTY), 2));
            must(new Command.BeginPeriod("jobs", "job" + member % 2, 60_000, member == 1));
        }
        for (int node = 31; node <= 35; node++) {
            must(new Command.BindNode(new Command.BindServer(":" + node, node, LEVEL)));
        }
        must(new Command.PlaceNodes(mapVersion(), 9, List.of(":31", ":32"), "place", "wanted"));
        must(new Command.BindNode(new Command.BindServer(":41", 31, LEVEL))); // Another address.
        for (NodeGoal goal : NodeGoal.values()) {
            must(new Command.SetNodeGoal(":" + (33 + goal.ordinal()), goal));
        }
    }

    /** Leaves a period that is done, and one that still has its token. */
    private void addMarksOfPeriods() {
        long session =
                must(new Command.OpenSession("jobs", 2_000)).asList().get(0).asLong();
        var claim = new Command.ShareLock(new Command.JoinQueue(session, 1, new Role(false, "job"), Bytes.EMPTY), 1);
        long token = must(new Command.TryLock(claim)).asList().get(0).asLong();
        for (Rule rule : Rule.values()) {
            RespValue period = must(new Command.TakePeriod("jobs", rule.name(), 60_000, false, rule, token));
            if (rule != Rule.WHOLE) {
                must(new Command.EndPeriod(
                        "jobs", rule.name(), period.asList().get(2).asLong(), token, rule == Rule.ONCE));
            }
        }
    }

    private long mapVersion() {
        return ShardMap.of(fixture.state.map(-1)).version();
    }

    private RespValue must(Command command) {
        RespValue result = add(command);
        assertThat(result.isError()).as("%s: %s", command, result).isFalse();
        return result;
    }

    private RespValue add(Command command) {
        Bytes bytes = CommandCodec.encode(command);
        long timeMs = 1_000L * (steps.size() + 1);
        RespValue result = fixture.apply(timeMs, bytes);
        steps.add(new RecordedLog.Step(command.toString(), timeMs, bytes.toArray(), result.toBytes()));
        if (!result.isError()) {
            succeeded.add(command.getClass());
        }
        return result;
    }
}
