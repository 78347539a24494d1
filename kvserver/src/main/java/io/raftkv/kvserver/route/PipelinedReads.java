package io.raftkv.kvserver.route;

import io.raftkv.kvserver.apply.DataCommands;
import io.raftkv.kvserver.apply.Ownership;
import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Queued;
import io.raftkv.kvserver.engine.View;
import io.raftkv.kvserver.metrics.CommandStatistics;
import io.raftkv.kvserver.plain.ShardWork;
import io.raftkv.kvserver.shard.request.ShardRead;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;

/**
 * The reads that a client of the plain port has sent together. They stop early if the reply would be large, and the next request continues.
 *
 * <p>Threads: as {@link ShardRead}.
 */
final class PipelinedReads implements ShardRead {
    private final List<ShardRead> reads;
    private final long mostBytes;

    /** The number of commands that fit into the reply. */
    private int count;

    /** False if {@link #replyBytes} has not run to its end. */
    private boolean isMeasured;

    /** The size of the first reply, if it does not fit; or 0. */
    private long largeBytes;

    /** @param maxBytes the limit of a reply whose size is not known before */
    PipelinedReads(ShardWork.Read work, LocalShards shards, long maxBytes, CommandStatistics statistics)
            throws CommandException {
        List<Queued> commands = work.commands();
        int level = shards.writes.levelOf(commands);
        this.reads = new ArrayList<>(commands.size());
        this.mostBytes = work.mostBytes();
        this.count = commands.size();
        for (Queued queued : commands) {
            if (queued.command().isWrite()
                    || queued.database() != commands.get(0).database()) {
                throw new CommandException("ERR not all commands read the same database");
            }
            reads.add(
                    queued.command() == DataCommands.versions()
                            ? new WatchRead(shards.table, queued.args())
                            : new DataRead(
                                    queued.command(),
                                    Args.ofRead(queued.args(), level, maxBytes).withReplyShare(mostBytes / count),
                                    statistics));
        }
    }

    @Override
    public void servedBy(Ownership shard) {
        for (int i = 0; i < reads.size(); i++) { // For each request, so without an iterator.
            reads.get(i).servedBy(shard);
        }
    }

    @Override
    public long replyBytes(View view) {
        isMeasured = false;
        long bytes = 0;
        int fitting = 0;
        for (; fitting < reads.size(); fitting++) {
            lookAhead(view, fitting, reads.size());
            long more = reads.get(fitting).replyBytes(view);
            if (more > mostBytes - bytes) {
                largeBytes = fitting == 0 ? more : 0;
                break;
            }
            bytes += more;
        }
        count = fitting;
        isMeasured = true;
        return bytes;
    }

    @Override
    public RespValue read(View view) {
        if (!isMeasured) {
            replyBytes(view);
        }
        if (count == 0 && largeBytes > 0) {
            return ShardWork.Read.large(largeBytes);
        }
        List<RespValue> replies = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            if (reads.size() > View.KEYS_AHEAD) { // Otherwise the view still knows all keys.
                lookAhead(view, i, count);
            }
            replies.add(reads.get(i).read(view));
        }
        return RespValue.array(replies);
    }

    /** Announces the next keys, if a new window begins at {@code from}. */
    private void lookAhead(View view, int from, int end) {
        if (from % View.KEYS_AHEAD != 0 || end - from < 2) {
            return;
        }
        long[] positions = new long[Math.min(View.KEYS_AHEAD, end - from)];
        int keys = 0;
        for (int i = from; i < from + positions.length; i++) {
            if (reads.get(i) instanceof DataRead read) {
                int key = read.command().firstKey(read.args().all());
                if (key >= 0) {
                    positions[keys++] = read.args().key(key).position();
                }
            }
        }
        view.lookAhead(positions, keys);
    }
}
