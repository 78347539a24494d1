package io.raftkv.coordinator.state;

import io.raftkv.config.HostPort;
import io.raftkv.protocol.ShardRouting;
import io.raftkv.raft.Bytes;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/**
 * Checks and normalizes the names of services and the addresses of members and servers.
 *
 * <p>Threads: any; no state.
 */
final class Names {
    private Names() {}

    static void checkService(String name) {
        boolean fits = !name.isEmpty()
                && name.length() <= Limits.MAX_NAME_BYTES
                && name.chars().allMatch(c -> c < 128 && (Character.isLetterOrDigit(c) || "._-".indexOf(c) >= 0));
        if (!fits) {
            throw Refusal.error("a service is named by 1.." + Limits.MAX_NAME_BYTES
                    + " letters, digits, dots, underscores or dashes");
        }
    }

    static void checkSlot(int index, @Nullable Bytes text) {
        if (index < 0 || index > Limits.MAX_SLOT_INDEX) {
            throw Refusal.error("slot index must be 0.." + Limits.MAX_SLOT_INDEX + ", not " + index);
        }
        if (text != null && text.length() > Limits.MAX_SLOT_BYTES) {
            throw Refusal.error("a slot holds up to " + Limits.MAX_SLOT_BYTES + " bytes, not " + text.length());
        }
    }

    static void checkMemberAddress(Bytes address) {
        if (address.isEmpty() || address.length() > Limits.MAX_ADDRESS_BYTES) {
            throw Refusal.error(
                    "a member's address has 1.." + Limits.MAX_ADDRESS_BYTES + " bytes, not " + address.length());
        }
    }

    static void checkGroups(SortedMap<Integer, List<String>> groups) {
        if (groups.isEmpty()) {
            throw Refusal.error("join needs at least one group");
        }
        Set<String> seen = new HashSet<>(); // Never iterated, so the hash order has no effect.
        groups.forEach((gid, addresses) -> {
            if (gid < 1) {
                throw Refusal.error("a group's number is 1 or more, not " + gid);
            }
            if (addresses.isEmpty() || addresses.size() > Limits.MAX_GROUP_SERVERS) {
                throw Refusal.error("group " + gid + " needs 1.." + Limits.MAX_GROUP_SERVERS + " addresses, not "
                        + addresses.size());
            }
            for (String address : addresses) {
                if (!seen.add(normalAddress(address))) {
                    throw Refusal.error("address " + address + " is named twice");
                }
            }
        });
    }

    /** See {@link Node#normalAddress}. */
    static String normalAddress(String address) {
        HostPort parsed;
        try {
            parsed = HostPort.parse(address);
        } catch (IllegalArgumentException e) {
            throw Refusal.error(String.valueOf(e.getMessage()));
        }
        if (parsed.port() == 0) {
            throw Refusal.error("the port of '" + address + "' must be 1..65535");
        }
        return parsed.toString();
    }

    /**
     * Returns the address with which a member joins {@code service}. It may be any text, except in the service of the KV servers: other
     * programs connect to its members.
     */
    static Bytes memberAddress(String service, Bytes address) {
        if (!service.equals(ShardRouting.SERVICE)) {
            return address;
        }
        try {
            return Bytes.utf8(normalAddress(address.toUtf8()));
        } catch (Refusal refusal) {
            throw new Refusal(refusal.text() + "; the members of service " + ShardRouting.SERVICE
                    + " are the KV servers: give other programs a service of their own");
        }
    }
}
