package io.raftkv.service;

import io.raftkv.client.ClientRequest;
import io.raftkv.client.RequestEngine;
import io.raftkv.config.HostPort;
import io.raftkv.net.tls.PeerKey;
import io.raftkv.resp.RespClient;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the members and the leader of a service, for a client. It asks all members at once, so a dead one delays nothing. The client
 * stays with the first service that replies: another one at the same addresses has another history.
 *
 * <p>Threads: the loop.
 */
final class LeaderSearch {
    private static final int REFRESH_MS = 1_000;
    private static final byte[][] STATUS = Wire.words("STATUS");

    private final RequestEngine engine;
    private final List<HostPort> seeds;
    private final @Nullable String service;
    private final Links links;

    private final Set<HostPort> asked = new HashSet<>();
    /** The connections that have shown this service. A later connection to the same address may lead to another one. */
    private final Map<HostPort, RespClient> members = new HashMap<>();
    /** Why each address was not the leader at its last reply. */
    private final Map<HostPort, String> obstacles = new LinkedHashMap<>();

    private final Queue<ClientRequest> waiting = new ArrayDeque<>();
    private @Nullable Roster roster;
    private @Nullable HostPort leader;
    /** The leader that a member has named last. One that is being removed leads until the others can do without it. */
    private @Nullable HostPort named;

    /** The highest one that a leader has reported. Members that a recovery has given up stay below it. */
    private long generation;

    private boolean isSearching;

    /** @param service the name that members must report; null for any */
    LeaderSearch(RequestEngine engine, List<HostPort> seeds, @Nullable String service, @Nullable PeerKey key) {
        this.engine = engine;
        this.seeds = seeds;
        this.service = service;
        this.links = new Links(engine.loop(), key, pushed -> {
            if (roster != null && pushed.isNewerThan(roster)) {
                roster = pushed;
            }
        });
        engine.loop().scheduleWithFixedDelay(this::refresh, 0, REFRESH_MS, TimeUnit.MILLISECONDS);
    }

    Links links() {
        return links;
    }

    /** Returns the newest roster, or null if no member has sent one. */
    @Nullable
    Roster roster() {
        return roster;
    }

    /** Returns the leader if a connection to it is open. */
    @Nullable
    HostPort leader() {
        return leader != null && reaches(leader) ? leader : null;
    }

    /** Returns whether an open connection leads to a member of this service. */
    boolean reaches(HostPort address) {
        RespClient connection = links.open(address);
        return connection != null && connection.equals(members.get(address));
    }

    /** The member has refused a request as a follower, or its connection broke. */
    void lost(HostPort address) {
        if (address.equals(leader)) {
            leader = null;
        }
    }

    /** Runs the request again when there is a leader. Requests keep their order. */
    void await(ClientRequest request) {
        leader = null;
        waiting.add(request);
        if (!isSearching) {
            isSearching = true;
            search(0);
        }
    }

    private void search(int round) {
        waiting.removeIf(ClientRequest::isEnded);
        isSearching = !waiting.isEmpty();
        if (isSearching) {
            candidates().forEach(this::askOnce);
            engine.retry(() -> search(round + 1), round);
        }
    }

    /** The first addresses stay candidates, because a name may later lead to another member. */
    Set<HostPort> candidates() {
        Set<HostPort> all = new LinkedHashSet<>(seeds);
        if (roster != null) {
            all.addAll(roster.addresses());
        }
        if (named != null) {
            all.add(named);
        }
        return all;
    }

    /** Keeps a connection to each member, because the members push their changes. */
    private void refresh() {
        Set<HostPort> all = candidates();
        links.retain(all);
        obstacles.keySet().retainAll(all);
        members.keySet().retainAll(all);
        boolean isLost = all.stream().noneMatch(this::reaches);
        (roster == null || isLost ? all : roster.addresses())
                .stream().filter(address -> !reaches(address)).forEach(this::askOnce);
    }

    private void askOnce(HostPort address) {
        if (asked.add(address)) {
            ask(address).whenComplete((report, failure) -> asked.remove(address));
        }
    }

    /** Returns the report of a member, and learns from it. Fails if it belongs to another service. */
    CompletableFuture<Report> ask(HostPort address) {
        return links.ask(address, STATUS)
                .thenApply(report -> accept(address, report))
                .whenComplete((report, failure) -> {
                    if (failure != null) {
                        members.remove(address);
                        obstacles.put(address, Links.reason(failure));
                    }
                });
    }

    private Report accept(HostPort address, Report report) {
        Roster theirs = report.roster();
        if (service != null && !service.equals(report.service())) {
            throw new IllegalArgumentException("it is a member of " + report.service() + ", not of " + service);
        } else if (theirs != null && roster != null && theirs.serviceId() != roster.serviceId()) {
            throw new IllegalArgumentException(
                    "it belongs to a service of this name that was founded apart or anew; only a new client can use it");
        }
        if (report.generation() < generation && !report.isOfFirstRelease()) {
            members.remove(address);
            obstacles.put(address, "it has missed a recovery of the service");
            return report;
        } else if (report.generation() > generation && report.state() == MemberStatus.State.LEADER) {
            generation = report.generation();
            members.clear();
        }
        RespClient connection = links.open(address);
        if (theirs != null && connection != null) {
            members.put(address, connection);
            named = report.leader() == null ? named : report.leader();
            // After a recovery, the roster of the leader may have a lower version than a lost one.
            if (roster == null || theirs.isNewerThan(roster) || report.state() == MemberStatus.State.LEADER) {
                roster = theirs;
            }
        }
        obstacles.put(address, report.problem().isEmpty() ? "it does not lead" : report.problem());
        if (report.state() == MemberStatus.State.LEADER && reaches(address)) {
            leader = address;
            for (int left = waiting.size(); left > 0; left--) {
                waiting.remove().run();
            }
        }
        return report;
    }

    /** Returns why there is no leader, for people. */
    String whyNoLeader() {
        return "found no leader: "
                + candidates().stream()
                        .map(address -> address + " (" + obstacles.getOrDefault(address, "no reply") + ")")
                        .collect(Collectors.joining(", "));
    }
}
