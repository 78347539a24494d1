package io.raftkv.kvserver.tools;

import io.raftkv.config.DatabaseSet;
import io.raftkv.config.HostPort;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Errors;
import io.raftkv.kvserver.command.PlainDatabases;
import io.raftkv.kvserver.route.ClientState;
import io.raftkv.kvserver.route.Handlers;
import io.raftkv.kvserver.route.LocalShards;
import io.raftkv.kvserver.route.VisibleShards;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.protocol.ShardMap;
import io.raftkv.protocol.SlotSets;
import io.raftkv.resp.CommandTable;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/**
 * Executes REPLCONF and SYNC, by which {@code redis-cli --rdb} gets an RDB file. The file has what KEYS sees at the port: all databases, or
 * the shards that this server leads.
 *
 * <p>Threads: the loop of the connection.
 */
final class SyncCommands {
    private static final String NO_REPLICAS =
            "ERR other programs cannot replicate the data; 'redis-cli --rdb' and 'raftkv export' write an RDB file";

    private static final String MIGRATING = "TRYAGAIN keys move between shards now; 'raftkv export' follows them";

    private final LocalShards shards;
    private final ShardTable table;
    private final boolean isCluster;

    SyncCommands(LocalShards shards, boolean isCluster) {
        this.shards = shards;
        this.table = shards.table;
        this.isCluster = isCluster;
    }

    void register(CommandTable rows) {
        Handlers.add(rows, "replconf", Handlers.checked(SyncCommands::configure));
        Handlers.add(rows, "sync", Handlers.checked(this::sync));
    }

    private static void configure(RespConnection connection, byte[][] args, Reply reply) throws CommandException {
        if (args.length % 2 == 0) {
            throw new CommandException(Errors.SYNTAX);
        }
        ClientState client = ClientState.of(connection);
        for (int i = 1; i < args.length; i += 2) {
            if (Args.is(args[i], "RDB-FILTER-ONLY") && Args.is(args[i + 1], "FUNCTIONS")) {
                client.syncsOnlyFunctions = true;
            } else if (!Args.is(args[i], "CAPA") && !Args.is(args[i], "RDB-ONLY")) {
                // A replica ignores this error. It would then load the file again and again, and serve old data.
                client.wantsToReplicate = true;
                throw new CommandException(NO_REPLICAS);
            }
        }
        reply.ok();
    }

    private void sync(RespConnection connection, byte[][] args, Reply reply) throws CommandException {
        ClientState client = ClientState.of(connection);
        if (client.wantsToReplicate) {
            throw new CommandException(NO_REPLICAS);
        } else if (client.isListening() || client.receivesMessages()) {
            throw new CommandException("ERR SYNC needs a connection that receives no messages");
        }
        int shared = PlainDatabases.forClients(table.sharedDatabase());
        List<RdbDownload.Source> sources = isCluster ? ledShards() : databases();
        if (client.syncsOnlyFunctions) {
            sources = sources.stream()
                    .limit(1)
                    .map(first -> first.with("WITHOUT", DatabaseSet.ALL.toString()))
                    .toList();
        } else if (!isCluster && shared >= 0) {
            sources.addAll(clusterKeysAs(shared));
        }
        connection.pauseInput();
        reply.inOrder(new RdbDownload(table.peers(), sources, shared, reply)::start);
    }

    private List<RdbDownload.Source> databases() throws CommandException {

        List<RdbDownload.Source> sources = new ArrayList<>();
        for (int shard = 0; shard < Math.max(1, table.shardsWithDatabases()); shard++) {
            sources.add(new RdbDownload.Source(serverOf(shard), shard, null, List.of("DATABASES")));
        }
        return sources;
    }

    private List<RdbDownload.Source> clusterKeysAs(int database) throws CommandException {
        ShardMap map = table.state().map();
        if (!map.layout().migrations().isEmpty()) {
            throw new CommandException(MIGRATING);
        }
        List<RdbDownload.Source> sources = new ArrayList<>();
        for (int shard = 0; shard < map.shards(); shard++) {
            BitSet slots = map.owners().slotsOf(shard);
            if (!slots.isEmpty()) {
                sources.add(keysOf(serverOf(shard), shard, slots).with("AS", Integer.toString(database)));
            }
        }
        return sources;
    }

    private HostPort serverOf(int shard) throws CommandException {
        HostPort leader = ShardLeaders.addressOf(table, shard);
        return table.group(shard) == null ? leader : table.self();
    }

    private static RdbDownload.Source keysOf(HostPort server, int shard, BitSet slots) {
        String text = SlotSets.text(slots);
        return new RdbDownload.Source(server, shard, text, List.of("KEYS", "SLOTS", text));
    }

    private List<RdbDownload.Source> ledShards() throws CommandException {
        VisibleShards visible = new VisibleShards(shards);
        if (visible.areMigrating()) {
            throw new CommandException(MIGRATING);
        }
        List<RdbDownload.Source> sources = new ArrayList<>();
        for (ShardGroup group : visible.all()) {
            BitSet served = group.ownership().served();
            if (!served.isEmpty()) {
                sources.add(keysOf(table.self(), group.shard(), served));
            }
        }
        return sources;
    }
}
