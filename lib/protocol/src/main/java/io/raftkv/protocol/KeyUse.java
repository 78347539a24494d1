package io.raftkv.protocol;

import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.KeySpec;
import io.raftkv.resp.KeySpec.Begin;
import io.raftkv.resp.KeySpec.Find;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What a command does with some of its keys, in the flags of Redis. This decides which rights a user needs: {@code access} that to read, and
 * {@code insert}, {@code update} and {@code delete} that to write.
 *
 * @param place null for all keys of the row
 */
record KeyUse(List<String> flags, @Nullable KeySpec place) {
    /** Needs no right to read or write: the reply shows no content. */
    static final KeyUse LOOK = of("RO");

    static final KeyUse READ = of("RO", "access");
    /** Redis stores the result in the value. */
    static final KeyUse READ_AND_CACHE = of("RW", "access");
    /** Removes something, and returns it. */
    static final KeyUse TAKE = of("RW", "access", "delete");

    static final KeyUse READ_AND_INSERT = of("RW", "access", "insert");
    static final KeyUse READ_AND_UPDATE = of("RW", "access", "update");
    /** Reads, writes or both. */
    static final KeyUse BY_OPTIONS = of("RW", "access", "update", "variable_flags");
    /** Removes a part of the value. */
    static final KeyUse REMOVE = of("RW", "delete");

    static final KeyUse REMOVE_BY_OPTIONS = of("RW", "delete", "variable_flags");
    static final KeyUse UPDATE_AND_REMOVE = of("RW", "update", "delete");
    static final KeyUse INSERT = of("RW", "insert");
    static final KeyUse UPDATE = of("RW", "update");
    /** Removes the key. */
    static final KeyUse DELETE = of("RM", "delete");
    /** Writes only a key that does not exist. */
    static final KeyUse CREATE = of("OW", "insert");

    static final KeyUse OVERWRITE = of("OW", "update");
    /** The argument only selects the shard. */
    static final KeyUse NO_KEY = of("not_key");

    private static final Find ONE = new Find(false, 0, 1, 0);

    private static KeyUse of(String... flags) {
        return new KeyUse(List.of(flags), null);
    }

    private KeyUse placed(@Nullable String word, int index, Find find) {
        return new KeyUse(flags, new KeySpec(flags, new Begin(word, index), find));
    }

    /** Of one argument. */
    KeyUse at(int index) {
        return placed(null, index, ONE);
    }

    /** Of this and all further arguments. */
    KeyUse from(int index) {
        return placed(null, index, new Find(false, -1, 1, 0));
    }

    /** Of as many arguments as the one at {@code index} says. */
    KeyUse counted(int index) {
        return placed(null, index, new Find(true, 0, 1, 0));
    }

    /** Like {@link #counted}, if a value follows each key. */
    KeyUse countedPairs(int index) {
        return placed(null, index, new Find(true, 0, 2, 0));
    }

    /** Of the argument behind a word, which stands at {@code from} or later. */
    KeyUse behind(String word, int from) {
        return placed(word, from, ONE);
    }

    /** Of the first half of the arguments behind a word. */
    KeyUse halfBehind(String word, int from) {
        return placed(word, from, new Find(false, -1, 1, 2));
    }

    /** Of keys whose places cannot be described. */
    KeyUse anywhere() {
        return at(0);
    }

    KeySpec in(CommandSpec command) {
        if (place != null) {
            return place;
        }
        int last = command.lastKey() < 0 ? command.lastKey() : command.lastKey() - command.firstKey();
        return new KeySpec(flags, new Begin(null, command.firstKey()), new Find(false, last, command.keyStep(), 0));
    }
}
