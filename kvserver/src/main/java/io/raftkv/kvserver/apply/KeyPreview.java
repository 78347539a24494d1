package io.raftkv.kvserver.apply;

import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.engine.Engine;
import io.raftkv.kvserver.engine.Position;
import io.raftkv.kvserver.engine.View;
import io.raftkv.raft.Bytes;
import java.util.List;

/**
 * Tells the engine the first key of each command that is executed next, see {@link View#lookAhead}. It changes nothing.
 *
 * <p>Threads: the loop of the shard.
 */
public final class KeyPreview {
    /** The later commands of a long pipeline would push the data of the first ones out of the processor's cache. */
    private static final int MAX_KEYS = 8 * View.KEYS_AHEAD;

    private static final int MAX_KEPT_BYTES = 256;

    private final long[] positions = new long[View.KEYS_AHEAD];
    private int count;
    private int database;
    private int left;

    /** The last key. The next one often has the same length. */
    private byte[] key = {};

    /** Announces the keys of some writes of the log. */
    public void announce(List<Bytes> writes, Engine engine) {
        count = 0;
        left = MAX_KEYS;
        try {
            for (Bytes write : writes) {
                add(new LoggedCommand.Reader(write), engine);
            }
        } catch (IllegalStateException unreadable) {
            return; // Its execution decides: it has another format, or is damaged.
        }
        flush(engine);
    }

    private void add(LoggedCommand.Reader in, Engine engine) {
        in.u8(); // The level.
        int number = in.varint();
        int ofCommand = in.varint();
        if (number == LoggedCommand.ALLOWANCE) {
            Allowance.skip(in);
            in.u8();
            number = in.varint();
            ofCommand = in.varint();
        }
        if (number != LoggedCommand.PIPELINE) {
            addKey(number, ofCommand, in, engine);
            return;
        }
        for (int commands = Math.min(in.length(), left); commands > 0; commands--) {
            LoggedCommand.Reader part = in.nested();
            part.u8();
            addKey(part.varint(), part.varint(), part, engine);
        }
    }

    private void addKey(int number, int ofCommand, LoggedCommand.Reader in, Engine engine) {
        Command command = DataCommands.find(number);
        boolean isKnown = command != null && ofCommand >= 0 && ofCommand < Engine.FIRST_SYSTEM_DATABASE;
        if (left == 0 || !isKnown || command.spec().firstKey() != 1 || in.length() == 0) {
            return;
        } else if (count == positions.length || ofCommand != database) {
            flush(engine);
        }
        database = ofCommand;
        byte[] read = in.field(key);
        key = read.length <= MAX_KEPT_BYTES ? read : key;
        positions[count++] = Position.of(read);
        left--;
    }

    private void flush(Engine engine) {
        if (count > 1) {
            engine.read(database, engine.lastTimeMs()).lookAhead(positions, count);
        }
        count = 0;
    }
}
