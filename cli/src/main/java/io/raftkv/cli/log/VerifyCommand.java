package io.raftkv.cli.log;

import io.raftkv.cli.console.ExitCode;
import io.raftkv.raft.firstformat.FolderConversion;
import io.raftkv.raft.firstformat.OldFolder;
import io.raftkv.raft.log.FileDisk;
import io.raftkv.raft.log.LogException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code raftkv log verify}. */
@Command(
        name = "verify",
        description = "Check every byte of the log and the snapshots of a stopped server, and list all damage.",
        footer = {"", "Example: raftkv log verify data/7001"})
final class VerifyCommand extends DataFolderCommand {
    @Parameters(paramLabel = "DIR", description = "The data folder of the server.")
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private Path folder;

    @Override
    int run() throws IOException {
        FileDisk disk = StoppedFolder.anyDisk(folder);
        Optional<OldFolder> old = OldFolder.of(disk);
        if (old.isPresent()) {
            return verifyOld(old.get(), disk);
        }
        StoppedFolder found = StoppedFolder.read(folder);
        return report(values(found), found.damages());
    }

    private int verifyOld(OldFolder kind, FileDisk disk) throws IOException {
        Map<String, Object> values = new LinkedHashMap<>(Map.of("release", "2e5ee30"));
        try {
            values.put("groups", FolderConversion.verify(disk, kind));
        } catch (LogException e) {
            if (!e.isDamage()) {
                throw e;
            }
            return report(values, List.of(String.valueOf(e.getMessage())));
        }
        return report(values, List.of());
    }

    private int report(Map<String, Object> values, List<String> damages) {
        if (json()) {
            values.put("damages", damages);
            print(values);
        } else {
            damages.forEach(damage -> println("DAMAGED " + damage));
            print(values);
            println(damages.isEmpty() ? "sound" : "not sound");
        }
        return damages.isEmpty() ? ExitCode.OK : ExitCode.FAILED;
    }

    private static Map<String, Object> values(StoppedFolder found) {
        Map<String, Object> values = new LinkedHashMap<>();
        values.put("files", found.log().files().size());
        values.put(
                "records",
                found.log().files().stream().mapToLong(file -> file.records()).sum());
        values.put("groups", found.log().groups().size());
        values.put(
                "snapshots",
                found.snapshots().values().stream().mapToInt(List::size).sum());
        values.put("recovering", found.recovering().size());
        return values;
    }
}
