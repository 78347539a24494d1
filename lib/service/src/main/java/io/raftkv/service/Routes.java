package io.raftkv.service;

import io.raftkv.config.HostPort;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * What a member has found out about addresses, beyond its roster. Nothing of it is stored.
 *
 * <p>After most members have moved, there is no leader to store their addresses. So an operator gives each member <em>hints</em>.
 *
 * <p>Two processes with copies of one folder would put each other into recovery again and again. So a member sends Raft messages only
 * after it has called its own address, and no other process has replied there with its id. It must also have <em>met</em> the
 * receiver, whose roster may show that a copy has taken its place at another address.
 *
 * <p>Threads: changes on the loop; any thread may read.
 */
final class Routes {
    private final Map<Long, HostPort> hints = new ConcurrentHashMap<>();
    private final Set<Long> met = ConcurrentHashMap.newKeySet();
    private volatile @Nullable HostPort checked;
    private volatile @Nullable HostPort original;

    HostPort to(Roster.Member member) {
        return hints.getOrDefault(member.id(), member.address());
    }

    /** Replaces all hints. */
    void hint(Map<Long, HostPort> addresses) {
        hints.putAll(addresses);
        hints.keySet().retainAll(addresses.keySet());
    }

    /** A hint lasts while its member replies there. */
    void failed(long member, HostPort address) {
        hints.remove(member, address);
    }

    /**
     * @param own the address of this member that it has called
     * @param other where another process has the id of this member; null if none has
     */
    void checked(HostPort own, @Nullable HostPort other) {
        original = other;
        checked = own;
    }

    /** Returns whether this process has called the present address of its member, and is no copy. */
    boolean actsAs(Roster.Member self) {
        return to(self).equals(checked) && original == null;
    }

    /** A member has replied, and has no newer roster. */
    void met(Roster.Member member) {
        met.add(member.id());
    }

    /** Removed members need messages too, but take no part in the {@link Gossip}. */
    boolean mustMeet(Roster.Member member) {
        return member.part() != Roster.Part.REMOVED && !met.contains(member.id());
    }

    /** Returns the address of the member whose folder this process has a copy of, or null. */
    @Nullable
    HostPort original() {
        return original;
    }
}
