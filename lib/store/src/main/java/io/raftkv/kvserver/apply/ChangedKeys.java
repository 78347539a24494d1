package io.raftkv.kvserver.apply;

import io.raftkv.kvserver.apply.CommandLog.Observer;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.engine.Engine;
import io.raftkv.kvserver.engine.Key;
import java.util.LinkedHashSet;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;

/**
 * Collects what the present command has changed, and reports it.
 *
 * <p>Threads: the loop of the shard.
 */
final class ChangedKeys implements Engine.Listener {
    /** A larger set is not used again, because it keeps its table, and each later command would clear all of that. */
    private static final int REUSED_KEYS = 100;

    private boolean hasLargeSet;

    private final SortedMap<Integer, Set<Key>> keys = new TreeMap<>();
    private final SortedSet<Integer> replaced = new TreeSet<>();
    /** Those of the keys whose fields have expired. */
    private final SortedMap<Integer, Set<Key>> hashes = new TreeMap<>();

    @Override
    public void changed(int database, Key key) {
        keys.computeIfAbsent(database, number -> new LinkedHashSet<>()).add(key);
    }

    @Override
    public void replaced(int database) {
        replaced.add(database);
    }

    void report(Observer receiver, int ofCommand, Command command, byte[][] args) {
        Set<Key> own = keys.get(ofCommand);
        if (own == null || own.isEmpty()) {
            receiver.executed(ofCommand, command, args, Set.of());
        }
        report((database, changed) -> receiver.executed(database, command, args, changed));
        reportReplaced(receiver);
    }

    void losesFields(int database, Key key) {
        hashes.computeIfAbsent(database, number -> new LinkedHashSet<>()).add(key);
    }

    void reportExpired(Observer receiver) {
        hashes.forEach((database, changed) -> {
            Objects.requireNonNull(keys.get(database)).removeAll(changed);
            receiver.fieldsExpired(database, changed);
        });
        hashes.clear();
        report(receiver::expired);
    }

    void reportEvicted(Observer receiver) {
        report(receiver::evicted);
    }

    private void report(BiConsumer<Integer, Set<Key>> receiver) {
        keys.forEach((database, changed) -> {
            if (!changed.isEmpty()) {
                receiver.accept(database, changed);
                hasLargeSet |= changed.size() > REUSED_KEYS;
                changed.clear();
            }
        });
        if (hasLargeSet) {
            hasLargeSet = false;
            keys.clear();
        }
    }

    void reportReplaced(Observer receiver) {
        replaced.forEach(receiver::replaced);
        replaced.clear();
    }

    /** Forgets the changes of a command that was stopped. */
    void clear() {
        keys.clear();
        replaced.clear();
    }
}
