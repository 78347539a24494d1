package io.raftkv.cli.mirror;

import io.raftkv.cli.console.Console;
import io.raftkv.cli.console.ExitCode;
import io.raftkv.cli.console.Failures;
import io.raftkv.cli.console.Signals;
import io.raftkv.cli.options.ClusterOptions;
import io.raftkv.transfer.ClusterServers;
import io.raftkv.transfer.mirror.Mirror;
import io.raftkv.transfer.mirror.Pairing;
import io.raftkv.transfer.mirror.Standby;
import io.raftkv.transfer.mirror.Switch;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code raftkv mirror}. */
@Command(
        name = "mirror",
        description = {
            "Keep a Redis, a Valkey or a second RaftKV equal to this cluster: keys, deadlines, functions and scripts.",
            "Copies all keys, then follows the change feed (raftkv ctl feed on). After an interruption, repeat the command."
        },
        footer = {
            "",
            "Examples: raftkv mirror --plain --to redis://10.0.0.9:6379",
            "          raftkv mirror switch --plain --to redis://10.0.0.9:6379"
        })
public final class MirrorCommand implements Callable<Integer> {
    private final Console console;

    @Mixin
    private final MirrorOptions options = new MirrorOptions();

    @Option(
            names = "--replace",
            description = "Overwrite or delete the keys of a target that is no mirror of this cluster yet.")
    private boolean replaces;

    public MirrorCommand(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() throws IOException {
        try (ClusterServers cluster = options.cluster(console)) {
            Pairing pairing = options.pairing(cluster, console);
            new Mirror(console, pairing, replaces).run();
            console.out().println("switched to " + pairing.name() + "; the mirror has ended");
        }
        return ExitCode.OK;
    }

    @Command(
            name = "switch",
            description = {
                "Pause the writes, wait for the mirror, and prove that both sides are equal. Then the mirror ends, and the cluster refuses writes.",
                "The exit code is 0 if both sides are equal, 1 if they differ, and 3 if that is unknown. With 1 and 3, the writes and the mirror continue."
            },
            footer = {"", "Example: raftkv mirror switch --plain --to redis://10.0.0.9:6379"})
    int switchOver(
            @Mixin MirrorOptions sides,
            @Option(
                            names = "--dry-run",
                            description = "Pause and prove, but then let the writes and the mirror continue.")
                    boolean isDrill,
            @Option(
                            names = "--no-compare",
                            description = "Shorten the pause: only wait until the mirror has written everything.")
                    boolean skipsProof,
            @Option(
                            names = "--partial",
                            description =
                                    "Switch although the cluster has keys that this mirror leaves out. These stay behind.")
                    boolean isPartial,
            @Option(
                            names = "--wait",
                            paramLabel = "TIME",
                            defaultValue = "30s",
                            description = "How long to wait for the mirror, before the pause and in it. Default: 30s.")
                    String wait) {
        Switch.Options choices =
                new Switch.Options(ClusterOptions.duration("--wait", wait), !skipsProof, isDrill, isPartial);
        return Signals.interrupting(() -> {
            try (ClusterServers cluster = sides.cluster(console)) {
                return ExitCode.of(Switch.execute(console, sides.pairing(cluster, console), choices));
            } catch (IOException | IllegalStateException e) {
                Failures.report(e, console.err());
                return ExitCode.UNKNOWN;
            }
        });
    }

    @Command(
            name = "status",
            description = {
                "Show how far the target has come, and what it refuses. Needs neither the cluster nor the mirror.",
                "The exit code is 1 if something is stuck."
            },
            footer = {"", "Example: raftkv mirror status --to redis://10.0.0.9:6379"})
    int status(@Mixin StandbyOptions target) throws IOException {
        try (Standby standby = target.standby(console)) {
            return ExitCode.of(standby.printStatus());
        }
    }

    @Command(
            name = "promote",
            description = {
                "Mark the target as live when the cluster is lost. No mirror changes it afterwards. It lacks the last writes.",
                "The exit code is 3 if the connections of a running mirror cannot be closed."
            },
            footer = {"", "Example: raftkv mirror promote --to redis://10.0.0.9:6379"})
    int promote(
            @Mixin StandbyOptions target,
            @Option(names = "--force", description = "Also if the first copy has not ended.") boolean isForced)
            throws IOException {
        try (Standby standby = target.standby(console)) {
            return standby.promote(isForced) ? ExitCode.OK : ExitCode.UNKNOWN;
        }
    }
}
