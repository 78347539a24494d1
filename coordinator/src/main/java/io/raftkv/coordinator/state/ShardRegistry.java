package io.raftkv.coordinator.state;

import io.raftkv.coordinator.wire.WireException;
import io.raftkv.coordinator.wire.WireReader;
import io.raftkv.coordinator.wire.WireWriter;
import io.raftkv.protocol.Genesis;
import io.raftkv.protocol.Migration;
import io.raftkv.protocol.Placement;
import io.raftkv.protocol.ServerId;
import io.raftkv.protocol.ShardMap;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.IntToLongFunction;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The shard map with its history, the known servers, and the genesis and placement of each opened shard.
 *
 * <p>The map says which group shall hold a shard. The data of an opened shard moves only by membership changes of its Raft group: the
 * shard's leader follows the map, and reports the placement. If a group leaves or gets other servers, its old servers keep their addresses
 * until they hold no shard any more.
 *
 * <p>Threads: the group's event loop.
 */
final class ShardRegistry {
    private final TreeMap<Long, ShardMap> history = new TreeMap<>();
    private final TreeMap<String, Long> servers = new TreeMap<>();
    /** The feature level that each server reported last, by id. */
    private final TreeMap<Long, Integer> levels = new TreeMap<>();

    private final TreeMap<Integer, Genesis> opened = new TreeMap<>();
    private final TreeMap<Integer, Placement> placed = new TreeMap<>();
    /** Addresses that are in no group any more but still hold shards, each with its former group. */
    private final TreeMap<String, Integer> draining = new TreeMap<>();

    /** Follows from the history; null until it is needed. */
    private @Nullable FormerServers former;

    private ShardRegistry() {}

    static ShardRegistry initial(int shards) {
        ShardRegistry control = new ShardRegistry();
        control.history.put(0L, new ShardMap(0, Collections.nCopies(shards, 0), new TreeMap<>()));
        return control;
    }

    ShardMap current() {
        return history.lastEntry().getValue();
    }

    int shards() {
        return current().shards();
    }

    /** Adds groups, or replaces the servers of existing groups. */
    void join(Command.JoinGroups command) {
        ShardMap map = current();
        TreeMap<String, Integer> owners = new TreeMap<>(draining);
        map.groups().forEach((gid, addresses) -> {
            if (!command.groups().containsKey(gid)) {
                addresses.forEach(address -> owners.put(Names.normalAddress(address), gid));
            }
        });
        command.groups().forEach((gid, addresses) -> {
            if (addresses.equals(map.groups().get(gid))) {
                throw Refusal.error("group " + gid + " exists already, with these servers");
            }
            for (String address : addresses) {
                checkFree(address, gid, owners.get(Names.normalAddress(address)));
            }
        });
        SortedMap<Integer, List<String>> groups = new TreeMap<>(map.groups());
        groups.putAll(command.groups());
        if (groups.size() > Limits.MAX_GROUPS) {
            throw Refusal.refused("there can be " + Limits.MAX_GROUPS + " groups");
        }
        spread(groups);
    }

    private void checkFree(String address, int gid, @Nullable Integer owner) {
        if (owner == null || owner == gid) {
            return;
        }
        if (draining.containsKey(Names.normalAddress(address))) {
            throw Refusal.refused("address " + address + " still holds shards of group " + owner
                    + ", which move away from it; wait until they have");
        }
        throw Refusal.error("address " + address + " belongs to group " + owner);
    }

    void leave(Command.LeaveGroups command) {
        SortedMap<Integer, List<String>> groups = new TreeMap<>(current().groups());
        for (int gid : command.gids()) {
            if (groups.remove(gid) == null) {
                throw Refusal.noSuchGroup(gid);
            }
        }
        if (groups.isEmpty() && !opened.isEmpty()) {
            throw Refusal.refused("the last group holds the data of " + numbered(opened.keySet())
                    + "; join another group before it leaves");
        }
        spread(groups);
    }

    private void spread(SortedMap<Integer, List<String>> groups) {
        change(1, Rebalancer.spread(current(), new TreeSet<>(groups.keySet())), groups);
    }

    void move(Command.MoveShard command) {
        ShardMap map = current();
        checkShard(command.shard());
        if (!map.groups().containsKey(command.gid())) {
            throw Refusal.noSuchGroup(command.gid());
        }
        List<Integer> gids = new ArrayList<>(map.gids());
        gids.set(command.shard(), command.gid());
        Migration running = map.layout().migrationOf(command.shard());
        if (running != null) {
            gids.set(running.source(), command.gid());
            gids.set(running.target(), command.gid());
        }
        change(1, gids, map.groups());
    }

    /** Begins or ends a migration. Returns whether the map has changed. */
    boolean changeLayout(Command.LayoutChange command) {
        ShardMap next = LayoutChanges.apply(current(), command);
        boolean isNew = next.version() > current().version();
        if (isNew) {
            change(next);
        }
        return isNew;
    }

    /** Releases the address of a server that has lost its data. */
    void replace(Command.ReplaceServer command) {
        if (!servers.containsKey(command.address())) {
            throw Refusal.error("no server is known at " + command.address());
        }
        levels.remove(servers.remove(command.address()));
        // Shards follow only newer maps. This map has the same addresses, but one address will belong to another
        // server.
        change(1, current().gids(), current().groups());
    }

    /** Puts a server in the place of another one in its group. */
    void substitute(String address, String successor) {
        SortedMap<Integer, List<String>> groups = new TreeMap<>(current().groups());
        groups.replaceAll((gid, group) -> group.stream()
                .map(given -> Names.normalAddress(given).equals(address) ? successor : given)
                .toList());
        change(1, current().gids(), groups);
    }

    /** Adds a group, changes its servers, or removes it if there are none. Shards change their group only in the first and the last case. */
    void regroup(int gid, List<String> addresses) {
        SortedMap<Integer, List<String>> groups = new TreeMap<>(current().groups());
        if (addresses.isEmpty()) {
            leave(new Command.LeaveGroups(List.of(gid)));
        } else if (groups.put(gid, addresses) == null) {
            join(new Command.JoinGroups(new TreeMap<>(Map.of(gid, addresses))));
        } else {
            change(1, current().gids(), groups);
        }
    }

    /** Skips versions of the map, because lost nodes may have issued them. */
    void skipVersions() {
        change(Limits.RECOVERY_GAP, current().gids(), current().groups());
    }

    private void change(int versions, List<Integer> gids, SortedMap<Integer, List<String>> groups) {
        change(new ShardMap(
                current().version() + versions, gids, groups, current().layout()));
    }

    private void change(ShardMap next) {
        current()
                .groups()
                .forEach((gid, addresses) -> addresses.forEach(a -> draining.put(Names.normalAddress(a), gid)));
        history.put(next.version(), next);
        former = null;
        long items = history.values().stream().mapToLong(ShardRegistry::items).sum();
        while (history.size() > Limits.MAX_MAP_VERSIONS || items > Limits.MAX_MAP_ITEMS && history.size() > 1) {
            items -= items(history.pollFirstEntry().getValue());
        }
        releaseDrained();
    }

    /** Returns the stored versions of the map. */
    Collection<ShardMap> maps() {
        return Collections.unmodifiableCollection(history.values());
    }

    /** Returns the number of shards, moved ranges and addresses in a map. */
    private static long items(ShardMap map) {
        return map.shards()
                + map.owners().moved().size()
                + map.groups().values().stream().mapToLong(List::size).sum();
    }

    /** Releases the addresses that are in no group and hold no shard. */
    private void releaseDrained() {
        current().groups().values().forEach(group -> group.forEach(a -> draining.remove(Names.normalAddress(a))));
        if (!draining.isEmpty()) {
            draining.keySet().retainAll(holders());
        }
    }

    /** Returns the addresses of the servers that hold an opened shard. */
    Set<String> holders() {
        Set<Long> ids = new TreeSet<>();
        voters().values().forEach(ids::addAll);
        Set<String> addresses = new TreeSet<>();
        servers.forEach((address, server) -> {
            if (ids.contains(server)) {
                addresses.add(address);
            }
        });
        return addresses;
    }

    /** Returns the ids of the servers that hold each opened shard. */
    SortedMap<Integer, Set<Long>> voters() {
        SortedMap<Integer, Set<Long>> voters = new TreeMap<>();
        opened.forEach((shard, genesis) -> voters.put(
                shard, genesis.voters().stream().map(Genesis.Voter::server).collect(Collectors.toSet())));
        placed.forEach(
                (shard, placement) -> voters.put(shard, placement.voters().keySet()));
        return voters;
    }

    /**
     * Returns whether an earlier map may have made the server at an address a voter, or may still do so, although no placement says that.
     * A placement lags behind its shard, and a leader behind the map. But no shard follows a map that is older than its placement.
     *
     * @param address one that is in no group
     * @param reached returns a version of the map whose servers a shard is known to have reached; 0 for none
     */
    boolean mayMoveTo(String address, IntToLongFunction reached) {
        if (former == null) {
            former = new FormerServers(history);
        }
        // An address without a server may be an earlier one of this server.
        return former.addresses().stream()
                .filter(earlier -> earlier.equals(address) || !servers.containsKey(earlier))
                .flatMap(earlier -> former.lastVersions(earlier).entrySet().stream())
                .anyMatch(last -> mayFollow(last.getKey(), last.getValue(), reached));
    }

    private boolean mayFollow(int shard, long version, IntToLongFunction reached) {
        Placement placement = placed.get(shard);
        return opened.containsKey(shard)
                && (placement == null || placement.mapVersion() <= version)
                && reached.applyAsLong(shard) <= version;
    }

    /** Returns the id of the server at each bound address. */
    Map<String, Long> ids() {
        return Collections.unmodifiableMap(servers);
    }

    /** Stores the placement that the leader of a shard reports, unless a newer one is known. */
    void place(Placement reported) {
        place(reported, servers::containsValue);
    }

    /** @param isBound whether a server has announced itself */
    void place(Placement reported, Predicate<Long> isBound) {
        checkShard(reported.shard());
        Genesis genesis = opened.get(reported.shard());
        if (genesis == null) {
            throw Refusal.error("shard " + reported.shard() + " was not opened");
        }
        if (reported.voters().keySet().stream().noneMatch(isBound)) {
            // The reporting leader is a voter, and its address is bound. A false placement would make servers delete
            // replicas.
            throw Refusal.error(
                    "shard " + reported.shard() + " cannot be on these servers: none of them has announced itself");
        }
        Placement known = placed.get(reported.shard());
        if (known == null || reported.isNewerThan(known)) {
            placed.put(reported.shard(), reported);
            releaseDrained();
        }
    }

    private static String numbered(Collection<Integer> shards) {
        int shown = 10;
        String numbers = String.join(
                ", ", shards.stream().limit(shown).map(String::valueOf).toList());
        String more = shards.size() > shown ? " and " + (shards.size() - shown) + " more" : "";
        return (shards.size() == 1 ? "shard " : "shards ") + numbers + more;
    }

    void bind(Command.BindServer command) {
        Long holder = servers.get(command.address());
        if (holder != null && holder == command.server()) {
            return;
        }
        if (holder != null) {
            throw new Refusal("ADDRESSBOUND " + command.address() + " belongs to server " + Long.toHexString(holder)
                    + ", not to " + Long.toHexString(command.server())
                    + "; start the server with the data folder it had, or at another address; if that folder is lost:"
                    + " raftkv ctl replace " + command.address());
        }
        String earlier = addressOf(command.server());
        if (earlier != null && isInUse(earlier)) {
            throw Refusal.refused("server " + Long.toHexString(command.server()) + " is known at " + earlier
                    + ", which a group names; start it there");
        }
        if (servers.size() >= Limits.MAX_SERVERS) {
            throw Refusal.refused("there can be " + Limits.MAX_SERVERS + " servers");
        }
        if (earlier != null) {
            servers.remove(earlier);
        }
        servers.put(command.address(), command.server());
    }

    /**
     * Prepares the {@link #bind} of a node: drops an unused server at its address, and gives the new address the place of the earlier one.
     *
     * @return whether the map has changed
     */
    boolean prepareAddress(Command.BindServer command, Predicate<String> isUp) {
        String address = command.address();
        String earlier = addressOf(command.server());
        if (address.equals(earlier) || earlier == null && isInUse(address)) {
            return false;
        } else if (isInUse(address)) {
            throw Refusal.refused(
                    address + " belongs to another server; start this node at " + earlier + ", or at a free address");
        } else if (earlier != null && isUp.test(earlier)) {
            // Otherwise a copy of a data folder would take the place of the original.
            throw Refusal.notReady(
                    "this node still has a session at " + earlier + "; if it runs there, this data folder is a copy");
        }
        if (servers.containsKey(address)) {
            levels.remove(servers.remove(address));
        }
        if (earlier == null) {
            return false;
        }
        servers.put(address, servers.remove(earlier));
        Integer formerGroup = draining.remove(earlier);
        if (formerGroup != null) {
            draining.put(address, formerGroup);
        }
        substitute(earlier, address);
        return true;
    }

    /** Stores the level of a bound server. Returns whether the server had reported another level, or none. */
    boolean setLevel(long server, int level) {
        Integer before = levels.put(server, level);
        return before == null || before != level;
    }

    /**
     * Returns the levels by address of the servers that a group names, that hold a shard, or that are connected. Other servers may have
     * been stopped for good.
     */
    SortedMap<String, Integer> levels(Set<String> connected) {
        Set<String> used = holders();
        used.addAll(connected);
        current().groups().values().forEach(group -> group.forEach(a -> used.add(Names.normalAddress(a))));
        SortedMap<String, Integer> known = new TreeMap<>();
        servers.forEach((address, server) -> {
            Integer level = levels.get(server);
            if (level != null && used.contains(address)) {
                known.put(address, level);
            }
        });
        return known;
    }

    private @Nullable String addressOf(long server) {
        return servers.entrySet().stream()
                .filter(bound -> bound.getValue() == server)
                .map(Map.Entry::getKey)
                .findFirst()
                .orElse(null);
    }

    private boolean isInUse(String address) {
        return current().groups().values().stream().anyMatch(group -> group.stream()
                        .anyMatch(a -> Names.normalAddress(a).equals(address)))
                || holders().contains(address);
    }

    /** @param leaseMs see {@link Genesis#leaseMs} */
    Genesis activate(Command.Activate command, int leaseMs) {
        checkShard(command.shard());
        Genesis written = opened.get(command.shard());
        if (written != null) {
            return written;
        }
        List<String> missing = new ArrayList<>();
        List<Genesis.Voter> voters = new ArrayList<>();
        for (String given : current().serversOf(command.shard())) {
            String address = Names.normalAddress(given);
            Long server = servers.get(address);
            if (server == null) {
                missing.add(address);
            } else {
                voters.add(new Genesis.Voter(server, Genesis.FIRST, address));
            }
        }
        if (!missing.isEmpty()) {
            throw Refusal.notReady(
                    "shard " + command.shard() + " waits for " + String.join(", ", missing) + ", not started yet");
        }
        if (voters.isEmpty()) {
            throw Refusal.notReady("shard " + command.shard() + " belongs to no group; join one");
        }
        Genesis genesis = new Genesis(command.shard(), Genesis.FIRST, voters, leaseMs);
        opened.put(command.shard(), genesis);
        return genesis;
    }

    /** Returns a version of the map, or the newest one if {@code version} is negative. */
    ShardMap query(long version) {
        if (version < 0) {
            return current();
        }
        ShardMap map = history.get(version);
        if (map == null) {
            throw Refusal.error("no map of version " + version + "; versions " + history.firstKey() + ".."
                    + history.lastKey() + " are kept");
        }
        return map;
    }

    /** A genesis record never changes, and is never removed. */
    long genesisVersion() {
        return opened.size();
    }

    /** A digest, so that all nodes have the same version without storing it. Only a newer placement replaces one. */
    long placementsVersion() {
        long digest = 0;
        for (Placement placement : placed.values()) {
            digest = mix(mix(mix(digest, placement.shard()), placement.generation()), placement.index());
        }
        return digest;
    }

    /** A digest, as {@link #placementsVersion}. */
    long serversVersion() {
        long digest = 0;
        for (Map.Entry<String, Long> bound : servers.entrySet()) {
            String address = bound.getKey();
            for (int i = 0; i < address.length(); i++) {
                digest = mix(digest, address.charAt(i));
            }
            digest = mix(digest, bound.getValue());
        }
        return digest;
    }

    private static long mix(long digest, long value) {
        long mixed = (digest + value + 1) * 0x9E3779B97F4A7C15L;
        return mixed ^ (mixed >>> 32);
    }

    RespValue genesisReply() {
        return RespValue.array(opened.values().stream().map(Genesis::toReply).toList());
    }

    RespValue genesisReply(int shard) {
        checkShard(shard);
        Genesis genesis = opened.get(shard);
        return genesis == null ? RespValue.array() : RespValue.array(genesis.toReply());
    }

    RespValue placementsReply() {
        return RespValue.array(placed.values().stream().map(Placement::toReply).toList());
    }

    RespValue serversReply() {
        return ServerId.toReply(servers);
    }

    private void checkShard(int shard) {
        if (shard < 0 || shard >= shards()) {
            throw Refusal.error("shard must be 0.." + (shards() - 1));
        }
    }

    ShardRegistry copy() {
        ShardRegistry copy = new ShardRegistry();
        copy.history.putAll(history);
        copy.servers.putAll(servers);
        copy.levels.putAll(levels);
        copy.opened.putAll(opened);
        copy.placed.putAll(placed);
        copy.draining.putAll(draining);
        return copy;
    }

    void write(WireWriter out) {
        out.list(history.values(), RecordCodec::write);
        out.list(servers.entrySet(), (o, bound) -> o.text(bound.getKey()).i64(bound.getValue()));
        out.list(levels.entrySet(), (o, reported) -> o.i64(reported.getKey()).u8(reported.getValue()));
        out.list(opened.values(), RecordCodec::write);
        out.list(placed.values(), RecordCodec::write);
        out.list(draining.entrySet(), (o, drains) -> o.text(drains.getKey()).i32(drains.getValue()));
    }

    static ShardRegistry read(WireReader in) {
        ShardRegistry control = new ShardRegistry();
        in.list(RecordCodec::shardMap).forEach(map -> control.history.put(map.version(), map));
        in.list(i -> Map.entry(i.text(), i.i64()))
                .forEach(bound -> control.servers.put(bound.getKey(), bound.getValue()));
        in.list(i -> Map.entry(i.i64(), i.u8()))
                .forEach(reported -> control.levels.put(reported.getKey(), reported.getValue()));
        in.list(RecordCodec::genesis).forEach(genesis -> control.opened.put(genesis.shard(), genesis));
        in.list(RecordCodec::placement).forEach(placement -> control.placed.put(placement.shard(), placement));
        in.list(i -> Map.entry(i.text(), i.i32()))
                .forEach(drains -> control.draining.put(drains.getKey(), drains.getValue()));
        if (control.history.isEmpty()) {
            throw new WireException("a state without a shard map");
        }
        return control;
    }

    /** Returns whether a stored map has more than {@link #write} writes. */
    boolean hasLayouts() {
        return history.values().stream().anyMatch(map -> !map.layout().isFounding());
    }

    void writeLayouts(WireWriter out) {
        history.values().forEach(map -> RecordCodec.write(out, map.layout()));
    }

    void readLayouts(WireReader in) {
        history.replaceAll((version, map) -> new ShardMap(version, map.gids(), map.groups(), RecordCodec.layout(in)));
    }
}
