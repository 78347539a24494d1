package io.raftkv.kvserver.command.stream;

import io.raftkv.kvserver.command.Args;
import io.raftkv.protocol.Feature;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The groups of a stream, for a command that removes entries which they may still need.
 *
 * <p>Threads: one.
 */
final class References {

    /** An option of the command. */
    enum Policy {
        /** A removed entry stays pending. */
        KEEPREF,
        /** A removed entry is not pending any more. */
        DELREF,
        /** Only entries that all groups have read and acknowledged are removed. */
        ACKED;

        /** Returns the policy that an argument names, or null. */
        static @Nullable Policy of(Args args, int index) {
            for (Policy policy : values()) {
                if (args.has(Feature.REDIS_8) && args.is(index, policy.name())) {
                    return policy;
                }
            }
            return null;
        }
    }

    private final Policy policy;
    private final List<StreamGroup> groups;

    /** All groups have read the entries up to this id. */
    private final StreamId readByAll;

    References(StreamEntries stream, Policy policy) {
        this.policy = policy;
        this.groups = policy == Policy.KEEPREF ? List.of() : StreamGroup.all(stream);
        this.readByAll = groups.stream()
                .map(StreamGroup::lastId)
                .min(StreamId::compareTo)
                .orElse(StreamId.MAX);
    }

    /** Returns the steps that remove so many entries, at most. */
    long steps(long entries) {
        return entries * (1 + (long) groups.size() * PendingEntries.STEPS_PER_CHANGE);
    }

    /** Returns whether this entry and all later ones must stay. */
    boolean keepFrom(StreamId id) {
        return policy == Policy.ACKED && id.isAfter(readByAll);
    }

    /** Returns whether an entry must stay. */
    boolean keep(StreamId id) {
        return keepFrom(id)
                || policy == Policy.ACKED
                        && groups.stream().anyMatch(group -> group.pending().get(id) != null);
    }

    /** Must be called for each entry that is removed. */
    void drop(StreamId id) {
        if (policy == Policy.DELREF) {
            groups.forEach(group -> group.pending().acknowledge(id));
        }
    }
}
