package io.raftkv.cli.ctl;

import io.raftkv.cli.console.ExitCode;
import io.raftkv.cli.console.ProgressLine;
import io.raftkv.cli.console.Table;
import io.raftkv.cli.options.FormatOption;
import io.raftkv.overview.BigKey;
import io.raftkv.overview.ClusterView;
import io.raftkv.overview.Json;
import io.raftkv.overview.PlainKeys;
import io.raftkv.overview.ReplicaReader;
import io.raftkv.protocol.KeySlot;
import io.raftkv.protocol.SlotSets;
import io.raftkv.resp.RespValue;
import io.raftkv.transfer.text.ReplyText;
import io.raftkv.transfer.text.Units;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "bigkeys",
        description = {
            "Show the keys of the cluster that take the most memory. The servers look at all keys, in the background.",
            "BYTES is what MEMORY USAGE returns. Keys of a whole database of the plain port have its number."
        })
final class BigKeysCommand implements Callable<Integer> {
    private static final int MAX_COUNT = 100;
    /** A key may have 64 KiB. */
    private static final int SHOWN_LENGTH = 120;

    private final CtlSession session;
    private final List<BigKey> largest = new ArrayList<>();

    @Option(names = "--count", paramLabel = "N", description = "How many keys, up to 100. Default: ${DEFAULT-VALUE}.")
    private int count = 16;

    @Mixin
    private final FormatOption format = new FormatOption();

    BigKeysCommand(CtlSession session) {
        this.session = session;
    }

    @Override
    public Integer call() {
        if (count < 1 || count > MAX_COUNT) {
            throw new IllegalArgumentException("--count must be 1 to " + MAX_COUNT);
        }
        ClusterView view = session.view();
        largest.clear();
        List<String> missing = new ArrayList<>();
        read(view, missing);
        if (format.json()) {
            session.print(Json.of(largest.stream().map(BigKey::toFields).toList()));
        } else {
            boolean hasDatabases = largest.stream().anyMatch(key -> key.database() != null);
            Table table = (hasDatabases
                            ? new Table("BYTES", "TYPE", "ELEMENTS", "DB", "KEY")
                            : new Table("BYTES", "TYPE", "ELEMENTS", "KEY"))
                    .dispensable(2);
            for (BigKey key : largest) {
                List<String> cells = new ArrayList<>(
                        List.of(Units.bytes(key.bytes()), key.type(), Units.count(key.elements()), shown(key.key())));
                if (hasDatabases) {
                    cells.add(3, key.database() == null ? "-" : key.database().toString());
                }
                table.row(cells.toArray());
            }
            table.lines(session.console()).forEach(session::print);
        }
        if (!missing.isEmpty()) {
            session.console().out().flush();
            missing.forEach(keys -> session.warn("(error) without the keys of " + keys));
        }
        return missing.isEmpty() ? ExitCode.OK : ExitCode.FAILED;
    }

    /** @param missing receives the descriptions of keys that could not be read */
    private void read(ClusterView view, List<String> missing) {
        List<Integer> silent = view.shards().stream()
                .filter(shard ->
                        shard.leader() == null && !view.map().layout().unused().contains(shard.number()))
                .map(ClusterView.Shard::number)
                .toList();
        if (!silent.isEmpty()) {
            missing.add("these shards, which have no leader: " + silent);
        }
        Map<String, BitSet> leaders = view.slotsByLeader();
        try (ProgressLine progress = new ProgressLine(session.console())) {
            search(leaders, null, progress);
            leaders.keySet().stream().findFirst().ifPresent(server -> readDatabases(view, server, progress, missing));
        }
    }

    private void readDatabases(ClusterView view, String server, ProgressLine progress, List<String> missing) {
        try {
            for (int database :
                    PlainKeys.databases(session.servers(), server, view).join()) {
                search(Map.of(server, SlotSets.all()), database, progress);
            }
        } catch (CompletionException e) {
            String reason = ReplicaReader.reason(e);
            if (reason.contains("NOPERM")) {
                session.warn(
                        "only the keys of the cluster port are shown; the others need the rights to RKV.PLAIN and INFO");
            } else {
                missing.add("the plain port: " + reason);
            }
        }
    }

    /** @param servers with the hash slots for which each is asked */
    private void search(Map<String, BitSet> servers, @Nullable Integer database, ProgressLine progress) {
        for (int slot = 0; slot < KeySlot.SLOTS; slot += BigKey.SLOTS) {
            progress.show(
                    100 * slot / KeySlot.SLOTS + " % of " + (database == null ? "the keys" : "database " + database));
            for (Map.Entry<String, BitSet> server : servers.entrySet()) {
                if (!server.getValue().get(slot, slot + BigKey.SLOTS).isEmpty()) {
                    largest.addAll(BigKey.read(
                                    session.servers(), server.getKey(), database, count, slot, slot + BigKey.SLOTS - 1)
                            .join());
                }
            }
            largest.sort(BigKey.BY_SIZE);
            largest.subList(Math.min(count, largest.size()), largest.size()).clear();
        }
    }

    private static String shown(RespValue key) {
        String quoted = ReplyText.quoted(((RespValue.Bulk) key).bytes());
        return quoted.length() <= SHOWN_LENGTH ? quoted : quoted.substring(0, SHOWN_LENGTH) + "...";
    }
}
