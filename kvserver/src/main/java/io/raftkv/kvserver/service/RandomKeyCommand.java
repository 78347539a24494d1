package io.raftkv.kvserver.service;

import io.raftkv.kvserver.apply.SlotEntries;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.View;
import io.raftkv.kvserver.route.ClientState;
import io.raftkv.kvserver.route.LocalShards;
import io.raftkv.kvserver.route.VisibleShards;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.raft.Completion;
import io.raftkv.raft.RaftException;
import io.raftkv.resp.CommandHandler;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * Executes RANDOMKEY over the {@link VisibleShards}. Each key has the same probability.
 *
 * <p>Threads: the loops of the connections and of the shards.
 */
final class RandomKeyCommand implements CommandHandler {
    /** How often a shard is asked, because the chosen key may have expired. */
    private static final int MAX_TRIES = 100;

    private final LocalShards local;

    RandomKeyCommand(LocalShards local) {
        this.local = local;
    }

    @Override
    public void command(RespConnection connection, byte[][] args, Reply reply) {
        ClientState.orderOf(connection).barrier(reply::nil, done -> {
            VisibleShards visible = new VisibleShards(local);
            List<ShardGroup> shards = new ArrayList<>(visible.all());
            // A follower may not have applied the first key yet.
            shards.removeIf(shard -> !visible.areFollowed()
                    && !visible.areMigrating()
                    && shard.engine().size(0) == 0);
            choose(visible, shards, reply, done);
        });
    }

    /** Chooses a shard by its number of keys, and removes it from the list. */
    private static void choose(VisibleShards visible, List<ShardGroup> shards, Reply reply, Runnable done) {
        if (shards.isEmpty()) {
            ScanCommands.send(reply, RespValue.nil(), done);
            return;
        }
        long keys = shards.stream().mapToLong(shard -> shard.engine().size(0)).sum();
        long number = ThreadLocalRandom.current().nextLong(Math.max(1, keys));
        int chosen = 0;
        for (;
                chosen < shards.size() - 1
                        && number >= shards.get(chosen).engine().size(0);
                chosen++) {
            number -= shards.get(chosen).engine().size(0);
        }
        ShardGroup shard = shards.remove(chosen);
        visible.read(shard, view -> randomKey(shard, view), new Completion() {
            @Override
            public void succeeded(@Nullable Object result) {
                if (result instanceof Key key) {
                    ScanCommands.send(reply, RespValue.bulk(key.bytes()), done);
                } else {
                    choose(visible, shards, reply, done);
                }
            }

            @Override
            public void failed(RaftException failure) {
                if (failure instanceof RaftException.QueryFailed) {
                    RespValue error = RespValue.error("ERR the read failed on the server: " + failure.getCause());
                    ScanCommands.send(reply, error, done);
                } else if (visible.areFollowed()) {
                    ScanCommands.send(reply, VisibleShards.interrupted(shard), done);
                } else {
                    choose(visible, shards, reply, done);
                }
            }
        });
    }

    /** A key that is on its way to another shard exists too. */
    private static @Nullable Key randomKey(ShardGroup shard, View view) {
        Key key = randomKey(view);
        return key != null || shard.ownership().outgoing() == null
                ? key
                : randomKey(SlotEntries.outgoing(shard.engine(), view.timeMs()));
    }

    private static @Nullable Key randomKey(View view) {
        Key key = null;
        for (int i = 0; i < MAX_TRIES && key == null && view.size() > 0; i++) {
            key = view.keyAt(ThreadLocalRandom.current().nextLong(view.size()));
        }
        return key;
    }
}
