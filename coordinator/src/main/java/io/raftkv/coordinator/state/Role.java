package io.raftkv.coordinator.state;

import io.raftkv.coordinator.wire.WireReader;
import io.raftkv.coordinator.wire.WireWriter;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;

/**
 * What claims wait for: the leadership of an election, or a lock.
 *
 * @param isElection whether all sessions of the service are told who holds it
 */
public record Role(boolean isElection, String name) implements Comparable<Role> {
    private static final Comparator<Role> ORDER =
            Comparator.comparing(Role::isElection).thenComparing(Role::name);

    public Role {
        checkName(name);
    }

    static void checkName(String name) {
        int bytes = name.getBytes(StandardCharsets.UTF_8).length;
        if (bytes == 0 || bytes > Limits.MAX_ROLE_BYTES) {
            throw Refusal.error(
                    "the name of an election or lock has 1.." + Limits.MAX_ROLE_BYTES + " bytes, not " + bytes);
        }
    }

    @Override
    public int compareTo(Role other) {
        return ORDER.compare(this, other);
    }

    WireWriter write(WireWriter out) {
        return out.bool(isElection).text(name);
    }

    static Role read(WireReader in) {
        return new Role(in.bool(), in.text());
    }
}
