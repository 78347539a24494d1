package io.raftkv.kvserver.sentinel;

import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongPredicate;

/**
 * Keeps the {@link Roster} on the leader. The master changes only when it is down, because many clients close their connections then.
 *
 * <p>Time is counted in ticks. So a pause of this process does not make other servers appear down.
 *
 * <p>Threads: one at a time.
 */
final class RosterKeeper {
    /** A server without a report for so many ticks is down. */
    static final int DOWN_TICKS = 5;

    /** A leader without reports of other servers keeps the master for so many ticks. If it is cut off, it steps down meanwhile. */
    static final int LONELY_TICKS = 15;

    private record Report(Roster.Server server, long tick) {}

    private final long self;
    private final SortedMap<Long, Report> reports = new TreeMap<>();
    private long tick;
    /** The tick of the last report of another server, or -1. */
    private long heardAt = -1;

    private long epoch;
    private long master;
    private boolean isUsed;

    /** Continues the roster of the former leader. Its servers get the full time to report. */
    RosterKeeper(long self, Roster last) {
        this.self = self;
        last.servers().forEach(server -> reports.put(server.id(), new Report(server, server.isUp() ? 0 : -DOWN_TICKS)));
        epoch = last.epoch();
        master = last.master();
        isUsed = last.isUsed();
    }

    /**
     * Notes that a server reaches this leader.
     *
     * @param known the master that the server knows, which counts if this leader has just started; or 0
     */
    void report(Roster.Server server, long known, boolean wasAsked) {
        reports.values().removeIf(other -> other.server().address().equals(server.address()));
        reports.put(server.id(), new Report(server, tick));
        heardAt = server.id() == self ? heardAt : tick;
        master = master == 0 ? known : master;
        isUsed |= wasAsked;
    }

    /** @param exists whether a server still belongs to the cluster */
    Roster tick(LongPredicate exists) {
        tick++;
        reports.keySet().removeIf(server -> !isUp(server) && !exists.test(server));
        boolean mayStillReport = !reports.containsKey(master) && tick < (master == 0 ? 2 : DOWN_TICKS);
        // Clients would follow a master of which the other Sentinels never learn, and so never correct.
        boolean hearsOthers = heardAt >= 0 && tick - heardAt <= DOWN_TICKS / 2;
        boolean mayBeCutOff = reports.containsKey(master) && !hearsOthers && tick - heardAt < LONELY_TICKS;
        if (!isUp(master) && !mayStillReport && !mayBeCutOff) {
            // The leader saves its clients one hop.
            long next = isUp(self)
                    ? self
                    : reports.keySet().stream().filter(this::isUp).findFirst().orElse(master);
            epoch += next == master ? 0 : 1;
            master = next;
        }
        List<Roster.Server> servers = new ArrayList<>();
        reports.forEach((server, report) -> servers.add(report.server().withUp(isUp(server))));
        return new Roster(epoch, master, isUsed, servers);
    }

    private boolean isUp(long server) {
        Report report = reports.get(server);
        return report != null && tick - report.tick() < DOWN_TICKS;
    }
}
