package io.raftkv.kvserver.tools;

import io.raftkv.access.Users;
import io.raftkv.config.ServerConfig;
import io.raftkv.config.SettingRow;
import io.raftkv.config.SettingScope;
import io.raftkv.kvserver.cluster.Topology;
import io.raftkv.kvserver.pubsub.PeerMessages;
import io.raftkv.kvserver.route.LocalShards;
import io.raftkv.node.NodeConfiguration;
import io.raftkv.protocol.ConfigReport;
import io.raftkv.protocol.DisabledCommands;
import io.raftkv.protocol.SettingEdit;
import io.raftkv.protocol.SettingSource;
import io.raftkv.protocol.SettingValues;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the source of each setting of this server, and compares the settings with its lines and with those of the other servers.
 *
 * <p>Threads: any.
 */
final class SettingReports {
    private static final List<SettingRow> ROWS =
            ServerConfig.SETTINGS.rows().stream().filter(row -> !row.isSecret()).toList();

    private final Settings settings;
    private final LocalShards shards;
    private final Users users;
    private final PeerMessages peers;
    private final @Nullable NodeConfiguration node;
    private final ServerConfig defaults;

    SettingReports(
            Settings settings, LocalShards shards, Users users, PeerMessages peers, @Nullable NodeConfiguration node) {
        this.settings = settings;
        this.shards = shards;
        this.users = users;
        this.peers = peers;
        this.node = node;
        this.defaults =
                ServerConfig.builder().set("ip", settings.atStart().listen()).build();
    }

    ConfigReport own() {
        SortedMap<String, ConfigReport.Value> values = new TreeMap<>();
        List<String> notInForce = new ArrayList<>();
        ServerConfig present = settings.present();
        for (SettingRow row : ROWS) {
            String name = row.redisName();
            String now = row.redisText(present);
            String line = row.redisText(settings.atStart());
            String place = placeOf(row);
            boolean isOfCluster = row.scope() == SettingScope.CLUSTER;
            String local = !now.equals(line)
                    ? "CONFIG SET"
                    : place != null ? place : isDefault(row) ? SettingSource.DEFAULT.toString() : ConfigReport.DERIVED;
            ConfigReport.Value value = isOfCluster
                    ? ofCluster(name, now, local)
                    : new ConfigReport.Value(settings.shown(row), local, row.scope());
            values.put(name, value);
            if (place != null && !now.equals(line)) {
                notInForce.add("%s '%s' (%s): the %s has %s. Change the line, or send: CONFIG SET %1$s '%2$s'"
                        .formatted(name, line, place, isOfCluster ? "cluster" : "server", value));
            }
        }
        values.put(DisabledCommands.SETTING, disabledCommands());
        notInForce.addAll(node == null ? List.of() : node.usersNotInForce(users));
        return new ConfigReport(
                shards.table.self().toString(),
                values,
                notInForce,
                node != null && node.sent().isDone());
    }

    private ConfigReport.Value disabledCommands() {
        String place = node == null ? null : node.places().get(DisabledCommands.SETTING);
        return ofCluster(
                DisabledCommands.SETTING,
                shards.disabled.commands().toString(),
                place == null ? SettingSource.DEFAULT.toString() : place);
    }

    /** @param local the source, unless the cluster has stored this value */
    private ConfigReport.Value ofCluster(String name, String now, String local) {
        SettingValues stored = shards.table.state().settings();
        return new ConfigReport.Value(
                now,
                now.equals(stored.values().get(name)) ? stored.sourceOf(name).toString() : local,
                SettingScope.CLUSTER);
    }

    /** Returns null if the setting has no line. A server outside a node has only its values, so a line with the default counts as none. */
    private @Nullable String placeOf(SettingRow row) {
        if (node != null) {
            return node.places().get(row.redisName());
        }
        return isDefault(row) ? null : "file or option";
    }

    private boolean isDefault(SettingRow row) {
        return !row.isRequired() && row.redisText(settings.atStart()).equals(row.redisText(defaults));
    }

    /** Returns the reports of all servers; none if one of them does not reply. Never fails. */
    CompletableFuture<List<ConfigReport>> ofAll() {
        List<Topology.Node> servers = shards.table.topology().nodes();
        if (shards.table.state().map().groups().isEmpty()
                || !servers.stream().allMatch(server -> server.self() || server.alive())) {
            return CompletableFuture.completedFuture(List.of());
        }
        ConfigReport own = own();
        return peers.survey(ConfigReport.COMMAND.getBytes(StandardCharsets.US_ASCII))
                .thenApply(replies -> !replies.isComplete() || replies.values().size() + 1 < servers.size()
                        ? List.of()
                        : Stream.concat(
                                        Stream.of(own),
                                        replies.values().stream().map(ConfigReport::of))
                                .toList());
    }

    /** Returns the values that an upgraded cluster can store without changing a node. */
    CompletableFuture<List<SettingEdit>> agreed(SettingValues stored) {
        List<String> missing = Stream.concat(
                        Stream.of(DisabledCommands.SETTING),
                        ROWS.stream()
                                .filter(row -> row.scope() == SettingScope.CLUSTER)
                                .map(SettingRow::redisName))
                .filter(name -> !stored.values().containsKey(name))
                .toList();
        return node == null || missing.isEmpty()
                ? CompletableFuture.completedFuture(List.of())
                : ofAll().thenApply(reports -> agreed(missing, reports));
    }

    static List<SettingEdit> agreed(List<String> names, List<ConfigReport> reports) {
        // A server outside a node sends no edits, so a stored value would hide its file for good.
        if (!reports.stream().allMatch(ConfigReport::hasSentLines)) {
            return List.of();
        }
        List<SettingEdit> edits = new ArrayList<>();
        for (String name : names) {
            if (ConfigReport.serversByValue(reports, name).size() == 1) {
                ConfigReport.Value value =
                        Objects.requireNonNull(reports.get(0).settings().get(name));
                edits.add(new SettingEdit(
                        name, value.text(), value.isChosen() ? SettingSource.ADOPTED : SettingSource.DEFAULT));
            }
        }
        return edits;
    }
}
