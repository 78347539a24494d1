package io.raftkv.kvserver.apply;

import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.engine.Engine;
import io.raftkv.kvserver.engine.PageEngine;
import io.raftkv.kvserver.engine.TooManyStepsException;
import io.raftkv.kvserver.engine.Tx;
import io.raftkv.kvserver.engine.View;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.stream.Stream;

/** Executes commands on an engine, without a server. */
public final class CommandRunner {
    public static final long TIME_MS = 1_000_000;

    public final Engine engine = new PageEngine();
    /** The feature level of the next commands. */
    public int level = 2;

    public long timeMs = TIME_MS;

    private long index;

    /** Begins a command of the log. */
    public Tx begin() {
        return engine.begin(0, ++index, timeMs);
    }

    /** Executes a write as an entry of the log, or a read on the loop. */
    public RespValue run(String... words) {
        return run(Stream.of(words)
                .map(word -> word.getBytes(StandardCharsets.ISO_8859_1))
                .toArray(byte[][]::new));
    }

    public RespValue run(byte[]... args) {
        Command command = DataCommands.get(new String(args[0], StandardCharsets.ISO_8859_1));
        if (!command.isWrite()) {
            return command.run(engine.read(0, timeMs), new Args(args, level));
        }
        RespValue reply = command.run(begin(), new Args(args, level, index));
        engine.end();
        return reply;
    }

    /** Returns the steps that a read takes on the loop, or more than {@link Engine#MAX_STEPS} if it must run in the background. */
    public long steps(String... words) {
        byte[][] args = Stream.of(words)
                .map(word -> word.getBytes(StandardCharsets.ISO_8859_1))
                .toArray(byte[][]::new);
        View view = engine.read(0, timeMs);
        long left = -1;
        try {
            DataCommands.get(words[0]).run(view, new Args(args, level));
            while (true) {
                left++;
                view.step(1);
            }
        } catch (TooManyStepsException e) {
            return Engine.MAX_STEPS - left;
        }
    }
}
