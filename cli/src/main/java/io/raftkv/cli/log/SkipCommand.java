package io.raftkv.cli.log;

import io.raftkv.cli.console.ExitCode;
import io.raftkv.kvserver.apply.StoredCommands;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.core.CommandBatch;
import io.raftkv.raft.core.Entry;
import io.raftkv.raft.log.Disk;
import io.raftkv.raft.log.LogInspection;
import io.raftkv.raft.repair.CommandSkip;
import io.raftkv.raft.repair.CommandSkip.Plan;
import io.raftkv.raft.repair.CommandSkip.State;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code raftkv log skip}. */
@Command(
        name = "skip",
        description = {
            "Remove a command that no server can apply from the log of a stopped server, so that its group can continue.",
            "The write is LOST. Without --execute the command only shows the plan. Commands that move hash slots are refused.",
            "Run this command for every server of the group before you start any of them."
        },
        footer = {"", "Example: raftkv log skip data/7001 --group 4294967299 --index 812 --command 0"})
final class SkipCommand extends DataFolderCommand.Change {
    @Parameters(paramLabel = "DIR", description = "The data folder of the server.")
    @SuppressWarnings("NullAway.Init")
    private Path folder;

    @Option(
            names = "--group",
            paramLabel = "ID",
            required = true,
            description = "The group, as named in the log messages of the server.")
    private long group;

    @Option(names = "--index", paramLabel = "N", required = true, description = "The index of the entry that failed.")
    private long index;

    @Option(
            names = "--command",
            paramLabel = "P",
            defaultValue = "-1",
            description =
                    "The position of the command in the entry, from 0. Required if the entry has several commands.")
    private int command;

    @Override
    int run() throws IOException {
        Disk disk = StoppedFolder.disk(folder);
        Plan plan = CommandSkip.plan(disk, group, index, command);
        if (plan.state() == State.DUE) {
            refuseMoveOfSlots(disk, plan);
        }
        if (execute) {
            CommandSkip.execute(disk, plan);
        }
        print(plan);
        return ExitCode.OK;
    }

    private void refuseMoveOfSlots(Disk disk, Plan plan) throws IOException {
        LogInspection log = LogInspection.of(disk, "log");
        Bytes skipped = Objects.requireNonNull(
                commands(log.entries(disk, group, index, index)).toList().get(plan.command()));
        if (StoredCommands.movesSlots(skipped, index, at -> commands(log.entries(disk, group, at, at))
                .filter(Objects::nonNull)
                .toList())) {
            throw new IllegalStateException("command " + plan.command() + " of entry " + index
                    + " moves hash slots between shards. Without it, keys would be lost, or two shards would serve a slot."
                    + " Nothing was changed; remove the cause of the failure, or restore a backup");
        }
    }

    private static Stream<@Nullable Bytes> commands(List<Entry> entries) {
        return entries.stream()
                .filter(entry -> entry.isReadable() && entry.type() == Entry.Type.COMMANDS)
                .flatMap(entry -> CommandBatch.commands(entry.payload()).stream());
    }

    private void print(Plan plan) {
        Map<String, Object> values = new LinkedHashMap<>();
        values.put("group", plan.groupId());
        values.put("replica", plan.replica().toString());
        values.put("entry", plan.index() + "/" + plan.term());
        values.put("command", plan.command());
        if (plan.state() == State.DUE) {
            values.put("commands in the entry", plan.commands());
            values.put("bytes", plan.bytes());
            values.put("checksum", String.format("%08x", plan.checksum()));
        }
        values.put("executed", execute && plan.state() == State.DUE);
        print(values, advice(plan));
    }

    private String advice(Plan plan) {
        return switch (plan.state()) {
            case NOT_HELD ->
                "nothing to do: this log ends before the entry, and will receive it from the other servers";
            case DONE -> "nothing to do: the command was removed before";
            case DUE ->
                execute
                        ? "done; run the same command for the other servers of the group, compare the checksums, then start all"
                                + " of them"
                        : "nothing was changed; to carry out this plan: raftkv log skip " + folder + " --group "
                                + plan.groupId() + " --index " + plan.index() + " --command " + plan.command()
                                + " --execute";
        };
    }
}
