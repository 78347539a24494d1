package io.raftkv.kvserver.sentinel;

import io.raftkv.config.HostPort;
import io.raftkv.kvserver.pubsub.SentinelChannel;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiConsumer;

/**
 * Tells the clients of a Sentinel about changes, in the words of Redis.
 *
 * <p>Threads: one at a time.
 */
final class Announcements {
    private static final int MAX_NAMES = 16;
    private static final int MAX_NAME_CHARS = 256;

    private final BiConsumer<SentinelChannel, String> publisher;
    /** Clients may use any name for the master, and listen only to messages with that name. */
    private final Set<String> names = new TreeSet<>();

    Announcements(String name, BiConsumer<SentinelChannel, String> publisher) {
        this.publisher = publisher;
        names.add(name);
    }

    /** @param name one word */
    void alsoFor(String name) {
        if (names.size() < MAX_NAMES && name.length() <= MAX_NAME_CHARS) {
            names.add(name);
        }
    }

    void masterChanged(HostPort from, HostPort to, int quorum) {
        for (String name : names) {
            String lost = name + " " + words(from);
            // node-redis listens only to the first two.
            publisher.accept(SentinelChannel.SEEMS_DOWN, "master " + lost);
            publisher.accept(SentinelChannel.IS_DOWN, "master " + lost + " #quorum " + quorum + "/" + quorum);
            publisher.accept(SentinelChannel.SWITCH_MASTER, lost + " " + words(to));
        }
    }

    /** Announces the replicas that have come, gone or returned. */
    void replicasChanged(Roster before, Roster after, HostPort master) {
        Map<HostPort, Boolean> wasUp = new HashMap<>();
        before.replicasOf(before.master()).forEach(replica -> wasUp.put(replica.address(), replica.isUp()));
        for (Roster.Server replica : after.replicasOf(after.master())) {
            Boolean was = wasUp.remove(replica.address());
            if (was == null) {
                replica(SentinelChannel.NEW_REPLICA, replica.address(), master);
            }
            if (replica.isUp() != (was == null || was)) {
                replica(
                        replica.isUp() ? SentinelChannel.IS_BACK : SentinelChannel.SEEMS_DOWN,
                        replica.address(),
                        master);
            }
        }
        wasUp.remove(master);
        wasUp.keySet().forEach(gone -> replica(SentinelChannel.SEEMS_DOWN, gone, master));
    }

    /** Makes clients that still use this server as their master ask again. Lettuce ignores the same message about a master. */
    void cutOff(HostPort self, HostPort master) {
        replica(SentinelChannel.SEEMS_DOWN, self, master);
    }

    private void replica(SentinelChannel channel, HostPort replica, HostPort master) {
        for (String name : names) {
            publisher.accept(channel, "slave " + replica + " " + words(replica) + " @ " + name + " " + words(master));
        }
    }

    private static String words(HostPort address) {
        return address.host() + " " + address.port();
    }
}
