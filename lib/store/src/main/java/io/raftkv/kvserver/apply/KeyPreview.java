package io.raftkv.kvserver.apply;

import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.engine.Engine;
import io.raftkv.kvserver.engine.Position;
import io.raftkv.kvserver.engine.View;
import io.raftkv.raft.Bytes;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Tells the engine the first key of each command that is executed next, see {@link View#lookAhead}. It changes nothing, and leaves bytes that
 * it cannot read to their execution: they have another format, or are damaged.
 *
 * <p>Threads: the loop of the shard.
 */
final class KeyPreview {
    private static final int MAX_KEPT_BYTES = 256;

    private final long[] positions = new long[View.KEYS_AHEAD];
    private int count;
    private int database;

    /** The last key. The next one often has the same length. */
    private byte[] key = {};

    /** Announces one key of each write. A single key gains nothing by that. */
    void ofWrites(List<Bytes> writes, Engine engine) {
        if (writes.size() < 2) {
            return;
        }
        count = 0;
        try {
            for (Bytes write : writes) {
                add(new LoggedCommand.Reader(write), engine);
            }
        } catch (IllegalStateException unreadable) {
            return;
        }
        flush(engine);
    }

    /** Announces the keys of the next commands of a pipeline. */
    void ofPipeline(Bytes rest, Engine engine) {
        count = 0;
        LoggedCommand.Reader in = new LoggedCommand.Reader(rest);
        try {
            for (int i = 0; i < View.KEYS_AHEAD && in.left() > 0; i++) {
                add(in.nested(), engine);
            }
        } catch (IllegalStateException unreadable) {
            return;
        }
        flush(engine);
    }

    private void add(LoggedCommand.Reader write, Engine engine) {
        LoggedCommand.Reader in = write;
        while (true) {
            in.u8(); // The level.
            int number = in.varint();
            int ofCommand = in.varint();
            if (number == LoggedCommand.ALLOWANCE) {
                Allowance.skip(in);
            } else if (number == LoggedCommand.PIPELINE && in.length() > 0) {
                in = in.nested();
            } else {
                addKey(DataCommands.find(number), ofCommand, in, engine);
                return;
            }
        }
    }

    private void addKey(@Nullable Command command, int ofCommand, LoggedCommand.Reader in, Engine engine) {
        boolean isKnown = ofCommand >= 0 && ofCommand < Engine.FIRST_SYSTEM_DATABASE;
        if (command == null || !isKnown || command.spec().firstKey() != 1 || in.length() == 0) {
            return;
        } else if (count == positions.length || ofCommand != database) {
            flush(engine);
        }
        database = ofCommand;
        byte[] read = in.field(key);
        key = read.length <= MAX_KEPT_BYTES ? read : key;
        positions[count++] = Position.of(read);
    }

    private void flush(Engine engine) {
        if (count > 1) {
            engine.read(database, engine.lastTimeMs()).lookAhead(positions, count);
        }
        count = 0;
    }
}
