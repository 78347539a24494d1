package io.raftkv.lua;

import java.util.IdentityHashMap;

/**
 * The numbers that {@code tostring} shows for tables, functions and coroutines. They are the same on all replicas.
 *
 * <p>Threads: one at a time.
 */
final class Addresses {
    static final int BYTES = 64;

    /** Addresses begin where those of a C program could be. */
    private long next = 0x7f0000000000L;

    private IdentityHashMap<Object, Long> known = new IdentityHashMap<>(0); // Most runs need none.

    String of(Object value) {
        Long address = known.get(value);
        if (address == null) {
            address = next;
            next += 64;
            known.put(value, address);
        }
        return "0x" + Long.toHexString(address);
    }

    /** Forgets the objects that a complete count has not found, and adds the entries of the others. */
    void addTo(Census census) {
        IdentityHashMap<Object, Long> reachable = new IdentityHashMap<>();
        known.forEach((value, address) -> {
            if (!census.hasMissed(value)) {
                reachable.put(value, address);
            }
        });
        known = reachable;
        census.addBytes((long) known.size() * BYTES);
    }
}
