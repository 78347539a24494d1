package io.raftkv.kvserver.apply;

import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.engine.Key;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Passes the changes of a shard on to several receivers, in the order in which they were added. While no receiver needs them, commands
 * do not collect their changes.
 *
 * <p>Threads: the loop of the shard.
 */
public final class Observers implements CommandLog.Observer {
    /** Replaced by each change, because a receiver may remove itself while it is called. */
    private List<CommandLog.Observer> receivers = List.of();

    Observers() {}

    /** Adds a receiver of the changes of later entries. Adding it again has no effect. */
    public void add(CommandLog.Observer receiver) {
        if (!receivers.contains(receiver)) {
            List<CommandLog.Observer> more = new ArrayList<>(receivers);
            more.add(receiver);
            receivers = List.copyOf(more);
        }
    }

    public void remove(CommandLog.Observer receiver) {
        if (receivers.contains(receiver)) {
            List<CommandLog.Observer> fewer = new ArrayList<>(receivers);
            fewer.remove(receiver);
            receivers = List.copyOf(fewer);
        }
    }

    @Override
    public boolean isNeeded() {
        for (int i = 0; i < receivers.size(); i++) { // For each write, so without an iterator.
            if (receivers.get(i).isNeeded()) {
                return true;
            }
        }
        return false;
    }

    @Override
    public void executing(int database, Command command, byte[][] args, long timeMs) {
        receivers.forEach(receiver -> receiver.executing(database, command, args, timeMs));
    }

    @Override
    public void executed(int database, Command command, byte[][] args, Set<Key> changed) {
        receivers.forEach(receiver -> receiver.executed(database, command, args, changed));
    }

    @Override
    public void expired(int database, Set<Key> keys) {
        receivers.forEach(receiver -> receiver.expired(database, keys));
    }

    @Override
    public void fieldsExpired(int database, Set<Key> keys) {
        receivers.forEach(receiver -> receiver.fieldsExpired(database, keys));
    }

    @Override
    public void evicted(int database, Set<Key> keys) {
        receivers.forEach(receiver -> receiver.evicted(database, keys));
    }

    @Override
    public void departed(Set<Key> keys) {
        receivers.forEach(receiver -> receiver.departed(keys));
    }

    @Override
    public void replaced(int database) {
        receivers.forEach(receiver -> receiver.replaced(database));
    }
}
