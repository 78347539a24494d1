package io.raftkv.coordinator.state;

import io.raftkv.coordinator.wire.WireReader;
import io.raftkv.coordinator.wire.WireWriter;
import io.raftkv.protocol.Feature;
import io.raftkv.raft.Bytes;
import io.raftkv.resp.RespValue;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The elections and locks of a service. Each has a queue of claims in the order of the log, and the first claims hold the role.
 *
 * <p>Each claim has a limit: the most holders that it allows, itself included. That is 1 for a leader and a writer, the count for a semaphore,
 * and no limit for a reader. No claim overtakes another, so readers cannot starve a writer.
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
    private final TreeMap<Role, Queue> queues = new TreeMap<>();
    private final Set<Long> heldTokens = new HashSet<>();
    private long bytes;

    /** @param number chosen by the client, so that it can repeat a request at any time */
    private record Id(long session, long number) {
        static final Comparator<Id> ORDER =
                Comparator.comparingLong(Id::session).thenComparingLong(Id::number);
    }

    private record Claim(Id id, Role role, Bytes label, long token, int limit) {
        RespValue toRow() {
            return Service.holderRow(role.name(), label, token, id.session);
        }
    }

    /** The claims to one role. */
    private static final class Queue {
        /** By token. */
        final TreeMap<Long, Claim> claims = new TreeMap<>();
        /** The first claims, from the strictest on. */
        final TreeSet<Claim> holders =
                new TreeSet<>(Comparator.comparingInt(Claim::limit).thenComparingLong(Claim::token));
        /** All claims up to this token have got the role. */
        long lastGranted;

        boolean hasRoomFor(int limit) {
            return holders.isEmpty() || holders.size() < Math.min(limit, holders.first().limit);
        }

        /** Makes the first claim that waits a holder, and returns it; null if it must go on waiting. */
        @Nullable
        Claim grantNext() {
            Map.Entry<Long, Claim> entry = claims.higherEntry(lastGranted);
            Claim next = entry == null ? null : entry.getValue();
            if (next == null || !hasRoomFor(next.limit)) {
                return null;
            }
            holders.add(next);
            lastGranted = next.token;
            return next;
        }
    }

    RoleQueues(EventHistory events) {
        this.events = events;
    }

    long bytes() {
        return bytes;
    }

    /** Returns the number of claims that hold no role. */
    int waiting() {
        return claims.size() - heldTokens.size();
    }

    /** Returns the number of locks that are held. */
    long locks() {
        return queues.keySet().stream().filter(role -> !role.isElection()).count();
    }

    /** Returns whether the claim with this token holds its role. */
    boolean isHeld(long token) {
        return heldTokens.contains(token);
    }

    /** Returns whether a claim would wait after {@link #join}. */
    boolean mustWait(Command.JoinQueue command, int limit) {
        Claim claim = find(command);
        if (claim != null) {
            return !isHeld(claim.token);
        }
        Queue queue = queues.get(command.role());
        return queue != null && (queue.claims.size() > queue.holders.size() || !queue.hasRoomFor(limit));
    }

    private @Nullable Claim find(Command.JoinQueue command) {
        Id id = new Id(command.session(), command.claim());
        Claim claim = claims.get(id);
        if (claim != null && !claim.role.equals(command.role())) {
            throw Refusal.error("claim " + id.number + " of session " + id.session + " is for " + claim.role.name());
        }
        return claim;
    }

    /**
     * Appends a claim to its queue, unless it is there.
     *
     * @param limit the most holders that the claim allows
     * @param allBytes sum of {@link #bytes} over all services
     * @return its token, and whether it holds the role
     */
    RespValue join(Command.JoinQueue command, int limit, long allBytes, LongSupplier tokens) {
        Id id = new Id(command.session(), command.claim());
        Claim claim = find(command);
        if (claim == null) {
            if (allBytes + bytesOf(command.role(), command.label()) > Limits.MAX_CLAIM_BYTES) {
                throw Refusal.refused("the elections and locks of all services have reached their limit of "
                        + (Limits.MAX_CLAIM_BYTES >> 20) + " MiB; release some");
            }
            claim = new Claim(id, command.role(), command.label().compact(), tokens.getAsLong(), limit);
            add(claim);
            if (isHeld(claim.token)) {
                announce(claim);
            }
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
        Queue queue = Objects.requireNonNull(queues.get(claim.role));
        queue.claims.remove(claim.token);
        queue.holders.remove(claim);
        heldTokens.remove(claim.token);
        if (queue.claims.isEmpty()) {
            queues.remove(claim.role);
            if (claim.role.isElection()) {
                events.add(Event.Kind.LEADER, List.of(Bytes.utf8(claim.role.name())), 0, 0);
            }
        }
        for (Claim next = queue.grantNext(); next != null; next = queue.grantNext()) {
            heldTokens.add(next.token);
            events.add(
                    Event.Kind.GRANTED,
                    List.of(Service.number(next.id.number), Service.number(next.token)),
                    next.id.session,
                    0);
            announce(next);
        }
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
        Queue queue = queues.computeIfAbsent(claim.role, role -> new Queue());
        queue.claims.put(claim.token, claim);
        if (queue.grantNext() != null) {
            heldTokens.add(claim.token);
        }
    }

    private static int bytesOf(Role role, Bytes label) {
        return CLAIM_BYTES + Bytes.utf8(role.name()).length() + label.length();
    }

    /** Returns a {@link Service#holderRow} for each leader, or for each holder of a lock. */
    List<RespValue> holders(boolean ofElections) {
        return queues.entrySet().stream()
                .filter(queue -> queue.getKey().isElection() == ofElections)
                .map(Map.Entry::getValue)
                .flatMap(queue -> queue.claims.headMap(queue.lastGranted, true).values().stream())
                .map(Claim::toRow)
                .toList();
    }

    /** Returns a {@link Service#holderRow} for each claim to a role, in their order. */
    List<RespValue> claims(Role role) {
        Queue queue = queues.get(role);
        return queue == null
                ? List.of()
                : queue.claims.values().stream().map(Claim::toRow).toList();
    }

    private List<Claim> inQueueOrder() {
        return queues.values().stream()
                .flatMap(queue -> queue.claims.values().stream())
                .toList();
    }

    void copyFrom(RoleQueues other) {
        other.inQueueOrder().forEach(this::add);
    }

    void write(WireWriter out, int level) {
        out.list(inQueueOrder(), (o, claim) -> {
            claim.role
                    .write(o.i64(claim.id.session).i64(claim.id.number))
                    .bytes(claim.label)
                    .i64(claim.token);
            if (Feature.RECIPES.isIn(level)) {
                o.i32(claim.limit);
            }
        });
    }

    void read(WireReader in, int level) {
        in.list(i -> new Claim(
                        new Id(i.i64(), i.i64()),
                        Role.read(i),
                        i.bytes().compact(),
                        i.i64(),
                        Feature.RECIPES.isIn(level) ? i.i32() : 1))
                .forEach(this::add);
    }
}
