package io.raftkv.coordinator.state;

import io.raftkv.config.PlacementSettings;
import io.raftkv.coordinator.wire.WireReader;
import io.raftkv.coordinator.wire.WireWriter;
import io.raftkv.protocol.Plan;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The part of the replicated state for the planner: zones, spare servers, the balance and the last actions.
 *
 * <p>Threads: the group's event loop.
 */
final class PlannerState {
    private static final int KEPT_ACTIONS = 20;

    /** By the id of the server. */
    private final TreeMap<Long, PlacementSettings> described = new TreeMap<>();

    private final Deque<Plan.Done> done = new ArrayDeque<>();

    /** Longer than a reboot. 0 for never. */
    long replaceAfterMs = 600_000;

    /** When a server was last replaced, in ms since 1970; 0 for never. */
    long lastReplacementMs;

    Balancing balancing = Balancing.INITIAL;

    /** @param server null if an address is not bound */
    PlacementSettings of(@Nullable Long server) {
        return server == null ? PlacementSettings.NONE : described.getOrDefault(server, PlacementSettings.NONE);
    }

    /** @param bound the ids of all servers; the descriptions of others are dropped */
    void describe(Command.DescribeServer command, Collection<Long> bound) {
        if (!bound.contains(command.server())) {
            throw Refusal.error("server " + Long.toHexString(command.server()) + " has no address");
        }
        described.put(command.server(), command.placement());
        described.keySet().retainAll(Set.copyOf(bound));
    }

    /** Refuses groups that lose their majority with one zone. */
    void checkZones(Command.JoinGroups command, Map<String, Long> ids) {
        command.groups().forEach((gid, addresses) -> {
            List<String> zones = addresses.stream()
                    .map(address -> of(ids.get(Names.normalAddress(address))).zone())
                    .toList();
            Inventory.vitalZone(zones).ifPresent(zone -> {
                throw Refusal.refused("group " + gid + " would not survive the loss of zone " + zone + ", which has "
                        + Collections.frequency(zones, zone) + " of its " + zones.size()
                        + " servers; choose servers of other zones, or accept this by --force");
            });
        });
    }

    void note(Plan.Done action) {
        done.add(action);
        if (done.size() > KEPT_ACTIONS) {
            done.remove();
        }
    }

    /** Returns the last actions, the oldest first. */
    List<Plan.Done> done() {
        return List.copyOf(done);
    }

    PlannerState copy() {
        PlannerState copy = new PlannerState();
        copy.described.putAll(described);
        copy.done.addAll(done);
        copy.replaceAfterMs = replaceAfterMs;
        copy.lastReplacementMs = lastReplacementMs;
        copy.balancing = balancing;
        return copy;
    }

    void write(WireWriter out) {
        out.i64(replaceAfterMs);
        out.list(described.entrySet(), (o, server) -> RecordCodec.write(o.i64(server.getKey()), server.getValue()));
        out.list(done, (o, past) -> o.i64(past.timeMs()).text(past.action()).text(past.reason()));
    }

    static PlannerState read(WireReader in) {
        PlannerState state = new PlannerState();
        state.replaceAfterMs = in.i64();
        state.described.putAll(RecordCodec.map(in, WireReader::i64, RecordCodec::placementSettings));
        state.done.addAll(in.list(i -> new Plan.Done(i.i64(), i.text(), i.text())));
        // Without the part of writeBalancing(), all actions are replacements.
        state.lastReplacementMs =
                state.done.isEmpty() ? 0 : state.done.getLast().timeMs();
        return state;
    }

    /** Returns whether there is more than {@link #write} writes. */
    boolean hasBalancing() {
        return !balancing.equals(Balancing.INITIAL)
                || lastReplacementMs != (done.isEmpty() ? 0 : done.getLast().timeMs());
    }

    void writeBalancing(WireWriter out) {
        balancing.write(out.i64(lastReplacementMs));
    }

    void readBalancing(WireReader in) {
        lastReplacementMs = in.i64();
        balancing = Balancing.read(in);
    }
}
