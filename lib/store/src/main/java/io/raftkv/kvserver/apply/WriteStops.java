package io.raftkv.kvserver.apply;

import io.raftkv.protocol.WriteStop;
import io.raftkv.raft.EntryInfo;
import io.raftkv.resp.RespValue;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The write stops of a shard, as its log has decided them. While it has one, the {@link StoppedCommands} are not executed. Only {@link
 * StopEntries} end a stop, also one whose lease is over. So no write can pass an earlier one that was refused.
 *
 * <pre>
 * u32 count | count × (UTF owner | u64 cluster time of the begin | u64 lease in ms, 0 for none | u64 log time of the renewal)
 * </pre>
 *
 * <p>Threads: immutable.
 */
public final class WriteStops {
    public static final WriteStops NONE = new WriteStops(List.of());

    /** In place of a lease. */
    public static final long LASTING = 0;

    /**
     * The result of a write that has met a stop. Sessions do not keep it. The leader replaces it by a refusal, lets the write
     * wait, or passes it to the server of the client, which then repeats the write.
     */
    public static final RespValue PAUSED =
            RespValue.error("TRYAGAIN the command was not executed, because the writes are paused");

    private record Stop(String owner, long sinceMs, long leaseMs, long renewedMs) {
        boolean isLasting() {
            return leaseMs == LASTING;
        }
    }

    /** One for each owner. */
    private final List<Stop> stops;

    private WriteStops(List<Stop> stops) {
        this.stops = stops;
    }

    public boolean isEmpty() {
        return stops.isEmpty();
    }

    public List<WriteStop> all() {
        return stops.stream()
                .map(stop -> new WriteStop(stop.owner, stop.sinceMs, stop.isLasting()))
                .toList();
    }

    /** Returns the first stop without a lease, or null. */
    public @Nullable WriteStop lasting() {
        return all().stream().filter(WriteStop::isLasting).findFirst().orElse(null);
    }

    public boolean hasLease() {
        return stops.stream().anyMatch(stop -> !stop.isLasting());
    }

    /** Adds or renews a stop. */
    WriteStops with(String owner, long leaseMs, EntryInfo entry) {
        return with(new Stop(owner, entry.clusterTimeMs(), leaseMs, entry.logTimeMs()));
    }

    /** A late renewal must not give a lease to a lasting stop. */
    private WriteStops with(Stop given) {
        List<Stop> next = new ArrayList<>(stops);
        for (int i = 0; i < next.size(); i++) {
            Stop own = next.get(i);
            if (own.owner.equals(given.owner)) {
                next.set(i, own.isLasting() ? own : new Stop(own.owner, own.sinceMs, given.leaseMs, given.renewedMs));
                return new WriteStops(next);
            }
        }
        return new WriteStops(Stream.concat(stops.stream(), Stream.of(given)).toList());
    }

    /** Adds the stops of the shard that slots have come from. Its log has another time, so their leases begin again. */
    WriteStops withAll(WriteStops ofSource, EntryInfo entry) {
        WriteStops next = this;
        for (Stop stop : ofSource.stops) {
            next = next.with(new Stop(stop.owner, stop.sinceMs, stop.leaseMs, entry.logTimeMs()));
        }
        return next;
    }

    WriteStops without(String owner) {
        return without(stop -> stop.owner.equals(owner));
    }

    WriteStops withoutLasting() {
        return without(Stop::isLasting);
    }

    WriteStops withoutExpired(EntryInfo entry) {
        return without(stop -> !stop.isLasting() && entry.logTimeMs() - stop.renewedMs >= stop.leaseMs);
    }

    private WriteStops without(Predicate<Stop> ends) {
        return new WriteStops(stops.stream().filter(ends.negate()).toList());
    }

    void writeTo(DataOutputStream out) throws IOException {
        out.writeInt(stops.size());
        for (Stop stop : stops) {
            out.writeUTF(stop.owner);
            out.writeLong(stop.sinceMs);
            out.writeLong(stop.leaseMs);
            out.writeLong(stop.renewedMs);
        }
    }

    static WriteStops read(DataInputStream in) throws IOException {
        List<Stop> stops = new ArrayList<>();
        for (int left = in.readInt(); left > 0; left--) {
            stops.add(new Stop(in.readUTF(), in.readLong(), in.readLong(), in.readLong()));
        }
        return new WriteStops(stops);
    }
}
