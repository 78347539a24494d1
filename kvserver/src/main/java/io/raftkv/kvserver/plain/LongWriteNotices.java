package io.raftkv.kvserver.plain;

import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import java.util.BitSet;
import java.util.concurrent.TimeUnit;

/**
 * Reports long writes to a forwarding server. Without these notices, a busy leader looks like one that hangs.
 *
 * <p>Threads: the loop of the connection.
 */
public final class LongWriteNotices {
    /** Earlier releases take it for the result of a command with the id 0, which does not exist. */
    static final RespValue.Push NOTICE = RespValue.push("long-write", RespValue.integer(0));

    private static final int INTERVAL_MS = 1_000;

    private final ShardTable table;
    private final RespConnection connection;
    private final BitSet shards = new BitSet();
    private boolean carriesWrites;

    public LongWriteNotices(ShardTable table, RespConnection connection) {
        this.table = table;
        this.connection = connection;
    }

    /** Reports the long writes of a shard until the connection ends. */
    public void watch(int shard) {
        if (shards.isEmpty()) {
            checkLater();
        }
        shards.set(shard);
    }

    /** The sender must not give up on its writes. So from now on, unread output holds back neither their results nor the notices. */
    public void carryWrites() {
        carriesWrites = true;
        connection.willPushResults();
    }

    private void checkLater() {
        connection.eventLoop().schedule(this::check, INTERVAL_MS, TimeUnit.MILLISECONDS);
    }

    private void check() {
        if (connection.isClosing()) {
            return;
        }
        // A message behind much unread output would close a connection without writes.
        boolean mayPush = connection.protocol() == 3 && (carriesWrites || connection.hasRoomForReplies());
        if (mayPush && shards.stream().mapToObj(table::group).anyMatch(group -> group != null && group.isHeldUp())) {
            connection.push(NOTICE);
        }
        checkLater();
    }
}
