package io.raftkv.transfer.mirror;

import static io.raftkv.transfer.ServerLink.word;

import io.raftkv.resp.RespValue;
import io.raftkv.transfer.OwnKeys;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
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
    /** The target has all changes before this cursor. Missing, or {@link #COPYING} and a number, until there is such a cursor. */
    static final String CURSOR = "cursor";
    /** The target has all changes before this cluster time, in ms since 1970. */
    static final String UNTIL = "until";
    /** What the copy has relied on. Another basis needs a new copy. */
    static final String BASIS = "basis";
    /** The database and the hash slot of the last temporary key. */
    static final String PARTIAL = "partial";
    /** The names of the libraries that the mirror has loaded. */
    static final String LIBRARIES = "libraries";

    /** The {@link #CURSOR} with which the next five fields were written. They do not count beside another one: 0.4 does not write them. */
    static final String EXTENDS = "extends";
    /** The target has all changes before this cursor, except those of {@link #WAITING} keys. Empty during a copy. */
    static final String AHEAD = "ahead";
    /** Cursors behind {@link #AHEAD}, with spaces. They are written before the changes that they cover, so the target has no later change. */
    static final String SEEN = "seen";
    /** The keys of the {@link Lane}. */
    static final String WAITING = "waiting";
    /** A {@link Position.Copy}. */
    static final String COPY = "copy";
    /** What the target refuses, in lines for an operator. */
    static final String STUCK = "stuck";

    static final String PHASE = "phase";
    static final String FOLLOWING = "following";
    static final String ASKED = "asked ";
    static final String HOLDING = "holding ";
    static final String SWITCHED = "switched ";
    static final String COPYING = "copying ";

    private final Target target;
    private final String name;
    private final KeyName key;

    /** The fields at one moment. */
    record State(Map<String, RespValue> fields) {
        static final State NONE = new State(Map.of());

        State with(Map<String, Object> changes) {
            Map<String, RespValue> all = new HashMap<>(fields);
            changes.forEach((field, value) -> all.put(field, RespValue.bulk(value.toString())));
            return new State(all);
        }

        /** Returns those of some fields that have another value here. */
        Map<String, Object> differences(Map<String, Object> wanted) {
            Map<String, Object> different = new HashMap<>(wanted);
            different.entrySet().removeIf(field -> get(field.getKey())
                    .equals(field.getValue().toString()));
            return different;
        }

        void requireOwner(long owner, String target) {
            if (number(OWNER) > owner) {
                throw new IllegalStateException("a newer mirror writes to " + target + ", so this one ends");
            }
        }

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

        /** Returns a field that needs {@link #EXTENDS}, or an empty text. */
        String extension(String field) {
            return !get(CURSOR).isEmpty() && get(EXTENDS).equals(get(CURSOR)) ? get(field) : "";
        }

        /** Returns the cursor at which the feed continues, or an empty text. */
        String ahead() {
            return !extension(COPY).isEmpty() ? get(AHEAD) : get(CURSOR).startsWith(COPYING) ? "" : get(CURSOR);
        }

        Position.Copy copy() {
            if (!extension(COPY).isEmpty()) {
                return Position.Copy.of(extension(COPY));
            } else if (get(CURSOR).startsWith(COPYING) || number(UNTIL) == 0) {
                return Position.Copy.FIRST;
            }
            return get(CURSOR).isEmpty() ? Position.Copy.AGAIN : Position.Copy.DONE;
        }

        boolean hasCopy() {
            return copy() == Position.Copy.DONE;
        }

        /** Returns whether the copy has ended, and the target refuses nothing. */
        boolean isComplete() {
            return hasCopy() && extension(STUCK).isEmpty();
        }

        /** Returns whether the target has all changes before a time, and refuses none. */
        boolean isNear(long timeMs) {
            return isComplete() && number(UNTIL) >= timeMs;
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

    Marker(Target target) {
        this.target = target;
        this.name = OwnKeys.ofMirror(target.site().clusterId());
        this.key = new KeyName(target.site().home(), word(name));
    }

    String name() {
        return name;
    }

    /** Returns whether this is a key of the target. */
    boolean is(KeyName other) {
        return key.equals(other);
    }

    /** Returns the state after the replies to all earlier writes. */
    State read() throws IOException {
        return new State(target.call(key, "HGETALL", name).asMap());
    }

    /** Sets a field that has one writer. */
    void set(String field, Object value) throws IOException {
        target.call(key, "HSET", name, field, value);
    }

    /** Reads and changes fields in one step, after the replies to all earlier writes. Returns the state before. */
    State change(Decision decision) throws IOException {
        while (true) {
            target.send(key, "WATCH", name);
            State state = read();
            List<Object> command = new ArrayList<>(List.of("HSET", name));
            decision.on(state).forEach((field, value) -> Collections.addAll(command, field, value));
            if (command.size() == 2) {
                target.call(key, "UNWATCH");
                return state;
            }
            target.send(key, "MULTI");
            target.send(key, command.toArray());
            if (!target.call(key, "EXEC").isNull()) {
                return state;
            }
        }
    }

    /** Sets the phase if it is the expected one. Returns the state before. */
    State advance(String expected, String next) throws IOException {
        return change(state -> state.get(PHASE).equals(expected) ? Map.of(PHASE, next) : Map.of());
    }
}
