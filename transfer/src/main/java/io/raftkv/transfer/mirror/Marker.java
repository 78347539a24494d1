package io.raftkv.transfer.mirror;

import static io.raftkv.transfer.ServerLink.word;

import io.raftkv.resp.RespValue;
import io.raftkv.transfer.OwnKeys;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;

/**
 * The hash at the target in which a mirror stores its state. A switch and its mirror agree through the field {@link #PHASE}:
 *
 * <pre>
 * following  -switch-  asked N  -mirror-  holding N  -switch-  switched TIME
 * </pre>
 *
 * <p>The mirror writes no key while it is holding. Both may go back to following, but neither from switched. The marker stays after a switch, so
 * that a mirror that is started again cannot change the live data.
 *
 * <p>Threads: one.
 */
final class Marker {
    /** Names the mirrored keys. */
    static final String KEYS = "keys";
    /** A number that each start of a mirror raises. The mirror with the highest one goes on. */
    static final String OWNER = "owner";
    /** The target has all changes before this cursor. Missing, or {@link #COPYING} and a number, until the copy is complete. */
    static final String CURSOR = "cursor";
    /** The target has all changes before this cluster time, in ms since 1970. */
    static final String UNTIL = "until";
    /** What the copy has relied on. Another basis needs a new copy. */
    static final String BASIS = "basis";
    /** The database and the hash slot of the last temporary key. */
    static final String PARTIAL = "partial";
    /** The names of the libraries that the mirror has loaded. */
    static final String LIBRARIES = "libraries";

    static final String PHASE = "phase";
    static final String FOLLOWING = "following";
    static final String ASKED = "asked ";
    static final String HOLDING = "holding ";
    static final String SWITCHED = "switched ";
    static final String COPYING = "copying ";

    private final Target target;
    private final int database;
    private final String name;
    private final byte[] key;

    /** The fields at one moment. */
    record State(Map<String, RespValue> fields) {
        /** Returns a field, or an empty text. */
        String get(String field) {
            RespValue value = fields.get(field);
            return value == null ? "" : value.asText();
        }

        /** Returns a field, or 0. */
        long number(String field) {
            return get(field).matches("\\d{1,18}") ? Long.parseLong(get(field)) : 0;
        }

        boolean exists() {
            return !get(KEYS).isEmpty();
        }

        boolean hasCopy() {
            return !get(CURSOR).isEmpty() && !get(CURSOR).startsWith(COPYING);
        }

        /** @param phase {@link #ASKED}, {@link #HOLDING} or {@link #SWITCHED} */
        boolean is(String phase) {
            return get(PHASE).startsWith(phase);
        }
    }

    /** Chooses new fields. */
    @FunctionalInterface
    interface Decision {
        /** Returns an empty map to change nothing. */
        Map<String, Object> on(State state) throws IOException;
    }

    Marker(Pairing pairing, Target target) {
        this.target = target;
        this.database = pairing.databaseFor(0);
        this.name = OwnKeys.ofMirror(pairing.clusterId());
        this.key = word(name);
    }

    String name() {
        return name;
    }

    /** Returns whether this is a key of the target. */
    boolean is(int otherDatabase, byte[] otherKey) {
        return otherDatabase == database && Arrays.equals(otherKey, key);
    }

    /** Returns the state after all earlier writes have succeeded. */
    State read() throws IOException {
        return new State(target.call(database, key, "HGETALL", key).asMap());
    }

    /** Sets a field that has one writer. */
    void set(String field, Object value) throws IOException {
        target.call(database, key, "HSET", key, field, value);
    }

    /** Reads and changes fields in one step, after all earlier writes have succeeded. Returns the state before. */
    State change(Decision decision) throws IOException {
        while (true) {
            target.send(database, key, "WATCH", key);
            State state = read();
            List<Object> command = new ArrayList<>(List.of("HSET", key));
            decision.on(state).forEach((field, value) -> Collections.addAll(command, field, value));
            if (command.size() == 2) {
                target.call(database, key, "UNWATCH");
                return state;
            }
            target.send(database, key, "MULTI");
            target.send(database, key, command.toArray());
            if (!target.call(database, key, "EXEC").isNull()) {
                return state;
            }
        }
    }

    /** Sets the phase if it is the expected one. Returns the state before. */
    State advance(String expected, String next) throws IOException {
        return change(state -> state.get(PHASE).equals(expected) ? Map.of(PHASE, next) : Map.of());
    }
}
