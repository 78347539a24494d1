package io.raftkv.kvserver.service;

import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Errors;
import io.raftkv.kvserver.command.key.KeylessCommands;
import io.raftkv.kvserver.route.BackgroundSave;
import io.raftkv.kvserver.route.ClientState;
import io.raftkv.kvserver.route.Handlers;
import io.raftkv.kvserver.route.LocalShards;
import io.raftkv.kvserver.route.Port;
import io.raftkv.kvserver.save.FileSaves;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.resp.CommandTable;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import java.util.List;
import java.util.function.Supplier;

/**
 * The commands by which clients of Redis make writes durable, or ask whether they are. Here a write has its reply only when it is on the
 * disks of a majority. So these commands wait only for the earlier writes of their connection. At the plain port of a node, SAVE and
 * BGSAVE write its RDB file.
 *
 * <p>Threads: the loop of the connection.
 */
final class DurabilityCommands {

    private final ShardTable table;

    private final BackgroundSave save;

    DurabilityCommands(LocalShards shards) {
        this.table = shards.table;
        this.save = shards.save;
    }

    void register(CommandTable rows) {
        Handlers.add(rows, "wait", Handlers.checked(this::waitForReplicas));
        Handlers.add(rows, "waitaof", Handlers.checked(this::waitForDisks));
        Handlers.add(rows, "bgsave", Handlers.checked(this::saveInBackground));
        Handlers.add(rows, "save", Handlers.checked(this::save));
        Handlers.add(
                rows,
                "lastsave",
                (connection, args, reply) ->
                        afterWrites(reply, () -> RespValue.integer(save.status().savedAt())));
    }

    private static void afterWrites(Reply reply, Supplier<RespValue> result) {
        ClientState.orderOf(reply.connection()).barrier(reply::nil, done -> {
            reply.send(result.get());
            done.run();
        });
    }

    private void waitForReplicas(RespConnection connection, byte[][] args, Reply reply) throws CommandException {
        KeylessCommands.checkWait(args);
        afterWrites(reply, this::otherCopies);
    }

    private void waitForDisks(RespConnection connection, byte[][] args, Reply reply) throws CommandException {
        KeylessCommands.checkWaitForDisks(new Args(args, FeatureLevel.NEWEST));
        afterWrites(reply, () -> RespValue.array(RespValue.integer(1), otherCopies()));
    }

    /** Returns how many disks besides the first one have each acknowledged write, at least. */
    private RespValue otherCopies() {
        return RespValue.integer(table.groups().stream()
                .mapToInt(
                        shard -> shard.group().status().configuration().voters().size() / 2)
                .min()
                .orElse(0));
    }

    private void save(RespConnection connection, byte[][] args, Reply reply) throws CommandException {
        if (ClientState.of(connection).port != Port.PLAIN) {
            throw new CommandException("ERR no RDB file has the keys of this port; 'raftkv backup' copies them");
        }
        ClientState.orderOf(connection).barrier(reply::nil, done -> save.saveFile()
                .whenCompleteAsync(
                        (saved, failure) -> {
                            reply.send(
                                    failure == null
                                            ? RespValue.ok()
                                            : RespValue.error("ERR "
                                                    + RespClient.causeOf(failure)
                                                            .getMessage()));
                            done.run();
                        },
                        connection.eventLoop()));
    }

    /** Replicas send BGSAVE to the cluster port for their repair, which needs only the snapshots. */
    private boolean begin(Port port) {
        FileSaves file = port == Port.PLAIN ? save.file() : null;
        if (file != null && !file.begin()) {
            return false;
        }
        boolean takesSnapshots = save.begin(List.copyOf(table.groups()));
        return takesSnapshots || file != null;
    }

    private void saveInBackground(RespConnection connection, byte[][] args, Reply reply) throws CommandException {
        if (args.length > 2 || args.length == 2 && !Args.is(args[1], "SCHEDULE")) {
            throw new CommandException(Errors.SYNTAX);
        }
        afterWrites(
                reply,
                () -> begin(ClientState.of(connection).port)
                        ? RespValue.simple("Background saving started")
                        : RespValue.error("ERR Background save already in progress"));
    }
}
