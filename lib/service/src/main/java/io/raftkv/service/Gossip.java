package io.raftkv.service;

import io.netty.channel.EventLoop;
import io.raftkv.net.tls.PeerKey;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Exchanges the roster with the other members, each second and after each change. So a new member learns that it was added, and a
 * member that was down learns the addresses of the new ones.
 *
 * <p>Threads: the loop.
 */
final class Gossip {
    private final LocalMember self;
    private final String service;
    private final Links links;
    private final Set<Long> asked = new HashSet<>();
    /** The last reports, by member. A member whose last request has failed has none. */
    private final Map<Long, Report> reports = new HashMap<>();

    Gossip(LocalMember self, String service, EventLoop loop, @Nullable PeerKey key) {
        this.self = self;
        this.service = service;
        this.links = new Links(loop, key, roster -> {});
    }

    void exchange() {
        Roster roster = self.roster();
        if (roster == null) {
            return;
        }
        links.retain(roster.addresses());
        reports.keySet()
                .retainAll(roster.active().stream().map(Roster.Member::id).toList());
        for (Roster.Member member : roster.active()) {
            if (member.id() != self.id() && asked.add(member.id())) {
                links.ask(member.address(), Wire.words("MEET", service, roster.toBytes()))
                        .whenComplete((report, failure) -> replied(member, roster, report));
            }
        }
    }

    private void replied(Roster.Member member, Roster sent, @Nullable Report report) {
        asked.remove(member.id());
        if (report == null || report.id() != member.id()) {
            reports.remove(member.id());
            return;
        }
        reports.put(member.id(), report);
        Roster theirs = report.roster();
        if (theirs != null && theirs.isNewerThan(sent)) {
            self.learn(theirs);
        }
    }

    /** Returns the last report of a member, or null if it is unreachable. */
    @Nullable
    Report reportOf(Roster.Member member) {
        if (member.id() == self.id()) {
            return self.report();
        }
        return links.open(member.address()) == null ? null : reports.get(member.id());
    }
}
