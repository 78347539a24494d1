package io.raftkv.kvserver.cluster;

import io.raftkv.config.DatabaseLayout;
import io.raftkv.protocol.Genesis;
import io.raftkv.protocol.Placement;
import io.raftkv.protocol.ServerId;
import io.raftkv.protocol.SettingValues;
import io.raftkv.protocol.ShardMap;
import io.raftkv.protocol.UserLines;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.log.AtomicFile;
import io.raftkv.raft.log.FileDisk;
import io.raftkv.raft.log.LogException;
import io.raftkv.resp.Fields;
import io.raftkv.resp.RespValue;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;

/**
 * Stores the last {@link ClusterState} in the data folder. So a server that starts while the coordinator is down serves the same shards
 * as before, and clients can authenticate. The records have the form in which the coordinator sends them.
 *
 * <p>Threads: any.
 */
public final class ClusterFile {
    private static final String FILE = "cluster";

    private final Path folder;
    private ClusterState saved = ClusterState.UNKNOWN;

    public ClusterFile(Path folder) {
        this.folder = folder;
    }

    private AtomicFile file() throws IOException {
        return new AtomicFile(new FileDisk(folder), FILE);
    }

    /**
     * Returns the saved state, or {@link ClusterState#UNKNOWN} if there is none.
     *
     * @throws IOException if the file is damaged; the text says what to do
     */
    public synchronized ClusterState load() throws IOException {
        try {
            saved = file().read().map(ClusterFile::parse).orElse(ClusterState.UNKNOWN);
            return saved;
        } catch (LogException | IllegalArgumentException e) {
            throw new IOException(
                    folder.resolve(FILE) + " is damaged, or not the file of a KV server; restore it from a copy, or"
                            + " name the right data folder with --data",
                    e);
        }
    }

    /** Saves the present state of a table. So no thread can replace a newer state by an older one. */
    synchronized void save(ShardTable table) throws IOException {
        save(table.state());
    }

    /** Saves a state durably, unless it has not changed. */
    synchronized void save(ClusterState state) throws IOException {
        if (!state.equals(saved)) {
            file().write(Bytes.wrap(format(state).toBytes()));
            saved = state;
        }
    }

    private static RespValue format(ClusterState state) {
        Fields fields = new Fields()
                .add("key", state.clusterKey())
                .add("map", state.map().toReply())
                .add("slots", state.slots(), RespValue::nullableBulk)
                .add("servers", ServerId.toReply(state.servers()))
                .add("genesis", state.genesis().values(), Genesis::toReply)
                .add("placements", state.placements().values(), Placement::toReply)
                .add("users", state.users().toReply())
                .add("level", state.level())
                .add("databases", state.databases().toString());
        if (state.settings().version() > 0) {
            fields.add("settings", state.settings().toReply());
        }
        return fields.toReply();
    }

    /** Earlier builds wrote neither users nor the layout of the databases. */
    private static ClusterState parse(Bytes content) {
        Fields fields = Fields.of(RespValue.ofBytes(content.toArray()));
        RespValue users = fields.get("users");
        RespValue settings = fields.get("settings");
        return ClusterState.UNKNOWN
                .withClusterKey(fields.get("key").asText())
                .withMap(ShardMap.of(fields.get("map")))
                .withSlots(fields.list("slots", RespValue::asNullableText))
                .withServers(ServerId.byAddress(fields.get("servers")))
                .withGenesis(fields.list("genesis", Genesis::of))
                .withPlacements(fields.list("placements", Placement::of))
                .withUsers(users.isNull() ? UserLines.NONE : UserLines.of(users))
                .withSettings(settings.isNull() ? SettingValues.NONE : SettingValues.of(settings))
                .withLevel((int) fields.number("level"))
                .withDatabases(DatabaseLayout.of(Objects.requireNonNullElse(fields.text("databases"), "")));
    }
}
