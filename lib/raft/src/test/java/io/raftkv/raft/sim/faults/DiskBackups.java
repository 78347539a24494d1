package io.raftkv.raft.sim.faults;

import io.raftkv.raft.rollback.BootHistory;
import io.raftkv.raft.sim.cluster.SimServer;
import io.raftkv.raft.sim.world.SimDisk;
import io.raftkv.raft.sim.world.SimWorld;
import io.raftkv.raft.transport.BootMessage.BootEpoch;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Copies the disks of running servers, and selects copies to restore later. Everything that the server has promised
 * since then is lost. A copy is restored only if its peers must detect that, as docs/operate/recovery.md explains: since the
 * copy was made, all other servers have accepted a later boot epoch of the server with the same folder.
 */
final class DiskBackups {
    private final SimWorld world;
    private final List<SimServer> servers;
    private final Map<Integer, SimDisk.Image> images = new TreeMap<>();

    DiskBackups(SimWorld world, List<SimServer> servers) {
        this.world = world;
        this.servers = servers;
    }

    /** Copies the disk of the server. An existing copy is replaced in half of the cases. */
    void copy(SimServer server) {
        if (!images.containsKey(server.id()) || world.chance(0.5)) {
            images.put(server.id(), server.disk().image());
        }
    }

    /** Returns the copy of the server's disk if its peers would detect that it is restored, otherwise null. */
    SimDisk.Image detectableCopy(SimServer victim) {
        SimDisk.Image image = images.get(victim.id());
        return image != null && isDetectable(victim, image, servers) ? image : null;
    }

    /**
     * Returns whether all of {@code others} have accepted the server in a boot epoch that {@code image} does not
     * contain.
     */
    boolean isDetectable(SimServer victim, SimDisk.Image image, List<SimServer> others) {
        BootHistory then = history(image.content(BootHistory.FILE));
        return then != null
                && seen(victim, others)
                        .allMatch(seen -> seen != null && seen.folder() == then.folder() && !has(then, seen.epoch()));
    }

    /** Returns whether the disk of the server contains all boot epochs that the other servers have accepted. */
    boolean hasAllEpochs(SimServer server) {
        BootHistory now = history(server.disk().durableContent(BootHistory.FILE));
        return now != null && seen(server, servers).allMatch(seen -> seen == null || has(now, seen.epoch()));
    }

    /** Returns the same as {@link BootHistory#contains}, which a planted bug may have changed. */
    private static boolean has(BootHistory history, BootEpoch epoch) {
        return epoch.bootCount() <= history.forgotten()
                || history.own().stream().anyMatch(own -> own.boot() == epoch.boot() && own.epoch() >= epoch.epoch());
    }

    /** Returns the last boot epoch that each of {@code others} has accepted from the server, or null. */
    private static Stream<BootHistory.Seen> seen(SimServer server, List<SimServer> others) {
        return others.stream().filter(other -> other != server).map(other -> {
            BootHistory known = history(other.disk().durableContent(BootHistory.FILE));
            return known == null ? null : known.peers().get((long) server.id());
        });
    }

    private static BootHistory history(byte[] file) {
        if (file.length == 0) {
            return null;
        }
        SimDisk disk = new SimDisk(0);
        disk.put(BootHistory.FILE, file);
        try {
            return BootHistory.read(disk).orElseThrow();
        } catch (IOException e) {
            return null; // The disk has damaged the file.
        }
    }
}
