package io.raftkv.cli.ctl;

import io.raftkv.cli.console.ExitCode;
import io.raftkv.cli.console.Table;
import io.raftkv.overview.ClusterView;
import io.raftkv.overview.Json;
import io.raftkv.overview.MigrationProgress;
import io.raftkv.overview.ReplicaStatus;
import io.raftkv.transfer.text.Units;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code slots}. Scripts of earlier releases read the slots of a service from it, so they get the hash slots only if they ask. */
@Command(
        name = "slots",
        description = {
            "Show the hash slots of each shard, or the slots of a service.",
            "The hash slots appear on a terminal, and with --ranges. Otherwise each line has the index and the text of a slot of the service. In service kv, these are a shard and its leader."
        },
        footer = "Example: slots --ranges")
final class SlotsCommand implements Callable<Integer> {
    private final CtlSession session;

    @Mixin
    private final OutputOptions output = new OutputOptions();

    @Option(names = "--ranges", description = "Show the hash slots of each shard, also in a script.")
    private boolean wantsRanges;

    SlotsCommand(CtlSession session) {
        this.session = session;
    }

    @Override
    public Integer call() {
        String service = output.service(session);
        boolean isKv = service.equals(CtlSession.KV);
        if (wantsRanges && !isKv) {
            throw new IllegalArgumentException("service " + service + " has no hash slots");
        } else if (wantsRanges || isKv && session.console().interactive() && !output.json()) {
            printRanges(session.shownView());
        } else {
            printSlots(session.coordinator().slots(service));
            if (isKv
                    && !output.json()
                    && session.coordinator()
                            .routing(service)
                            .join()
                            .map()
                            .owners()
                            .hasChanged()) {
                session.console().out().flush();
                session.warn("these are the leaders of the shards; for their hash slots: ctl slots --ranges");
            }
        }
        return ExitCode.OK;
    }

    private void printSlots(List<@Nullable String> slots) {
        if (output.json()) {
            session.print(Json.of(slots));
            return;
        }
        for (int i = 0; i < slots.size(); i++) {
            session.print(i + " " + slots.get(i));
        }
    }

    private void printRanges(ClusterView view) {
        if (output.json()) {
            session.print(Json.of(
                    view.shards().stream().map(shard -> fields(view, shard)).toList()));
            return;
        }
        Table table = new Table("SHARD", "LEADER", "KEYS", "SLOTS", "RANGES");
        for (ClusterView.Shard shard : view.shards()) {
            ReplicaStatus leader = shard.status();
            MigrationProgress migration = MigrationProgress.from(view, shard);
            table.row(
                    shard.number(),
                    Objects.toString(shard.leader(), "-"),
                    leader == null ? "-" : Units.count(leader.keys()),
                    shard.slots(),
                    shard.rangesText() + (migration == null ? "" : "; " + migration.text()));
        }
        table.lines(session.console()).forEach(session::print);
    }

    private static Map<String, Object> fields(ClusterView view, ClusterView.Shard shard) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("shard", shard.number());
        fields.put("leader", shard.leader());
        fields.putAll(view.slotFields(shard));
        return fields;
    }
}
