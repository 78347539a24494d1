package io.raftkv.cli.log;

import io.raftkv.cli.console.ExitCode;
import io.raftkv.coordinator.Coordinator;
import io.raftkv.raft.log.Disk;
import io.raftkv.raft.repair.UnsafeRecovery;
import io.raftkv.raft.repair.UnsafeRecovery.Plan;
import io.raftkv.raft.repair.UnsafeRecovery.Survivor;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code raftkv log recover}. */
@Command(
        name = "recover",
        description = {
            "Let groups that lost a majority of their servers for good continue with the data of the survivors.",
            "Writes that only the lost servers have stored are LOST. Without --execute the command only shows the plan.",
            "First stop all servers that survived. Name the folders of all of them: the command gives up every other server."
                    + " Never start such a server again."
        },
        footer = {
            "",
            "Example: raftkv log recover data/7001 data/7002",
            "Example: raftkv log recover data/7001 data/7002 --lost 9526d50818f4ebad --execute"
        })
final class RecoverCommand extends DataFolderCommand.Change {
    @Parameters(paramLabel = "DIR", arity = "1..*", description = "The data folders of the servers that survived.")
    private List<Path> folders = new ArrayList<>();

    @Option(names = "--group", paramLabel = "ID", description = "Only this group; may be repeated.")
    private List<Long> groups = new ArrayList<>();

    @Option(
            names = "--lost",
            paramLabel = "SERVER",
            split = ",",
            description = "The servers to give up. --execute requires all servers that the plan gives up.")
    private List<String> lost = new ArrayList<>();

    @Override
    int run() throws IOException {
        List<Disk> disks = new ArrayList<>();
        for (Path folder : folders) {
            disks.add(StoppedFolder.disk(folder));
        }
        UnsafeRecovery recovery = new UnsafeRecovery(disks);
        List<Plan> plans = new ArrayList<>();
        SortedSet<String> givenUp = new TreeSet<>();
        for (long group : groups.isEmpty() ? recovery.groups() : new TreeSet<>(groups)) {
            Plan plan = recovery.plan(group);
            if (plan != null) {
                plans.add(plan);
                plan.lost().forEach(replica -> givenUp.add(Long.toHexString(replica.server())));
            }
        }
        if (execute) {
            requireNamed(givenUp);
            recovery.execute(plans, Coordinator::firstCommandAfter);
        }
        print(plans, givenUp);
        return ExitCode.OK;
    }

    /**
     * Checks that each server that is given up is named, so that a folder left out by mistake does not give up its
     * server.
     */
    private void requireNamed(SortedSet<String> givenUp) {
        SortedSet<String> named = new TreeSet<>(lost);
        if (!named.equals(givenUp)) {
            throw new IllegalArgumentException("the plan gives up servers " + givenUp + ", --lost names " + named
                    + "; name the folders of all servers that survived, and with --lost all that did not");
        }
    }

    private void print(List<Plan> plans, SortedSet<String> givenUp) {
        Map<String, Object> values = new LinkedHashMap<>();
        values.put("groups", plans.stream().map(RecoverCommand::describe).toList());
        values.put("given up", List.copyOf(givenUp));
        values.put("executed", execute);
        print(values, advice(plans, givenUp));
    }

    private String advice(List<Plan> plans, SortedSet<String> givenUp) {
        if (plans.isEmpty()) {
            return "nothing to do: each group has a majority of its voters in these folders, or was recovered before";
        } else if (execute) {
            return "done; start the survivors, and never again the servers " + String.join(", ", givenUp);
        }
        String ids = groups.stream().map(group -> " --group " + group).collect(Collectors.joining());
        return "nothing was changed; to carry out this plan: raftkv log recover"
                + folders.stream().map(folder -> " " + folder).collect(Collectors.joining()) + ids
                + (givenUp.isEmpty() ? "" : " --lost " + String.join(",", givenUp)) + " --execute";
    }

    private static Map<String, Object> describe(Plan plan) {
        Map<String, Object> values = new LinkedHashMap<>();
        values.put("group", plan.groupId());
        values.put("members", text(plan.before().members()));
        values.put("lost", text(plan.lost()));
        values.put(
                "survivors", plan.survivors().stream().map(RecoverCommand::text).toList());
        values.put("source", String.valueOf(plan.source().id()));
        values.put("voters", text(plan.after().voters()));
        if (!plan.after().learners().isEmpty()) {
            values.put("learners", text(plan.after().learners()));
            values.put("begin anew", text(plan.beginAnew().keySet()));
        }
        if (plan.isUndecided()) {
            values.put("committed for sure", plan.knownCommitted());
            values.put("last", plan.source().lastIndex());
            values.put("term", plan.term());
            values.put("may be lost", risk(plan));
        }
        return values;
    }

    private static String risk(Plan plan) {
        return "what was acknowledged after index " + plan.knownCommitted()
                + " and is not, or otherwise, in the log of "
                + plan.source().id() + " up to " + plan.source().lastIndex()
                + (plan.source().isRecovering() ? "; it lost something itself, and had not recovered" : "");
    }

    private static String text(Collection<?> replicas) {
        return replicas.stream().map(String::valueOf).collect(Collectors.joining(" "));
    }

    private static String text(Survivor survivor) {
        return survivor.id() + " last " + survivor.lastIndex() + "/" + survivor.lastTerm() + ", snapshot "
                + survivor.snapshotIndex() + ", term " + survivor.term()
                + (survivor.isRecovering() ? ", lost something" : "") + ", in " + survivor.folder();
    }
}
