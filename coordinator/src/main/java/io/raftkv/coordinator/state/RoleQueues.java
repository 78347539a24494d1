package io.raftkv.coordinator.state;

import io.raftkv.coordinator.wire.WireReader;
import io.raftkv.coordinator.wire.WireWriter;
import io.raftkv.raft.Bytes;
import io.raftkv.resp.RespValue;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongSupplier;

/**
 * The elections and locks of a service. Each has a queue of claims in the order of the log, and the first claim holds the role.
 *
 * <p>A claim gets its fencing token when it joins. So the tokens order the queue, and each holder has a larger one than all before it.
 *
 * <p>Threads: the group's event loop.
 */
final class RoleQueues {
    /** What a claim counts in {@link Limits#MAX_CLAIM_BYTES} beside its texts. */
    private static final int CLAIM_BYTES = 128;

    private final EventHistory events;
    private final TreeMap<Id, Claim> claims = new TreeMap<>(Id.ORDER);

    // These follow from the claims.
    private final TreeMap<Role, TreeMap<Long, Claim>> queues = new TreeMap<>();
    private final Set<Long> heldTokens = new HashSet<>();
    private long bytes;

    /** @param number chosen by the client, so that it can repeat a request at any time */
    private record Id(long session, long number) {
        static final Comparator<Id> ORDER =
                Comparator.comparingLong(Id::session).thenComparingLong(Id::number);
    }

    private record Claim(Id id, Role role, Bytes label, long token) {}

    RoleQueues(EventHistory events) {
        this.events = events;
    }

    long bytes() {
        return bytes;
    }

    /** Returns the number of claims that hold no role. */
    int waiting() {
        return claims.size() - queues.size();
    }

    /** Returns the number of locks that are held. */
    long locks() {
        return queues.keySet().stream().filter(role -> !role.isElection()).count();
    }

    /** Returns whether the claim with this token holds its role. */
    boolean isHeld(long token) {
        return heldTokens.contains(token);
    }

    /**
     * Appends a claim to its queue, unless it is there.
     *
     * @param allBytes sum of {@link #bytes} over all services
     * @return its token, and whether it holds the role
     */
    RespValue join(Command.JoinQueue command, long allBytes, LongSupplier tokens) {
        Id id = new Id(command.session(), command.claim());
        Claim claim = claims.get(id);
        if (claim == null) {
            if (allBytes + bytesOf(command.role(), command.label()) > Limits.MAX_CLAIM_BYTES) {
                throw Refusal.refused("the elections and locks of all services have reached their limit of "
                        + (Limits.MAX_CLAIM_BYTES >> 20) + " MiB; release some");
            }
            claim = new Claim(id, command.role(), command.label().compact(), tokens.getAsLong());
            add(claim);
            if (isHeld(claim.token)) {
                announce(claim);
            }
        } else if (!claim.role.equals(command.role())) {
            throw Refusal.error("claim " + id.number + " of session " + id.session + " is for " + claim.role.name());
        }
        return RespValue.array(RespValue.integer(claim.token), RespValue.integer(isHeld(claim.token) ? 1 : 0));
    }

    /** Removes a claim, if it is there. The next one gets its role. */
    void leave(long session, long number) {
        Claim claim = claims.remove(new Id(session, number));
        if (claim == null) {
            return;
        }
        bytes -= bytesOf(claim.role, claim.label);
        TreeMap<Long, Claim> queue = Objects.requireNonNull(queues.get(claim.role));
        queue.remove(claim.token);
        if (!heldTokens.remove(claim.token)) {
            return;
        }
        if (queue.isEmpty()) {
            queues.remove(claim.role);
            if (claim.role.isElection()) {
                events.add(Event.Kind.LEADER, List.of(Bytes.utf8(claim.role.name())), 0, 0);
            }
            return;
        }
        Claim next = queue.firstEntry().getValue();
        heldTokens.add(next.token);
        events.add(
                Event.Kind.GRANTED,
                List.of(Service.number(next.id.number), Service.number(next.token)),
                next.id.session,
                0);
        announce(next);
    }

    /** Removes the claims of a session. Those that wait go first, so that no role passes to this session. */
    void sessionEnded(long session) {
        claims.subMap(new Id(session, Long.MIN_VALUE), true, new Id(session, Long.MAX_VALUE), true).values().stream()
                .sorted(Comparator.comparing(claim -> isHeld(claim.token)))
                .toList()
                .forEach(claim -> leave(session, claim.id.number));
    }

    private void announce(Claim holder) {
        if (holder.role.isElection()) {
            List<Bytes> args = List.of(
                    Bytes.utf8(holder.role.name()),
                    holder.label,
                    Service.number(holder.token),
                    Service.number(holder.id.session));
            events.add(Event.Kind.LEADER, args, 0, 0);
        }
    }

    /** Claims must be added in the order of their tokens. */
    private void add(Claim claim) {
        claims.put(claim.id, claim);
        bytes += bytesOf(claim.role, claim.label);
        TreeMap<Long, Claim> queue = queues.computeIfAbsent(claim.role, role -> new TreeMap<>());
        if (queue.isEmpty()) {
            heldTokens.add(claim.token);
        }
        queue.put(claim.token, claim);
    }

    private static int bytesOf(Role role, Bytes label) {
        return CLAIM_BYTES + Bytes.utf8(role.name()).length() + label.length();
    }

    /** Returns a {@link Service#holderRow} for each election, or for each lock. */
    List<RespValue> holders(boolean ofElections) {
        return queues.values().stream()
                .map(queue -> queue.firstEntry().getValue())
                .filter(first -> first.role.isElection() == ofElections)
                .map(first -> Service.holderRow(first.role.name(), first.label, first.token, first.id.session))
                .toList();
    }

    private List<Claim> inQueueOrder() {
        return queues.values().stream()
                .flatMap(queue -> queue.values().stream())
                .toList();
    }

    void copyFrom(RoleQueues other) {
        other.inQueueOrder().forEach(this::add);
    }

    void write(WireWriter out) {
        out.list(inQueueOrder(), (o, claim) -> claim.role
                .write(o.i64(claim.id.session).i64(claim.id.number))
                .bytes(claim.label)
                .i64(claim.token));
    }

    void read(WireReader in) {
        in.list(i -> new Claim(new Id(i.i64(), i.i64()), Role.read(i), i.bytes().compact(), i.i64()))
                .forEach(this::add);
    }
}
