package io.raftkv.service;

import io.raftkv.config.HostPort;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * What a member has found out about addresses, beyond its roster. Nothing of it is stored.
 *
 * <p>After most members have moved, there is no leader to store their addresses. So an operator gives each member <em>hints</em>.
 *
 * <p>Two processes with copies of one folder would put each other into recovery again and again. So a member sends Raft messages only
 * after it has called its own address, and no other process has replied there with its id.
 *
 * <p>Threads: changes on the loop; any thread may read.
 */
final class Routes {
    private final Map<Long, HostPort> hints = new ConcurrentHashMap<>();
    private volatile boolean isChecked;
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

    /** @param other where another process has the id of this member; null if none has */
    void checked(@Nullable HostPort other) {
        original = other;
        isChecked = true;
    }

    boolean maySend() {
        return isChecked && original == null;
    }

    /** Returns the address of the member whose folder this process has a copy of, or null. */
    @Nullable
    HostPort original() {
        return original;
    }
}
