package io.raftkv.kvserver.apply;

import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.engine.Tx;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Counts the commands inside a transaction or a script, for the statistics of a server.
 *
 * <p>Threads: one at a time.
 */
public final class CallCounts {
    /** Scripts may return any error code. */
    private static final int MAX_CODES = 128;

    /** The calls of one command. */
    public static final class Count {
        private final String name;
        private long calls;
        private long failures;

        private Count(String name) {
            this.name = name;
        }

        public String name() {
            return name;
        }

        public long calls() {
            return calls;
        }

        public long failures() {
            return failures;
        }
    }

    /** A unit uses few different commands. */
    private final List<Count> commands = new ArrayList<>();

    private final Map<String, Long> errors = new TreeMap<>();
    private @Nullable String lastError;
    private long hits;
    private long misses;

    /** Counts a command with its reply. */
    public void called(String name, RespValue reply) {
        Count count = of(name);
        count.calls++;
        lastError = null;
        if (reply instanceof RespValue.Error error) {
            count.failures++;
            if (errors.size() < MAX_CODES) {
                lastError = error.code();
                errors.merge(lastError, 1L, Long::sum);
            }
        }
    }

    private Count of(String name) {
        for (Count count : commands) {
            if (count.name.equals(name)) {
                return count;
            }
        }
        Count added = new Count(name);
        commands.add(added);
        return added;
    }

    /** A script has ended. If it passes on the error of its last command, that counts once, as the reply. */
    private void scriptEnded(RespValue reply) {
        if (reply instanceof RespValue.Error error && error.code().equals(lastError)) {
            errors.merge(error.code(), -1L, Long::sum);
        }
        lastError = null;
    }

    /** Runs the function of a command, and counts the keys that a read has found and missed. */
    RespValue run(Command command, Tx tx, Args args) {
        long lookupsBefore = tx.lookups();
        long hitsBefore = tx.hits();
        RespValue reply = command.run(tx, args);
        if (command.isCountedRead()) {
            long found = tx.hits() - hitsBefore;
            hits += command.hits(found);
            misses += command.misses(tx.lookups() - lookupsBefore, found);
        } else if (command.isScript()) {
            scriptEnded(reply);
        }
        return reply;
    }

    boolean isEmpty() {
        return commands.isEmpty() && hits + misses == 0;
    }

    void clear() {
        commands.clear();
        errors.clear();
        hits = 0;
        misses = 0;
    }

    public List<Count> commands() {
        return commands;
    }

    /** Returns the numbers of errors by their code. */
    public Map<String, Long> errors() {
        return errors;
    }

    public long hits() {
        return hits;
    }

    public long misses() {
        return misses;
    }
}
