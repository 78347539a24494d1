package io.raftkv.service;

import io.netty.channel.EventLoop;
import io.raftkv.config.HostPort;
import io.raftkv.net.tls.PeerKey;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Exchanges the roster with the other members, each second and after each change. So a new member learns that it was added, and a
 * member that was down learns the addresses of the new ones. A member also calls its own address, see {@link Routes}.
 *
 * <p>Threads: the loop.
 */
final class Gossip {
    private static final Logger LOG = LoggerFactory.getLogger(Gossip.class);

    private final LocalMember self;
    private final String service;
    private final Links links;
    private final Routes routes;
    /** The open requests, with the address of each. */
    private final Set<Roster.Member> asked = new HashSet<>();
    /** The last reports of the other members, by id. */
    private final Map<Long, Report> reports = new HashMap<>();
    /** The members whose last request has failed. They have no report. */
    private final Set<Long> unreachable = new HashSet<>();

    Gossip(LocalMember self, String service, EventLoop loop, @Nullable PeerKey key) {
        this.self = self;
        this.service = service;
        this.routes = self.routes();
        this.links = new Links(loop, key, roster -> {});
    }

    void exchange() {
        Roster roster = self.roster();
        if (roster == null) {
            return;
        }
        Set<Long> ids = roster.active().stream().map(Roster.Member::id).collect(Collectors.toSet());
        links.retain(roster.active().stream().map(routes::to).collect(Collectors.toSet()));
        reports.keySet().retainAll(ids);
        unreachable.retainAll(ids);
        Roster.Member own = roster.find(self.id());
        if (own != null) {
            // Not MEET, because a copy must not pass its roster on.
            call(own, Wire.words("STATUS"));
        }
        meet(member -> true);
    }

    /** Calls the members that get no Raft messages yet. */
    void meetStrangers() {
        meet(routes::mustMeet);
    }

    private void meet(Predicate<Roster.Member> isDue) {
        Roster roster = self.roster();
        if (roster != null && self.takesPart()) {
            roster.active().stream()
                    .filter(member -> member.id() != self.id() && isDue.test(member))
                    .forEach(member -> call(member, Wire.words("MEET", service, roster.toBytes())));
        }
    }

    private void call(Roster.Member listed, byte[][] request) {
        Roster.Member member = listed.at(routes.to(listed));
        if (asked.add(member)) {
            links.ask(member.address(), request).whenComplete((report, failure) -> {
                asked.remove(member);
                if (member.address().equals(self.addressOf(member.id()))) {
                    replied(member, report != null && report.id() == member.id() ? report : null);
                }
            });
        }
    }

    private void replied(Roster.Member member, @Nullable Report report) {
        Roster theirs = report == null ? null : report.roster();
        if (report == null) {
            routes.failed(member.id(), member.address());
        } else if (theirs == null || !self.hear(theirs)) {
            routes.met(member);
        }
        if (member.id() == self.id()) {
            checkForOriginal(member.address(), report);
            meetStrangers();
        } else if (report == null) {
            reports.remove(member.id());
            unreachable.add(member.id());
        } else {
            reports.put(member.id(), report);
            unreachable.remove(member.id());
        }
    }

    private void checkForOriginal(HostPort listed, @Nullable Report report) {
        if (report == null) {
            // A copy stays silent while its original restarts. Only a move lets it take that place.
            routes.checked(listed, routes.original());
        } else if (report.isOfSameProcess(self.report())) {
            routes.checked(listed, null);
        } else if (!listed.equals(routes.original())) {
            LOG.error("this process takes no part in {}: it {}", service, Report.copyOf(listed));
            routes.checked(listed, listed);
        }
    }

    /** Asks any address for its report. */
    CompletableFuture<Report> ask(HostPort address) {
        return links.ask(address, Wire.words("STATUS"));
    }

    /** Returns the last reports of the other members. */
    Collection<Report> reports() {
        return reports.values();
    }

    /** Returns whether a member has stopped, or its last request has failed. False before the first request has ended. */
    boolean hasFailed(Roster.Member member) {
        Report report = reports.get(member.id());
        return report == null ? unreachable.contains(member.id()) : report.state() == MemberStatus.State.STOPPED;
    }

    /** Returns the last report of a member, or null if it is unreachable. */
    @Nullable
    Report reportOf(Roster.Member member) {
        if (member.id() == self.id()) {
            return self.report();
        }
        return links.open(routes.to(member)) == null ? null : reports.get(member.id());
    }
}
