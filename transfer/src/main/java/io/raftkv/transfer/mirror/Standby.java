package io.raftkv.transfer.mirror;

import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.net.SocketIo;
import io.raftkv.transfer.OwnKeys;
import io.raftkv.transfer.TransferListener;
import io.raftkv.transfer.redis.RedisSource;
import io.raftkv.transfer.text.Units;
import java.io.IOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Reads and promotes the target of a mirror. It needs neither the cluster nor the mirror.
 *
 * <p>Threads: one.
 */
public final class Standby implements AutoCloseable {
    private final EventLoopGroup loops = SocketIo.newLoops(1, new DefaultThreadFactory("raftkv-standby", true));
    private final TransferListener listener;
    private final RedisSource server;
    private final @Nullable Integer database;

    /** @param database that of the marker, or null for the first one */
    public Standby(TransferListener listener, RedisSource server, @Nullable Integer database) {
        this.listener = listener;
        this.server = server;
        this.database = database;
    }

    /** Prints what the target has. Returns whether nothing hinders the mirror. */
    public boolean printStatus() throws IOException {
        try (Target target = connect()) {
            Marker.State state = new Marker(target).read();
            String name = target.site().name();
            if (state.is(Marker.SWITCHED)) {
                listener.result(name + " was " + state.get(Marker.PHASE) + ", so its data are live");
                return true;
            }
            listener.result(name + " is a mirror of " + state.get(Marker.KEYS) + " of the cluster "
                    + target.site().clusterId());
            printContent(state);
            List<String> obstacles = obstacles(target, state);
            obstacles.forEach(line -> listener.result("stuck: " + line));
            return obstacles.isEmpty();
        }
    }

    /** Returns what to do about a mirror that does not advance. */
    static String advice(Target target, Marker.State state) throws IOException {
        List<String> obstacles = obstacles(target, state);
        return obstacles.isEmpty()
                ? "check that raftkv mirror runs, or raise --wait"
                : "mend what is stuck:\n" + String.join("\n", obstacles);
    }

    /** Returns what the target refuses, in lines for an operator. */
    private static List<String> obstacles(Target target, Marker.State state) throws IOException {
        List<String> lines =
                new ArrayList<>(state.extension(Marker.STUCK).lines().toList());
        if (!target.mayEvict() && target.isFull()) {
            lines.add(target.site().name() + " is full; raise its maxmemory");
        }
        return lines;
    }

    private void printContent(Marker.State state) {
        long untilMs = state.number(Marker.UNTIL);
        if (state.copy() == Position.Copy.FIRST) {
            listener.result("its first copy has not ended, so it may lack any key");
            return;
        }
        listener.result(
                "it has all changes before " + Instant.ofEpochMilli(untilMs).truncatedTo(ChronoUnit.SECONDS) + ", "
                        + Units.age(Math.max(0, System.currentTimeMillis() - untilMs) / 1e3) + " ago");
        long waiting = state.extension(Marker.WAITING).lines().count();
        if (state.copy() == Position.Copy.AGAIN) {
            listener.result("a new copy has not ended, so some keys are newer than that");
        } else if (waiting > 0) {
            listener.result("it has later ones too, except those of " + (state.hasCopy() ? "" : "more than ") + waiting
                    + (waiting == 1 ? " key" : " keys"));
        }
    }

    /**
     * Marks the target as live, and closes the connections of its mirror. Returns whether no mirror can write there any more.
     *
     * @param isForced whether the first copy may be incomplete
     */
    public boolean promote(boolean isForced) throws IOException {
        try (Target target = connect()) {
            String name = target.site().name();
            Marker marker = new Marker(target);
            // 0.4 resets each other phase.
            String phase =
                    Marker.SWITCHED + "at " + Instant.now().truncatedTo(ChronoUnit.SECONDS) + " by mirror promote";
            Marker.State before = marker.change(state -> {
                if (!state.is(Marker.SWITCHED) && state.copy() == Position.Copy.FIRST && !isForced) {
                    throw new IllegalArgumentException("the first copy to " + name
                            + " has not ended, so it may lack any key; to use it nevertheless, add --force");
                }
                return state.is(Marker.SWITCHED) ? Map.of() : Map.of(Marker.PHASE, phase);
            });
            printContent(before);
            before.extension(Marker.STUCK).lines().forEach(line -> listener.result("stuck: " + line));
            try {
                target.fenceEarlierWriters();
            } catch (Target.Refusal e) {
                listener.result(name + " is marked as live, but a mirror that still runs can write once more, because "
                        + e.getMessage() + ". End the mirror before applications use the target");
                return false;
            }
            new KeyWriter(target, Integer.MAX_VALUE).cleanUp(marker.read());
            listener.result(name + " is live, and no mirror will change it again");
            return true;
        } catch (Target.Full e) {
            throw new IOException("the target is full, so it was not promoted; raise its maxmemory", e);
        }
    }

    /** Finds the marker. One that was switched may be a key that an earlier mirror has left in the source. */
    private Target connect() throws IOException {
        Set<String> ids = new TreeSet<>();
        try (Target any = Target.forMirror(site(""))) {
            any.scan(any.site().home(), OwnKeys.ofMirror("*"), (number, key) -> OwnKeys.clusterOfMirror(key)
                    .ifPresent(ids::add));
        }
        List<String> following = new ArrayList<>();
        for (String id : ids) {
            try (Target target = Target.forMirror(site(id))) {
                if (!new Marker(target).read().is(Marker.SWITCHED)) {
                    following.add(id);
                }
            }
        }
        if (ids.isEmpty()) {
            throw new IllegalArgumentException(site("").name() + " has no key " + OwnKeys.ofMirror("*")
                    + ", so it is no mirror; check --to and --database");
        } else if (following.size() > 1) {
            throw new IllegalArgumentException(site("").name() + " has the markers of the clusters " + following
                    + "; delete the key " + OwnKeys.ofMirror("ID") + " of each cluster but its source");
        }
        return Target.forMirror(site(following.isEmpty() ? ids.iterator().next() : following.get(0)));
    }

    private Site site(String clusterId) {
        return new Site(List.of(server), database, clusterId, loops);
    }

    @Override
    public void close() {
        loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly(2, TimeUnit.SECONDS);
    }
}
