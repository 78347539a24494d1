package io.raftkv.cli.log;

import io.raftkv.cli.console.ExitCode;
import io.raftkv.raft.log.LogInspection;
import io.raftkv.raft.log.RecoveredGroup;
import io.raftkv.raft.snapshot.SnapshotStore.Checked;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code raftkv log inspect}. */
@Command(
        name = "inspect",
        description = "Show the contents of the log and the snapshots of a stopped server.",
        footer = {"", "Example: raftkv log inspect data/7001 --group 4294967299 --entries 810..812"})
final class InspectCommand extends DataFolderCommand {
    @Parameters(paramLabel = "DIR", description = "The data folder of the server.")
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private Path folder;

    @Option(names = "--group", paramLabel = "ID", description = "Show only this group.")
    private @Nullable Long group;

    @Option(names = "--entries", paramLabel = "FROM..TO", description = "Also show the entries with these indexes.")
    private @Nullable String entries;

    @Override
    int run() throws IOException {
        long[] range = range();
        StoppedFolder found = StoppedFolder.read(folder);
        List<Map<String, Object>> groups = new ArrayList<>();
        SortedSet<Long> ids = new TreeSet<>(found.log().groups().keySet());
        ids.addAll(found.snapshots().keySet());
        for (long id : ids) {
            if (group == null || group == id) {
                groups.add(describe(found, id, range));
            }
        }
        List<String> damages = found.damages();
        Map<String, Object> all = new LinkedHashMap<>();
        all.put("server", Long.toHexString(found.log().serverId()));
        found.boots().ifPresent(boots -> {
            all.put("folder", String.format("%016x", boots.folder()));
            all.put("boot epochs of this server", boots.own().size() + ", the last one " + boots.current());
            all.put(
                    "boot epochs of its peers",
                    boots.peers().entrySet().stream()
                            .map(peer -> "server " + Long.toHexString(peer.getKey()) + " with folder "
                                    + String.format("%016x", peer.getValue().folder()) + ": "
                                    + peer.getValue().epoch())
                            .toList());
        });
        all.put("files", found.log().files().stream().map(InspectCommand::text).toList());
        all.put("set aside", found.log().setAside());
        all.put("groups", groups);
        all.put("damages", damages);
        print(all);
        return damages.isEmpty() ? ExitCode.OK : ExitCode.FAILED;
    }

    /** Returns the first and the last index of {@code --entries}. The range is empty without that option. */
    private long[] range() {
        if (entries == null) {
            return new long[] {1, 0};
        }
        if (!entries.matches("\\d{1,18}\\.\\.\\d{1,18}")) {
            throw new IllegalArgumentException("--entries needs two indexes such as 10..20, not " + entries);
        }
        String[] ends = entries.split("\\.\\.", 2);
        return new long[] {Long.parseLong(ends[0]), Long.parseLong(ends[1])};
    }

    private static String text(LogInspection.LogFile file) {
        return file.path() + " " + file.bytes() + " bytes, " + file.records() + " records, LSN " + file.firstLsn()
                + " to " + file.lastLsn() + ", end at " + file.end();
    }

    private Map<String, Object> describe(StoppedFolder found, long id, long[] range) throws IOException {
        Map<String, Object> values = new LinkedHashMap<>();
        values.put("group", id);
        values.put("recovering", found.recovering().contains(String.format("%016x", id)));
        List<Checked> snapshots = found.snapshots().getOrDefault(id, List.of());
        values.put("snapshots", snapshots.stream().map(InspectCommand::text).toList());
        RecoveredGroup log = found.log().groups().get(id);
        if (log == null) {
            return values;
        }
        values.put("term", log.hardState().term());
        values.put("vote", String.valueOf(log.hardState().votedFor()));
        values.put("start", log.log().start().index() + "/" + log.log().start().term());
        values.put("last", log.log().lastIndex());
        values.put(
                "configurations",
                log.log().configurations().stream()
                        .map(entry -> "at " + entry.index())
                        .toList());
        values.put(
                "extents",
                found.log().stretches().getOrDefault(id, List.of()).stream()
                        .map(at -> at.firstIndex() + ".." + at.lastIndex() + " of term " + at.term() + " in "
                                + at.path() + " from " + at.from() + " to " + at.to())
                        .toList());
        values.put(
                "entries",
                found.log().entries(StoppedFolder.disk(folder), id, range[0], range[1]).stream()
                        .map(entry -> entry.index() + "/" + entry.term() + " " + entry.type() + " " + entry.bytes()
                                + " bytes, log time " + entry.timeMs() + ", cluster time " + entry.clusterTimeMs())
                        .toList());
        return values;
    }

    private static String text(Checked snapshot) {
        return snapshot.path()
                + (snapshot.meta() == null
                        ? " damaged"
                        : " of term " + snapshot.meta().term() + ", " + snapshot.bytes() + " bytes, voters "
                                + snapshot.meta().configuration().voters());
    }
}
