package io.raftkv.coordinator.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.config.HostPort;
import io.raftkv.coordinator.state.Command;
import io.raftkv.coordinator.state.CommandCodec;
import io.raftkv.coordinator.state.CoordinatorState;
import io.raftkv.coordinator.state.Node;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.protocol.KeySlot;
import io.raftkv.protocol.Migration;
import io.raftkv.protocol.Placement;
import io.raftkv.protocol.Plan;
import io.raftkv.protocol.ServerLoad;
import io.raftkv.protocol.ServerReport;
import io.raftkv.protocol.ShardLoad;
import io.raftkv.protocol.ShardMap;
import io.raftkv.protocol.ShardRouting;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.sim.world.ManualLoop;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * The real state machine and planner on virtual time, with modelled groups of three servers. Each hash slot has bytes and requests. Splits and
 * moves take a few seconds.
 */
final class LoadedCluster {
    static final long MIB = 1 << 20;

    /** So many requests per second keep a core busy. */
    static final long CORE = 100_000;

    private static final int SERVERS = 3;

    final long[] bytes = new long[KeySlot.SLOTS];
    final long[] requests = new long[KeySlot.SLOTS];
    final CoordinatorState state;
    final PlanExecutor planner;

    /** All maps that the planner has made. */
    final List<ShardMap> decided = new ArrayList<>();

    /** The time of the planner in each second. */
    final List<Long> roundNanos = new ArrayList<>();

    /** Whether splits end without moving a slot. */
    boolean splitsFail;

    /** The id of a server that sends no reports, or 0. */
    long silent;

    private final ManualLoop loop = new ManualLoop();
    private final SplittableRandom random;
    private final Map<Integer, Long> capacities = new TreeMap<>();

    /** The group that holds each opened shard. */
    private final Map<Integer, Integer> holders = new TreeMap<>();

    private long seconds;

    LoadedCluster(int shards, long seed) {
        random = new SplittableRandom(seed);
        state = new CoordinatorState(
                shards, 0, List.of(new Node(1, ":1", 0, FeatureLevel.NEWEST)), CoordinatorState.Observer.NONE);
        planner = new PlanExecutor(new FakeGroup(loop, state), state, new FakePeers());
        planner.leading(true);
    }

    RespValue apply(Command command) {
        RespValue result =
                state.apply(new EntryInfo(1, loop.wallClockMs(), loop.wallClockMs()), CommandCodec.encode(command));
        assertThat(result.isError()).as("%s: %s", command, result).isFalse();
        return result;
    }

    void set(String name, Object value) {
        apply(new Command.SetBalance(name, value.toString()));
    }

    /** Adds groups whose servers have these capacities. */
    void join(long... capacitiesMiB) {
        SortedMap<Integer, List<String>> groups = new TreeMap<>();
        for (long capacity : capacitiesMiB) {
            int gid = capacities.size() + 1;
            capacities.put(gid, capacity * MIB);
            groups.put(gid, serversOf(gid).mapToObj(this::start).toList());
        }
        apply(new Command.JoinGroups(groups));
    }

    private static LongStream serversOf(int gid) {
        return LongStream.range(0, SERVERS).map(place -> 10L * gid + place);
    }

    private static String addressOf(long server) {
        return "10.0." + server / 10 + "." + (server % 10 + 1) + ":7001";
    }

    private String start(long server) {
        apply(new Command.BindServer(addressOf(server), server, FeatureLevel.NEWEST));
        long session = apply(new Command.OpenSession(ShardRouting.SERVICE, 2_000))
                .asList()
                .get(0)
                .asLong();
        apply(new Command.JoinMember(session, 0, Bytes.utf8(addressOf(server))));
        return addressOf(server);
    }

    /** Spreads so much data over all slots. */
    void fill(long mib) {
        Arrays.fill(bytes, mib * MIB / KeySlot.SLOTS);
    }

    ShardMap map() {
        return state.inventory().map();
    }

    Plan plan() {
        return Plan.of(planner.plan().toReply());
    }

    List<String> steps() {
        return plan().steps().stream()
                .map(step -> step.action() + ": " + step.reason())
                .toList();
    }

    List<String> done() {
        return plan().done().stream()
                .map(done -> done.action() + ": " + done.reason())
                .toList();
    }

    void run(int count) {
        for (int i = 0; i < count; i++) {
            loop.advanceMs(1_000);
            if (seconds++ % 2 == 0) {
                follow(map());
                reports().stream().filter(report -> report.server() != silent).forEach(planner::add);
            }
            long version = map().version();
            long begin = System.nanoTime();
            planner.tick();
            roundNanos.add(System.nanoTime() - begin);
            ShardMap after = map();
            if (after.version() != version) {
                decided.add(after);
            }
        }
    }

    /** Runs until the planner has done nothing for so many seconds. */
    void runUntilQuiet(int quietSeconds) {
        for (int before = -1; before < decided.size(); run(quietSeconds)) {
            before = decided.size();
            assertThat(before).as("actions").isLessThan(1_000);
        }
    }

    /** Opens new shards, and ends some of the moves and splits. */
    private void follow(ShardMap map) {
        for (int shard = 0; shard < map.shards(); shard++) {
            int gid = map.gids().get(shard);
            Integer holder = holders.putIfAbsent(shard, gid);
            if (holder == null) {
                apply(new Command.Activate(shard));
            } else if (holder != gid && random.nextBoolean()) {
                holders.put(shard, gid);
                SortedMap<Long, Long> voters = new TreeMap<>();
                serversOf(gid).forEach(server -> voters.put(server, 1L));
                apply(new Command.PlaceShard(new Placement(shard, 1, seconds, map.version(), voters, new TreeMap<>())));
            }
        }
        for (Migration migration : map.layout().migrations()) {
            if (random.nextBoolean()) {
                List<Integer> bounds = map.owners().runsOf(migration.source()).stream()
                        .filter(run -> !splitsFail && run.last() >= migration.firstSlot())
                        .flatMap(run -> Stream.of(Math.max(run.first(), migration.firstSlot()), run.last()))
                        .toList();
                apply(new Command.EndMigration(migration.id(), false, bounds));
            }
        }
    }

    /** Returns the report of each server. The CPU time has a noise of 10 %. */
    List<ServerReport> reports() {
        Map<Integer, List<Integer>> slots = new HashMap<>();
        map().owners().runs().forEach(run -> IntStream.rangeClosed(run.first(), run.last())
                .forEach(slots.computeIfAbsent(run.shard(), shard -> new ArrayList<>())::add));
        Map<Long, List<ServerReport.Shard>> led = new HashMap<>();
        Map<Integer, Long> data = new HashMap<>();
        holders.forEach((shard, gid) -> {
            ShardLoad load = loadOf(slots.getOrDefault(shard, List.of()));
            data.merge(gid, load.bytes(), Long::sum);
            led.computeIfAbsent(10L * gid + shard % SERVERS, server -> new ArrayList<>())
                    .add(new ServerReport.Shard(
                            shard, seconds, serversOf(gid).boxed().toList(), load));
        });
        List<ServerReport> reports = new ArrayList<>();
        capacities.forEach((gid, capacity) -> serversOf(gid).forEach(server -> {
            List<ServerReport.Shard> shards = led.getOrDefault(server, List.of());
            long served =
                    shards.stream().mapToLong(shard -> shard.load().requests()).sum();
            long held = data.getOrDefault(gid, 0L);
            ServerLoad load =
                    new ServerLoad(capacity, held, held, false, 1, (int) (served * random.nextInt(950, 1_050) / CORE));
            reports.add(new ServerReport(server, HostPort.parse(addressOf(server)), "", shards, load));
        }));
        return reports;
    }

    private ShardLoad loadOf(List<Integer> slots) {
        ShardLoad.Cut byLoad = cut(slots, requests);
        return new ShardLoad(
                sum(slots, bytes),
                sum(slots, requests),
                cut(slots, bytes),
                byLoad,
                byLoad.percent() == 0 && !byLoad.cause().isEmpty() ? "hot" : "");
    }

    private static long sum(List<Integer> slots, long[] weights) {
        long sum = 0;
        for (int slot : slots) {
            sum += weights[slot];
        }
        return sum;
    }

    private static ShardLoad.Cut cut(List<Integer> slots, long[] weights) {
        long all = sum(slots, weights);
        long below = 0;
        long gain = 0;
        int best = -1;
        for (int slot : slots) {
            if (Math.min(below, all - below) > gain) {
                gain = Math.min(below, all - below);
                best = slot;
            }
            below += weights[slot];
        }
        return all == 0 ? ShardLoad.Cut.UNKNOWN : new ShardLoad.Cut(best, (int) (100 * gain / all), "one slot");
    }
}
