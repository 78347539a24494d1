package io.raftkv.coordinator.state;

import io.raftkv.protocol.ShardMap;
import io.raftkv.protocol.ShardRouting;
import io.raftkv.raft.Bytes;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Estimates the heap that the state takes, and what a command would add. No result of a command depends on these figures, so they may change.
 *
 * <p>Threads: the group's event loop.
 */
public final class StateSize {
    // Bytes of the objects around the texts.
    private static final int SLOT = 144;
    private static final int INDEX = 6;
    private static final int EVENT = 128;
    private static final int SESSION = 512;
    private static final int SERVER = 384;
    private static final int OPENED_SHARD = 1_024;
    private static final int MAPPED_SHARD = 8;
    private static final int ADDRESS = 100;
    private static final int USER = 1_024;

    /** A claim takes this multiple of what {@link Limits#MAX_CLAIM_BYTES} counts. */
    private static final int CLAIM_FACTOR = 3;

    private static final int CLAIM = 512;
    /** With its name, which is counted as if it were long. */
    private static final int PERIOD = 512;

    private final StateData data;

    StateSize(StateData data) {
        this.data = data;
    }

    /** Returns the bytes of the state. Visits each service, user and version of the map, but no slot. */
    public long heapBytes() {
        long bytes = (long) SESSION * data.sessions.size()
                + data.memberDataBytes
                + (long) PERIOD * data.periods.count()
                + (long) SERVER * data.shards.ids().size()
                + (long) OPENED_SHARD * data.shards.shards();
        for (Service service : data.services.values()) {
            bytes += service.slots.textBytes()
                    + (long) SLOT * service.slots.count()
                    + (long) INDEX * service.slots.length()
                    + CLAIM_FACTOR * service.roles.bytes()
                    + service.events().bytes()
                    + (long) EVENT * service.events().count();
        }
        for (ShardMap map : data.shards.maps()) {
            bytes += of(map);
        }
        for (String line : data.users.lines().values()) {
            bytes += ofUser(line);
        }
        return bytes;
    }

    /** Returns by how much the histories of the services may still grow. Commands that cannot be refused fill them. */
    public long historyRoom() {
        return data.services.values().stream()
                .mapToLong(service ->
                        Math.max(0, Limits.MAX_HISTORY_BYTES - service.events().bytes()))
                .sum();
    }

    /**
     * Returns the bytes that a command would add. Sessions and all that KV servers store count as nothing: their limits keep them small, and
     * without them there are no leaders.
     */
    public long addedBy(Command command) {
        if (command instanceof Command.SetSlot set) {
            return addedBySlot(set.service(), set.index(), set.text());
        } else if (command instanceof Command.SetSlotInSession set) {
            return addedBy(set.write());
        } else if (command instanceof Command.ChangeSlot change) {
            return addedBySlot(change.service(), change.index(), change.text());
        } else if (command instanceof Command.StartSession start) {
            return addedByService(start.open().service());
        } else if (command instanceof Command.RaiseCounters raise) {
            return raise.epochs().keySet().stream()
                    .mapToLong(this::addedByService)
                    .sum();
        } else if (command instanceof Command.JoinQueue join) {
            return (long) CLAIM + join.label().length() + join.role().name().length();
        } else if (command instanceof Command.ShareLock share) {
            return addedBy(share.join());
        } else if (command instanceof Command.TryLock attempt) {
            return addedBy(attempt.claim());
        } else if (command instanceof Command.JoinWithData join) {
            return join.data().length();
        } else if (command instanceof Command.BeginPeriod || command instanceof Command.TakePeriod) {
            return PERIOD;
        } else if (command instanceof Command.SetUser user) {
            String before = data.users.lines().get(user.name());
            return Math.max(0, ofUser(user.line()) - (before == null ? 0 : ofUser(before)));
        } else if (command instanceof Command.JoinGroups
                || command instanceof Command.ForceJoin
                || command instanceof Command.LeaveGroups
                || command instanceof Command.MoveShard
                || command instanceof Command.SplitShard
                || command instanceof Command.MergeShard) {
            return data.shards.maps().size() < Limits.MAX_MAP_VERSIONS ? of(data.shards.current()) : 0;
        }
        return 0;
    }

    private long addedBySlot(String name, int index, @Nullable Bytes text) {
        if (text == null || name.equals(ShardRouting.SERVICE)) {
            return 0;
        }
        Service service = data.services.get(name);
        int before = service == null || index == Command.ChangeSlot.FIRST_FREE ? -1 : service.slots.textBytes(index);
        if (before >= 0) {
            return Math.max(0, text.length() - before);
        }
        int indexes = Math.max(0, index + 1 - (service == null ? 0 : service.slots.length()));
        return addedByService(name) + SLOT + text.length() + (long) INDEX * indexes;
    }

    private long addedByService(String name) {
        return data.services.containsKey(name) || name.equals(ShardRouting.SERVICE) ? 0 : Limits.MAX_HISTORY_BYTES;
    }

    private static long of(ShardMap map) {
        long addresses = map.groups().values().stream().mapToLong(List::size).sum();
        return (long) MAPPED_SHARD * map.shards()
                + ADDRESS * (addresses + map.owners().moved().size());
    }

    /** A node keeps the line, and the rules that it has read from it. */
    private static long ofUser(String line) {
        return USER + 4L * line.length();
    }
}
