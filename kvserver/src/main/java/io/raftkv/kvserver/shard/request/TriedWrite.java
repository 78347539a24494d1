package io.raftkv.kvserver.shard.request;

import io.raftkv.kvserver.apply.WriteTry;
import io.raftkv.kvserver.command.Queued;
import io.raftkv.kvserver.command.Watched;
import io.raftkv.kvserver.engine.View;
import io.raftkv.kvserver.shard.state.ShardStateMachine;
import io.raftkv.resp.RespValue;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Writes that are served as a read if they change nothing, see {@link WriteTry}. The leader tries them at their arrival, so a real write waits for
 * no majority twice. After the confirmation it tries them again, unless the state is still the same.
 *
 * <p>Threads: the loop of the shard.
 */
public final class TriedWrite implements ShardRead {
    /** The result if the writes need the log. Nothing was executed. */
    public static final RespValue NEEDS_LOG = RespValue.simple("NEEDSLOG");

    private final List<Watched> watched;
    private final List<Queued> commands;
    private final int level;
    private final int sharedDatabase;
    private final long maxReplyBytes;

    private @Nullable ShardStateMachine state;
    /** Null if there is no result that may be used again. */
    private @Nullable WriteTry last;

    private RespValue result = NEEDS_LOG;

    /** @param sharedDatabase see {@link io.raftkv.kvserver.command.Calls#sharedDatabase} */
    public TriedWrite(List<Watched> watched, List<Queued> commands, int level, int sharedDatabase, long maxReplyBytes) {
        this.watched = watched;
        this.commands = commands;
        this.level = level;
        this.sharedDatabase = sharedDatabase;
        this.maxReplyBytes = maxReplyBytes;
    }

    /** Returns whether the writes change nothing in a state that may be outdated. */
    public boolean looksLikeRead(ShardStateMachine ofShard, View view) {
        state = ofShard;
        run(view);
        return result != NEEDS_LOG;
    }

    /** Lets the writes run again in any case. */
    public void forgetResult() {
        last = null;
    }

    private WriteTry run(View view) {
        WriteTry attempt = Objects.requireNonNull(state).newTry(view, level, sharedDatabase);
        result = Objects.requireNonNullElse(attempt.run(watched, commands, maxReplyBytes), NEEDS_LOG);
        last = attempt;
        return attempt;
    }

    @Override
    public RespValue read(View view) {
        WriteTry attempt = last != null && last.isCurrent() ? last : run(view);
        forgetResult();
        if (result != NEEDS_LOG) {
            attempt.count();
        }
        return result;
    }
}
