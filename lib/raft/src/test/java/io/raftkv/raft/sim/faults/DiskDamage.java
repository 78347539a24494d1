package io.raftkv.raft.sim.faults;

import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.sim.RunCounters;
import io.raftkv.raft.sim.RunSettings;
import io.raftkv.raft.sim.cluster.SimServer;
import io.raftkv.raft.sim.world.SimDisk;
import io.raftkv.raft.sim.world.SimWorld;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.LongStream;

/**
 * Damages the disks of servers: flips bits, and restores older copies. In most runs only a minority of the disks is
 * damaged at a time, so that all data can be repaired.
 *
 * <p>In the newest log file, only records that a later record proves to be durable are damaged. Damage behind them
 * looks like a torn tail; see docs/operate/recovery.md.
 */
public final class DiskDamage {
    /** Which disks of a run may be damaged. */
    public enum Extent {
        /** Damage is one fault among others. */
        SOMETIMES,
        /** A minority of the disks is damaged again and again. All damage must be repaired. */
        MINORITY,
        /** One disk at a time is damaged again and again, while groups with at least three voters change their members. */
        DURING_CHANGES,
        /** Any disks are damaged. Groups may lose their leader forever, but no reply may be wrong. */
        ANY
    }

    private static final int LOG_HEADER_BYTES = 80;
    private static final int RECORD_HEADER_BYTES = 32;

    private final SimWorld world;
    private final List<SimServer> servers;
    private final RunSettings settings;
    private final RunCounters counters;
    private final Set<Integer> damaged = new TreeSet<>();
    /** The servers whose disks have been damaged at any time. */
    private final Set<Integer> everDamaged = new TreeSet<>();

    private final DiskBackups copies;

    public DiskDamage(SimWorld world, List<SimServer> servers, RunSettings settings, RunCounters counters) {
        this.world = world;
        this.servers = servers;
        this.settings = settings;
        this.counters = counters;
        this.copies = new DiskBackups(world, servers);
    }

    DiskBackups backups() {
        return copies;
    }

    boolean isFrequent() {
        return settings.damage() != Extent.SOMETIMES;
    }

    boolean permits(SimServer victim) {
        return settings.damage() == Extent.ANY || isOfMinority(victim);
    }

    private boolean isOfMinority(SimServer victim) {
        damaged.removeIf(id -> isSound(servers.get(id - 1)));
        int most = settings.damage() == Extent.DURING_CHANGES ? 1 : (settings.firstVoters() - 1) / 2;
        return damaged.contains(victim.id()) || damaged.size() < most;
    }

    /** Restores an older copy of the disk if its peers can detect that. Returns whether it did. */
    boolean rollBack(SimServer victim) {
        SimDisk.Image image = isOfMinority(victim) ? copies.detectableCopy(victim) : null;
        if (image != null) {
            restore(victim, image);
        }
        return image != null;
    }

    /** Restores {@code image} on the disk of the server. */
    void restore(SimServer victim, SimDisk.Image image) {
        world.trace(() -> victim + " is restored from an older copy");
        victim.restoreDisk(image);
        markDamaged(victim);
    }

    /**
     * Returns whether a replica of the server may report data loss. A running replica may do so only if its disk is not
     * repaired yet.
     */
    public boolean mayReportDataLoss(int server, boolean runs) {
        return (runs ? damaged : everDamaged).contains(server);
    }

    private void markDamaged(SimServer victim) {
        damaged.add(victim.id());
        everDamaged.add(victim.id());
    }

    private boolean isSound(SimServer server) {
        return isSoundAsMember(server) && !server.node().isRecovering();
    }

    private boolean isSoundAsMember(SimServer server) {
        return server.isUp()
                && copies.hasAllEpochs(server)
                && LongStream.rangeClosed(1, settings.groups()).allMatch(group -> isSound(server, group));
    }

    /** Returns whether the server has all data of a group, or is no member. The mark of a dropped replica stays on disk. */
    private boolean isSound(SimServer server, long group) {
        boolean isMember = servers.stream()
                .filter(other -> other.isUp() && other.node().group(group) != null)
                .flatMap(other -> other.node().group(group).status().configuration().members().stream())
                .anyMatch(member -> member.server() == server.id());
        boolean isMarked = server.disk().durableNames("recovery").contains(String.format("%016x", group));
        RaftGroup open = server.node().group(group);
        return !isMember || (!isMarked && open != null && !open.status().isRecovering());
    }

    /** A replica whose invitation was truncated has never been a member. It waits, and no leader sends it anything. */
    public boolean isRepaired() {
        damaged.removeIf(id -> isSound(servers.get(id - 1)));
        return damaged.stream().allMatch(id -> isSoundAsMember(servers.get(id - 1)));
    }

    /** Flips some bits on the disk of a stopped server. */
    void flipBits(SimServer victim) {
        List<String> files = files(victim.disk());
        if (files.isEmpty()) {
            return;
        }
        markDamaged(victim);
        counters.damagedDisks++;
        String path = files.get(world.random.nextInt(files.size()));
        int[] range = range(victim.disk(), path);
        for (int flips = 1 + world.random.nextInt(3); flips > 0 && range[0] < range[1]; flips--) {
            int offset = range[0] + world.random.nextInt(range[1] - range[0]);
            world.trace(() -> "a bit flips on " + victim + " in " + path + " at " + offset);
            victim.disk().flipBit(path, offset, world.random.nextInt(8));
        }
    }

    /** Flips a bit in the newest snapshot of a group on the disk of a running server. */
    void damageSnapshot(SimServer victim, long group) {
        String folder = String.format("snapshots/%016x", group);
        List<String> names = victim.disk().durableNames(folder).stream()
                .filter(name -> name.endsWith(".snap"))
                .sorted()
                .toList();
        if (names.isEmpty()) {
            return;
        }
        markDamaged(victim);
        counters.damagedDisks++;
        String path = folder + "/" + names.get(names.size() - 1);
        int offset = world.random.nextInt(victim.disk().durableContent(path).length);
        world.trace(() -> "a bit flips on " + victim + ", which is running, in " + path + " at " + offset);
        victim.disk().flipBit(path, offset, world.random.nextInt(8));
    }

    private static List<String> files(SimDisk disk) {
        List<String> files = new ArrayList<>();
        disk.durableNames("log").stream()
                .filter(name -> name.endsWith(".wal"))
                .forEach(name -> files.add("log/" + name));
        for (String group : disk.list("snapshots")) {
            disk.durableNames("snapshots/" + group).stream()
                    .filter(name -> name.endsWith(".snap"))
                    .forEach(name -> files.add("snapshots/" + group + "/" + name));
        }
        files.removeIf(path -> !disk.exists(path)); // Deleted, but not durably.
        return files;
    }

    private static int[] range(SimDisk disk, String path) {
        byte[] content = disk.durableContent(path);
        boolean isNewestLog = path.startsWith("log/")
                && disk.durableNames("log").stream()
                        .filter(name -> name.endsWith(".wal"))
                        .noneMatch(name -> name.compareTo(path.substring(4)) > 0);
        return isNewestLog ? new int[] {LOG_HEADER_BYTES, provenEnd(content)} : new int[] {0, content.length};
    }

    /** Returns the end of the records that a later, synced record proves to be durable. */
    private static int provenEnd(byte[] file) {
        ByteBuffer in = ByteBuffer.wrap(file);
        TreeMap<Long, Integer> ends = new TreeMap<>();
        TreeMap<Long, Long> proofs = new TreeMap<>();
        int at = LOG_HEADER_BYTES;
        while (at + RECORD_HEADER_BYTES <= file.length) {
            int length = in.getInt(at);
            if (length < RECORD_HEADER_BYTES || length > file.length - at) {
                break;
            }
            proofs.put(in.getLong(at + 8), in.getLong(at + 16));
            at += length;
            ends.put(in.getLong(at - length + 8), at);
        }
        long synced = proofs.values().stream().mapToLong(Long::longValue).max().orElse(0);
        long proven = proofs.headMap(synced, true).values().stream()
                .mapToLong(Long::longValue)
                .max()
                .orElse(0);
        var last = ends.floorEntry(proven);
        return last == null ? LOG_HEADER_BYTES : last.getValue();
    }
}
