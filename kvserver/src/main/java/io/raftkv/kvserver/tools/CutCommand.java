package io.raftkv.kvserver.tools;

import io.raftkv.config.DatabaseSet;
import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Decimal;
import io.raftkv.kvserver.command.Errors;
import io.raftkv.kvserver.command.PlainDatabases;
import io.raftkv.kvserver.command.dump.ShardDump;
import io.raftkv.kvserver.route.LocalShards;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.protocol.SlotSets;
import io.raftkv.raft.Completion;
import io.raftkv.raft.RaftException;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * Executes RKV.CUT, the steps of a {@link Cut} at the servers of its shards:
 *
 * <pre>
 * HOLD owner shard         begins a {@link io.raftkv.kvserver.shard.WriteHold}, and replies when the shard rests
 * FREEZE shared shard...   opens a stream of RKV.BACKUP with the databases of the plain port. It evicts nothing
 * RELEASE owner shard      ends the hold. Replies with an error unless it has lasted
 * </pre>
 *
 * {@code shared} is the shared database as the engine numbers it, or 0.
 *
 * <p>Threads: the loops of the connections. Each FREEZE continues on a thread of its own.
 */
record CutCommand(LocalShards shards, BackupCommand backups) {
    void execute(RespConnection connection, byte[][] args, Reply reply) throws CommandException {
        long number = Decimal.parse(args[2]);
        List<ShardGroup> groups = new ArrayList<>();
        for (int i = 3; i < args.length; i++) {
            long shard = Decimal.parse(args[i]);
            ShardGroup group = shards.table.group(shard);
            if (group == null) {
                throw new CommandException("TRYAGAIN this server has no replica of shard " + shard);
            }
            groups.add(group);
        }
        if (Args.is(args[1], "HOLD") && groups.size() == 1) {
            hold(groups.get(0), number, reply);
        } else if (Args.is(args[1], "RELEASE") && groups.size() == 1) {
            release(groups.get(0), number, reply);
        } else if (Args.is(args[1], "FREEZE") && number >= 0 && number <= PlainDatabases.COUNT) {
            backups.onOwnThread(() -> stream(groups, (int) number, reply), reply);
        } else {
            throw new CommandException(Errors.SYNTAX);
        }
    }

    private static void hold(ShardGroup group, long owner, Reply reply) {
        group.execute(() -> group.service().writeHold().begin(owner, rests -> reply.send(outcome(group, rests))));
    }

    /** The read proves that no other leader has accepted writes meanwhile. */
    private static void release(ShardGroup group, long owner, Reply reply) {
        group.read(false, keys -> group.service().writeHold().end(owner), new Completion() {
            @Override
            public void succeeded(@Nullable Object hasLasted) {
                reply.send(outcome(group, Boolean.TRUE.equals(hasLasted)));
            }

            @Override
            public void failed(RaftException failure) {
                reply.send(outcome(group, false));
            }
        });
    }

    private static RespValue outcome(ShardGroup group, boolean isHeld) {
        return isHeld
                ? RespValue.ok()
                : RespValue.error(
                        "TRYAGAIN shard " + group.shard() + " has changed its leader, or was not frozen in time");
    }

    private void stream(List<ShardGroup> groups, int shared, Reply reply) {
        List<CompletableFuture<Frozen>> results =
                groups.stream().map(group -> freeze(group, shared)).toList();
        FrozenShards all = new FrozenShards();
        List<String> slots = new ArrayList<>();
        String failure = null;
        for (int i = 0; i < results.size(); i++) {
            try {
                Frozen frozen = results.get(i).join();
                all.add(frozen.source);
                slots.add(SlotSets.text(frozen.slots));
            } catch (CompletionException e) {
                failure = "TRYAGAIN shard " + groups.get(i).shard() + ": "
                        + RespClient.causeOf(e).getMessage();
            }
        }
        if (failure == null) {
            backups.stream(all, facts -> facts.add("slots", slots, RespValue::bulk), reply);
        } else {
            all.release();
            reply.error(failure);
        }
    }

    private record Frozen(FrozenShard source, BitSet slots) {}

    private CompletableFuture<Frozen> freeze(ShardGroup group, int shared) {
        CompletableFuture<Frozen> result = new CompletableFuture<>();
        try {
            group.dumpBesideLocks(
                    dump -> {
                        if (shared == 0 && backups.sharedDatabase(group) != 0) {
                            dump.close();
                            result.completeExceptionally(
                                    new CommandException("one of its databases was shared just now"));
                        } else {
                            BitSet slots = group.ownership().served();
                            List<ShardDump.Content> contents = contents(group.shard(), slots, shared);
                            result.complete(
                                    new Frozen(new FrozenShard(group, dump, contents, shards.memory, () -> {}), slots));
                        }
                    },
                    result::completeExceptionally);
        } catch (RejectedExecutionException closed) {
            result.completeExceptionally(closed);
        }
        return result;
    }

    /** Only shard 0 adds the functions, because Redis refuses a file that has one twice. */
    private static List<ShardDump.Content> contents(int shard, BitSet slots, int shared) {
        int number = PlainDatabases.forClients(shared);
        DatabaseSet leftOut = shared == 0 ? DatabaseSet.NONE : DatabaseSet.NONE.with(number);
        var whole = new ShardDump.Content(ShardDump.Databases.PLAIN, leftOut, SlotSets.all(), null, shard == 0, false);
        if (shared == 0) {
            return List.of(whole);
        }
        var keys = new ShardDump.Databases(0, 1, number);
        return List.of(whole, new ShardDump.Content(keys, DatabaseSet.NONE, slots, null, false, false));
    }
}
