package io.raftkv.coordinator.state;

import io.raftkv.config.PlacementSettings;
import io.raftkv.coordinator.wire.WireException;
import io.raftkv.coordinator.wire.WireReader;
import io.raftkv.coordinator.wire.WireWriter;
import io.raftkv.protocol.Feature;
import io.raftkv.protocol.FeatureLevels;
import io.raftkv.protocol.SettingValues;
import io.raftkv.protocol.ShardRouting;
import io.raftkv.protocol.UserLines;
import io.raftkv.raft.Bytes;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The whole replicated state, and its form in snapshots.
 *
 * <pre>
 * u32 magic "RKCS" | u8 version | u8 level | i64 level changed | i64 next session
 * | from version 2 on: i64 last token, i64 last event of removed services, i64 last backup, i64 version of the settings, settings, planner
 * | sessions | services | shard registry | from version 3 on: the slot layout of each map, balancing
 * | from version 4 on: periods, nodes | from version 5 on: sources of settings
 * | members | users, if they were ever changed
 * </pre>
 *
 * <p>Clusters write version 2 from {@link Feature#SERVICES} on, and version 3 once they have split, merged or pinned a shard, or changed a
 * setting of the balance. They write version 4 from {@link Feature#RECIPES} on, and version 5 from {@link Feature#SETTING_SOURCES} on.
 *
 * <p>Threads: the group's event loop; a copy belongs to its creator.
 */
final class StateData {
    private static final int MAGIC = 0x524b4353;
    private static final int WITH_LAYOUTS = 3;
    private static final int WITH_PERIODS = 4;
    private static final int WITH_SOURCES = 5;

    final TreeMap<Long, ServiceSession> sessions = new TreeMap<>();
    final TreeMap<String, Service> services = new TreeMap<>();
    // These two follow from the sessions, so neither copies nor snapshots contain them.
    private final Map<MemberAddress, TreeSet<Long>> addresses = new HashMap<>();
    long memberDataBytes;

    ShardRegistry shards;
    CoordinatorMembers members;
    UserLines users = UserLines.NONE;
    SettingValues settings = SettingValues.NONE;
    PlannerState planner = new PlannerState();
    Periods periods = new Periods();
    NodeRegistry nodes = new NodeRegistry();
    long nextSession = 1;
    /** The last fencing token of any election or lock. */
    long lastToken;
    /** The highest number of an event of a removed service. New services continue here, so no version of a slot returns. */
    long lastRemovedEvent;
    /** When the last complete backup began, in ms since 1970; 0 if there was none. */
    long lastBackupMs;
    /** The feature level of the cluster, which never falls. */
    int level;
    /** See {@link io.raftkv.protocol.FeatureLevels#changedMs}. */
    long levelChangedMs;

    StateData(ShardRegistry shards, CoordinatorMembers members) {
        this.shards = shards;
        this.members = members;
        this.level = members.lowestLevel();
    }

    private record MemberAddress(String service, Bytes address) {}

    /** Notes the address of a session, if it has one. */
    void addAddress(ServiceSession session) {
        ServiceSession.Member member = session.member();
        if (member != null) {
            addresses
                    .computeIfAbsent(new MemberAddress(session.service(), member.address()), key -> new TreeSet<>())
                    .add(session.id());
            memberDataBytes += member.data().length();
        }
    }

    /** Reverses {@link #addAddress}. Returns whether another session of the service still has the address. */
    boolean removeAddress(ServiceSession session, ServiceSession.Member member) {
        memberDataBytes -= member.data().length();
        return addresses.computeIfPresent(
                        new MemberAddress(session.service(), member.address()),
                        (key, ids) -> ids.remove(session.id()) && ids.isEmpty() ? null : ids)
                != null;
    }

    /** Returns the newest session with an address, or null. Its data count. */
    @Nullable
    ServiceSession newestAt(String service, Bytes address) {
        TreeSet<Long> ids = addresses.get(new MemberAddress(service, address));
        return ids == null ? null : sessions.get(ids.last());
    }

    /** Returns the levels of the cluster and its processes. */
    FeatureLevels levels() {
        SortedMap<String, Integer> nodes = new TreeMap<>();
        members.all().forEach(node -> nodes.put(node.address(), node.level()));
        Set<String> connected = sessions.values().stream()
                .map(session -> session.member() == null
                        ? ""
                        : session.member().address().toUtf8())
                .collect(Collectors.toSet());
        return new FeatureLevels(level, nodes, shards.levels(connected), levelChangedMs);
    }

    /** Returns whether the KV server at an address has a session. */
    boolean isUp(String address) {
        return addresses.containsKey(new MemberAddress(ShardRouting.SERVICE, Bytes.utf8(address)));
    }

    Inventory inventory() {
        SortedMap<String, Integer> gids = new TreeMap<>();
        shards.ids().keySet().forEach(address -> gids.put(address, 0));
        shards.current()
                .groups()
                .forEach((gid, group) -> group.forEach(address -> gids.put(Names.normalAddress(address), gid)));
        Set<String> holders = shards.holders();
        SortedMap<String, Inventory.Server> servers = new TreeMap<>();
        gids.forEach((address, gid) -> {
            Long id = shards.ids().get(address);
            PlacementSettings placement = planner.of(id);
            boolean isUp = isUp(address);
            NodeGoal goal = nodes.goalOf(id);
            boolean isWilling = goal == null ? placement.spare() : goal == NodeGoal.SERVE;
            boolean isSpare = isWilling && isUp && gid == 0 && !holders.contains(address);
            servers.put(
                    address,
                    new Inventory.Server(
                            address,
                            id == null ? 0 : id,
                            gid,
                            placement.zone(),
                            isSpare,
                            isUp,
                            placement.spare(),
                            goal));
        });
        return new Inventory(
                shards.current(),
                servers,
                shards.current().shardsByGroup(),
                shards.voters(),
                planner.replaceAfterMs,
                planner.balancing);
    }

    /** Returns a copy, which shares only immutable objects. */
    StateData copy() {
        StateData copy = new StateData(shards.copy(), members.copy());
        copy.sessions.putAll(sessions);
        services.forEach((name, service) -> copy.services.put(name, service.copy()));
        copy.users = users;
        copy.settings = settings;
        copy.planner = planner.copy();
        copy.periods = periods.copy();
        copy.nodes = nodes.copy();
        copy.nextSession = nextSession;
        copy.lastToken = lastToken;
        copy.lastRemovedEvent = lastRemovedEvent;
        copy.lastBackupMs = lastBackupMs;
        copy.level = level;
        copy.levelChangedMs = levelChangedMs;
        return copy;
    }

    private static int versionAt(int level) {
        if (Feature.SETTING_SOURCES.isIn(level)) {
            return WITH_SOURCES;
        }
        return Feature.RECIPES.isIn(level) ? WITH_PERIODS : Feature.SERVICES.isIn(level) ? 2 : 1;
    }

    void write(WireWriter out) {
        int version = Math.max(versionAt(level), shards.hasLayouts() || planner.hasBalancing() ? WITH_LAYOUTS : 1);
        out.i32(MAGIC).u8(version).u8(level).i64(levelChangedMs).i64(nextSession);
        if (Feature.SERVICES.isIn(level)) {
            out.i64(lastToken).i64(lastRemovedEvent).i64(lastBackupMs).i64(settings.version());
            RecordCodec.write(out, settings.values());
            planner.write(out);
        }
        out.list(sessions.values(), (o, session) -> session.write(o, level));
        out.list(services.entrySet(), (o, service) -> service.getValue().write(o.text(service.getKey()), level));
        shards.write(out);
        if (version >= WITH_LAYOUTS) {
            shards.writeLayouts(out);
            planner.writeBalancing(out);
        }
        if (version >= WITH_PERIODS) {
            periods.write(out, level);
            nodes.write(out);
        }
        if (version >= WITH_SOURCES) {
            out.list(settings.sources().entrySet(), (o, source) -> o.text(source.getKey())
                    .text(source.getValue().format()));
        }
        members.write(out);
        if (users.version() > 0) {
            RecordCodec.write(out, users);
        }
    }

    static StateData decode(byte[] bytes) {
        WireReader in = new WireReader(bytes);
        int magic = in.i32();
        int version = in.u8();
        int level = in.u8();
        boolean addsLayouts = version == WITH_LAYOUTS && Feature.SPLITS.isIn(level) && !Feature.RECIPES.isIn(level);
        if (magic != MAGIC || version != versionAt(level) && !addsLayouts) {
            throw new WireException("no coordinator state of version " + versionAt(level) + ": it begins with "
                    + Integer.toHexString(magic) + ", version " + version);
        }
        long levelChangedMs = in.i64();
        long nextSession = in.i64();
        long lastToken = version == 1 ? 0 : in.i64();
        long lastRemovedEvent = version == 1 ? 0 : in.i64();
        long lastBackupMs = version == 1 ? 0 : in.i64();
        SettingValues settings =
                version == 1 ? SettingValues.NONE : new SettingValues(in.i64(), RecordCodec.settings(in));
        PlannerState planner = version == 1 ? new PlannerState() : PlannerState.read(in);
        TreeMap<Long, ServiceSession> sessions = new TreeMap<>();
        in.list(i -> ServiceSession.read(i, level)).forEach(session -> sessions.put(session.id(), session));
        TreeMap<String, Service> services = new TreeMap<>();
        in.list(i -> Map.entry(i.text(), Service.read(i, level)))
                .forEach(service -> services.put(service.getKey(), service.getValue()));
        ShardRegistry shards = ShardRegistry.read(in);
        if (version >= WITH_LAYOUTS) {
            shards.readLayouts(in);
            planner.readBalancing(in);
        }
        Periods periods = version >= WITH_PERIODS ? Periods.read(in, level) : new Periods();
        NodeRegistry nodes = version >= WITH_PERIODS ? NodeRegistry.read(in) : new NodeRegistry();
        if (version >= WITH_SOURCES) {
            settings = new SettingValues(
                    settings.version(),
                    settings.values(),
                    RecordCodec.map(in, WireReader::text, RecordCodec::settingSource));
        }
        StateData data = new StateData(shards, CoordinatorMembers.read(in));
        if (in.rest().hasRemaining()) {
            data.users = RecordCodec.users(in);
        }
        in.end();
        data.settings = settings;
        data.planner = planner;
        data.periods = periods;
        data.nodes = nodes;
        data.nextSession = nextSession;
        data.lastToken = lastToken;
        data.lastRemovedEvent = lastRemovedEvent;
        data.lastBackupMs = lastBackupMs;
        data.level = level;
        data.levelChangedMs = levelChangedMs;
        data.sessions.putAll(sessions);
        sessions.values().forEach(data::addAddress);
        data.services.putAll(services);
        return data;
    }
}
