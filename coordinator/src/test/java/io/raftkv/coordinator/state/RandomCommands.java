package io.raftkv.coordinator.state;

import io.raftkv.config.PlacementSettings;
import io.raftkv.protocol.Fence;
import io.raftkv.protocol.KeySlot;
import io.raftkv.protocol.Placement;
import io.raftkv.protocol.SettingEdit;
import io.raftkv.protocol.SettingSource;
import io.raftkv.raft.Bytes;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** Produces random commands on a small number of objects, so that many commands interact. */
public final class RandomCommands {
    private RandomCommands() {}

    /** Where the numbers of commands begin: feature levels of processes, ids of sessions, and versions of the shard map. */
    record Base(int level, long session, long mapVersion) {}

    public static Command next(RandomGenerator random, int shards) {
        return next(random, shards, new Base(1, 1, 0));
    }

    static Command next(RandomGenerator random, int shards, Base base) {
        String service = "s" + random.nextInt(3);
        long session = base.session + random.nextInt(60);
        int gid = 1 + random.nextInt(5);
        return switch (random.nextInt(53)) {
            case 0, 1 -> new Command.OpenSession(service, 200 + random.nextInt(1_000));
            case 2 -> new Command.CloseSession(session);
            case 3 -> new Command.ExpireSessions(List.of(session, session + 1));
            case 4 -> new Command.JoinMember(session, random.nextInt(4), Bytes.utf8("host:" + random.nextInt(9)));
            case 5, 6 -> new Command.Elect(session, random.nextInt(500));
            case 7 -> randomSlot(random, service, session);
            case 8 -> randomSlot(random, service, session);
            case 9 -> joinGroups(gid, random);
            case 10 -> new Command.LeaveGroups(List.of(gid));
            case 11 -> new Command.MoveShard(random.nextInt(shards + 1), gid);
            case 12 ->
                new Command.BindServer(
                        ":" + (1 + random.nextInt(20)), 1L + random.nextInt(20), base.level + random.nextInt(2));
            case 13, 14 -> new Command.Activate(random.nextInt(shards));
            case 15 -> new Command.ReplaceServer(":" + (1 + random.nextInt(20)));
            case 16 -> changeNodes(random, base);
            case 17 -> new Command.CompleteNodeChange(random.nextInt(40), List.of(1L + random.nextInt(4), 5L));
            case 18 -> new Command.UpdateNode(node(random, base));
            case 19 -> new Command.RecoverNodes(List.of(1L + random.nextInt(4)));
            case 20 -> new Command.Refuse("REFUSED for reason " + random.nextInt(9));
            case 21 -> new Command.RaiseLevel();
            case 22, 23 -> new Command.SetUser(user(random), line(random), "on #" + random.nextInt(2));
            case 24 -> new Command.DeleteUsers(List.of(user(random), user(random)));
            case 25 -> new Command.StartSession(new Command.OpenSession(service, 200), 1 + random.nextInt(30));
            case 26 -> new Command.SetSlotInSession(session, randomSlot(random, service, session));
            case 27, 28 -> changeSlot(random, service, session);
            case 29 -> new Command.LeaveMember(session);
            case 30, 31 ->
                new Command.JoinQueue(
                        session,
                        random.nextInt(3),
                        new Role(random.nextBoolean(), "r" + random.nextInt(2)),
                        Bytes.utf8("label"));
            case 32 -> new Command.LeaveQueue(session, random.nextInt(3));
            case 33 ->
                random.nextBoolean()
                        ? new Command.RemoveService(service)
                        : new Command.ChangeSettings(new TreeMap<>(Map.of(service, "" + random.nextInt(3))));
            case 52 ->
                new Command.EditSettings(
                        random.nextInt(4),
                        List.of(new SettingEdit(service, "1", new SettingSource(SettingSource.Kind.LINE, "a b"))));
            case 34 ->
                new Command.DescribeServer(
                        1L + random.nextInt(20), new PlacementSettings("z" + random.nextInt(4), random.nextBoolean()));
            case 35 -> new Command.ForceJoin((Command.JoinGroups) joinGroups(gid, random));
            case 36 ->
                new Command.ReplaceDead(
                        random.nextInt(9), ":" + (1 + random.nextInt(3)), ":" + (1 + random.nextInt(3)), "dead");
            case 37 -> new Command.SetReplaceAfter(1_000L * random.nextInt(3));
            case 38, 39, 40, 41 -> balance(random, shards, gid, base);
            case 42 ->
                new Command.ShareLock(
                        new Command.JoinQueue(
                                session, random.nextInt(3), new Role(false, "r" + random.nextInt(2)), Bytes.EMPTY),
                        1 + random.nextInt(3));
            case 43 ->
                new Command.JoinWithData(
                        new Command.JoinMember(session, random.nextInt(2), Bytes.utf8("host:" + random.nextInt(9))),
                        Bytes.utf8("data " + random.nextInt(3)));
            case 44 ->
                new Command.BeginPeriod(
                        service, "j" + random.nextInt(3), 1 + random.nextInt(500_000), random.nextBoolean());
            case 45 ->
                new Command.BindNode(new Command.BindServer(
                        ":" + (1 + random.nextInt(20)), 1L + random.nextInt(20), base.level + random.nextInt(2)));
            case 46 -> new Command.SetNodeGoal(":" + (1 + random.nextInt(20)), NodeGoal.values()[random.nextInt(3)]);
            case 47 ->
                new Command.PlaceNodes(
                        base.mapVersion + random.nextInt(20),
                        gid,
                        random.nextBoolean() ? List.of() : List.of(":" + (1 + random.nextInt(20))),
                        "place",
                        "wanted");
            case 48 ->
                new Command.TryLock(new Command.ShareLock(
                        new Command.JoinQueue(
                                session, random.nextInt(3), new Role(false, "r" + random.nextInt(2)), Bytes.EMPTY),
                        1 + random.nextInt(3)));
            case 49 ->
                new Command.TakePeriod(
                        service,
                        "j" + random.nextInt(3),
                        1 + random.nextInt(500_000),
                        random.nextBoolean(),
                        Command.TakePeriod.Rule.values()[random.nextInt(3)],
                        random.nextInt(3));
            case 50 ->
                new Command.EndPeriod(
                        service, "j" + random.nextInt(3), random.nextInt(3), random.nextInt(3), random.nextBoolean());
            default -> placeShard(random, shards);
        };
    }

    private static Command balance(RandomGenerator random, int shards, int gid, Base base) {
        int shard = random.nextInt(shards + 2);
        int slot = random.nextInt(KeySlot.SLOTS);
        long version = base.mapVersion + random.nextInt(20);
        return switch (random.nextInt(8)) {
            case 0 -> new Command.SplitShard(shard, slot);
            case 1 -> new Command.MergeShard(shard, random.nextInt(shards));
            case 2 -> new Command.CancelMigration(shard);
            case 3 -> new Command.EndMigration(version, random.nextBoolean(), List.of(slot / 2, slot));
            case 4 -> new Command.SetBalance("balance", random.nextBoolean() ? "on" : "advise");
            case 5 -> new Command.UnpinShard(shard);
            case 6 -> new Command.PlannedSplit(version, shard, slot, "large");
            default -> new Command.PlannedMove(version, shard, gid, "full");
        };
    }

    private static Command changeSlot(RandomGenerator random, String service, long session) {
        Bytes text = random.nextInt(3) == 0 ? null : Bytes.utf8("text " + random.nextInt(100));
        return new Command.ChangeSlot(
                service,
                random.nextInt(text == null ? 0 : Command.ChangeSlot.FIRST_FREE, 20),
                text,
                random.nextInt(4) == 0 ? random.nextInt(2) : Command.ChangeSlot.ANY_VERSION,
                random.nextBoolean() ? session : 0,
                random.nextInt(8) == 0 ? 1 : 0,
                random.nextInt(8) == 0);
    }

    private static String user(RandomGenerator random) {
        return "user" + random.nextInt(3);
    }

    private static @Nullable String line(RandomGenerator random) {
        return random.nextBoolean() ? null : "on #" + random.nextInt(2);
    }

    private static Command changeNodes(RandomGenerator random, Base base) {
        Node joins = random.nextInt(3) == 0 ? null : node(random, base);
        return new Command.ChangeNodes(joins, joins == null || random.nextBoolean() ? 1 + random.nextInt(9) : 0);
    }

    private static Node node(RandomGenerator random, Base base) {
        return new Node(
                1 + random.nextInt(9),
                "host:" + (1 + random.nextInt(9)),
                random.nextInt(3),
                base.level + random.nextInt(2));
    }

    private static Command.SetSlot randomSlot(RandomGenerator random, String service, long session) {
        return new Command.SetSlot(
                service,
                random.nextInt(20),
                Bytes.utf8("text " + random.nextInt(100)),
                random.nextInt(4) == 0 ? new Command.EpochClaim(session, random.nextInt(500)) : null,
                random.nextInt(4) == 0 ? new Fence(1, random.nextInt(30)) : null,
                random.nextInt(8) == 0);
    }

    private static Command placeShard(RandomGenerator random, int shards) {
        SortedMap<Long, Long> voters = new TreeMap<>();
        SortedMap<Long, Long> retired = new TreeMap<>();
        for (int i = 0; i < 3; i++) {
            voters.put(1L + random.nextInt(20), 2L);
            retired.put(1L + random.nextInt(20), 1L);
        }
        return new Command.PlaceShard(
                new Placement(random.nextInt(shards), 1, random.nextInt(100), random.nextInt(9), voters, retired));
    }

    private static Command joinGroups(int gid, RandomGenerator random) {
        SortedMap<Integer, List<String>> groups = new TreeMap<>();
        groups.put(gid, List.of(":" + (1 + random.nextInt(10)), ":" + (11 + random.nextInt(10))));
        return new Command.JoinGroups(groups);
    }
}
