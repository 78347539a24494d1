package io.raftkv.kvserver;

import io.raftkv.config.Internal;
import io.raftkv.config.ServerConfig;
import io.raftkv.kvserver.apply.DataCommands;
import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.Limits;
import io.raftkv.kvserver.engine.PageEngine;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.Locale;

/**
 * Executes writes as a shard would, for a tool that measures their memory without a server.
 *
 * <p>Threads: one.
 */
@Internal
public final class MemoryTrial {
    private final PageEngine engine = new PageEngine();
    private final int level;
    private final long timeMs;
    private long index;

    /** @param level the feature level of the cluster */
    public MemoryTrial(int level, long timeMs) {
        this.level = level;
        this.timeMs = timeMs;
        engine.setFeatureLevel(level);
    }

    /** Returns the longest argument that a server with these settings accepts in the heap of this process. */
    public static int maxValueBytes(ServerConfig config) {
        return Limits.of(config, Runtime.getRuntime().maxMemory()).maxValueBytes();
    }

    public RespValue write(int database, byte[][] words) {
        index++;
        RespValue reply = DataCommands.get(new String(words[0], StandardCharsets.US_ASCII).toLowerCase(Locale.ROOT))
                .run(engine.begin(database, index, timeMs, Long.MAX_VALUE), new Args(words, level, index));
        engine.end();
        return reply;
    }

    /** Returns what the writes add to {@code used_memory}. */
    public long bytes() {
        return engine.heapBytes();
    }
}
