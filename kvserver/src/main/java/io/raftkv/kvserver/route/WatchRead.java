package io.raftkv.kvserver.route;

import io.raftkv.kvserver.apply.Ownership;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.command.Watched;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.View;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.kvserver.shard.request.ShardRead;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;

/**
 * Reads the versions for WATCH, on all routes. {@link Watched#of} reads each item of the reply. An absent key gets a ticket of {@link
 * io.raftkv.kvserver.shard.AbsentKeys}.
 *
 * <p>Threads: as {@link ShardRead}.
 */
final class WatchRead implements ShardRead {
    private final ShardTable table;
    private final byte[][] args;
    private int shard;

    /** @param args of WATCH */
    WatchRead(ShardTable table, byte[][] args) {
        this.table = table;
        this.args = args;
    }

    @Override
    public void servedBy(Ownership server) {
        shard = server.shard();
    }

    @Override
    public RespValue read(View view) {
        ShardGroup group = table.group(shard);
        List<RespValue> versions = new ArrayList<>(args.length - 1);
        for (int i = 1; i < args.length; i++) {
            Key key = Key.of(args[i]);
            long version = view.version(key);
            long ticket = group == null ? version : group.absentKeys().ticket(view.database(), key, version);
            versions.add(Watched.toReply(ticket, view.database() == 0 ? shard : Watched.ANY_SHARD));
        }
        return RespValue.array(versions);
    }
}
