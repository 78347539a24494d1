package io.raftkv.kvserver.route;

import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.engine.LimitException;
import io.raftkv.kvserver.engine.View;
import io.raftkv.kvserver.metrics.CommandStatistics;
import io.raftkv.kvserver.shard.request.ShardRead;
import io.raftkv.resp.RespValue;
import java.util.Objects;

/** A command that only reads. It counts the keys that it looks for. Threads: as {@link ShardRead}. */
record DataRead(Command command, Args args, CommandStatistics statistics) implements ShardRead {
    @Override
    public RespValue read(View view) {
        view.beginLookups();
        long lookups = view.lookups();
        long hits = view.hits();
        RespValue reply;
        try {
            reply = command.run(view, args);
        } catch (LimitException e) {
            return RespValue.error(Objects.requireNonNull(e.getMessage())); // The other reads of a pipeline go on.
        }
        if (command.isCountedRead()) {
            statistics.looked(
                    command.hits(view.hits() - hits), command.misses(view.lookups() - lookups, view.hits() - hits));
        }
        return reply;
    }

    @Override
    public long replyBytes(View view) {
        view.beginLookups();
        try {
            return command.replyBytes(view, args);
        } catch (LimitException e) {
            return 0; // The read needs at least as much memory, and returns this error.
        }
    }
}
