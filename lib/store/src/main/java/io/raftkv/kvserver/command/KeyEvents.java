package io.raftkv.kvserver.command;

import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.View;
import io.raftkv.protocol.KeyEvent;
import io.raftkv.protocol.KvCommands;
import io.raftkv.resp.CommandSpec;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * Reports the keyspace events of one execution of a command, as Redis does. Most commands have one event, which their row names. Others have a
 * {@link Reporter}.
 *
 * <p>Threads: the loop of the shard.
 */
public final class KeyEvents {
    /** Receives the events of a command in their order. */
    @FunctionalInterface
    public interface Receiver {
        /** @param type the class of the event, as in {@code notify-keyspace-events} */
        void event(char type, String event, Key key);
    }

    /** Names the events of a command whose arguments decide them. */
    @FunctionalInterface
    public interface Reporter {
        /** Called only if the command has changed a key. */
        void report(KeyEvents events, byte[][] args);

        /** Returns the reporter for one execution. It may remember something about the data before the command. */
        default Reporter prepare(View before, byte[][] args) {
            return this;
        }
    }

    private final Set<Key> changed;
    /** The keys whose event {@code new} is still due. */
    private final Set<Key> created;

    private final View after;
    private final Receiver receiver;

    /**
     * @param changed the keys that the command has changed, created or removed
     * @param absent those of its keys that did not exist before
     * @param after the data after the command
     */
    public KeyEvents(Set<Key> changed, Set<Key> absent, View after, Receiver receiver) {
        this.changed = changed;
        this.created = new TreeSet<>(absent);

        this.after = after;
        this.receiver = receiver;
    }

    /** Returns the reporter of the event in the row of a command. */
    static Reporter ofRow(String name) {
        KeyEvent event = KvCommands.eventOf(name);
        return (events, args) -> events.changed.forEach(key -> events.changed(event, key));
    }

    /** Returns a reporter that creates another one for each execution, from the data before the command. */
    public static Reporter prepared(BiFunction<View, byte[][], Reporter> preparation) {
        return new Reporter() {
            @Override
            public Reporter prepare(View before, byte[][] args) {
                return preparation.apply(before, args);
            }

            @Override
            public void report(KeyEvents events, byte[][] args) {
                throw new IllegalStateException("the reporter was not prepared");
            }
        };
    }

    /** Returns the same reporter for a command that deletes its destination first, so that it is always new. */
    public static Reporter replacing(String name) {
        Reporter reporter = ofRow(name);
        return (events, args) -> {
            events.created.addAll(events.changed);
            reporter.report(events, args);
        };
    }

    public View after() {
        return after;
    }

    /** Reports the event of the row of another command, for each changed key. */
    public void as(String command) {
        KeyEvent event = KvCommands.eventOf(command);
        changed.forEach(key -> changed(event, key));
    }

    /** Reports the event of the row of another command if a key has changed. */
    public void as(String command, byte[] key) {
        if (changed.contains(Key.of(key))) {
            changed(KvCommands.eventOf(command), Key.of(key));
        }
    }

    private void changed(@Nullable KeyEvent event, Key key) {
        boolean isKept = after.contains(key);
        if (event != null && (isKept || !event.needsKey())) {
            report(event.type(), event.name(), key.bytes());
        }
        if (!isKept) {
            receiver.event('g', "del", key);
        }
    }

    /** Reports an event, whatever has happened to the key. */
    public void report(char type, String event, byte[] key) {
        if (created.contains(Key.of(key))) {
            created(key);
        }
        receiver.event(type, event, Key.of(key));
    }

    /** Reports that a key was deleted, unless it was absent before too. */
    public void deleted(byte[] key) {
        if (!created.contains(Key.of(key))) {
            receiver.event('g', "del", Key.of(key));
        }
    }

    /** Reports that a key is new. */
    public void created(byte[] key) {
        created.remove(Key.of(key));
        receiver.event('n', "new", Key.of(key));
    }

    /** Returns the argument behind the keys in lower case. The number of keys is at {@code count}. */
    public static String behindKeys(byte[][] args, int count) {
        return CommandSpec.lowerCase(args[count + 1 + (int) Decimal.valueOf(args[count])]);
    }
}
