package io.raftkv.cli.combined;

import io.raftkv.cli.conf.Directive;
import io.raftkv.cli.console.Console;
import io.raftkv.cli.console.ExitCode;
import io.raftkv.config.ConfigException;
import io.raftkv.config.ServerConfig;
import io.raftkv.config.StorageEngine;
import io.raftkv.kvserver.MemoryTrial;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.transfer.Capacity;
import io.raftkv.transfer.file.Folders;
import io.raftkv.transfer.redis.ImportForecast;
import io.raftkv.transfer.redis.SavedFiles;
import io.raftkv.transfer.text.FailureText;
import io.raftkv.transfer.text.Units;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * {@code raftkv node check}. It plans a start with the code of a start, but in a temporary folder, and opens no port. So Redis may run.
 *
 * <p>Threads: one.
 */
final class StartCheck {
    private static final long LEAST_HEAP_MIB = 144;

    /** Commands behind the snapshot count as few up to this length, or up to a twentieth of the memory. The advice has that much room. */
    private static final long SHORT_TAIL_BYTES = 1 << 20;

    private static final long TAIL_PARTS = 20;

    private final Console console;
    private int problems;

    /** Something that a start does with its settings. */
    interface Step<T> {
        T run(NodeSettings settings) throws IOException;
    }

    private record Planned(NodeSettings settings, NodePlan plan, boolean isMember) {}

    StartCheck(Console console) {
        this.console = console;
    }

    /** Repeats a step without each directive that it refuses. A start would stop at the first one. */
    static <T> T withoutRefused(List<Directive> directives, Step<T> step, Consumer<ConfigException> refused)
            throws IOException {
        List<Directive> rest = new ArrayList<>(directives);
        while (true) {
            try {
                return step.run(new NodeSettings(rest));
            } catch (ConfigException fault) {
                // Without its dir, the check would read the data of another folder.
                if (!rest.removeIf(directive ->
                        directive.isPlaceOf(fault) && !directive.name().equals("dir"))) {
                    throw fault;
                }
                refused.accept(fault);
            }
        }
    }

    /** Returns the exit code. */
    int run(List<Directive> directives) {
        try {
            Planned planned = withoutRefused(directives, this::plan, fault -> problem(FailureText.of(fault)));
            planned.settings().warnings().forEach(this::note);
            ProcessSettings.of(planned.settings(), console).notices().forEach(this::note);
            ImageWarnings.of(planned.settings(), console).forEach(this::note);
            MachineLimits.warnOfMemory(planned.plan().server());
            console.result("ports: " + planned.plan().ports() + "; nodes and cluster clients use "
                    + planned.plan().founding().address());
            checkData(planned);
        } catch (IOException | ConfigException | IllegalArgumentException | IllegalStateException e) {
            problem(FailureText.of(e));
            note("the check has ended early; correct the last problem, and run it again");
        }
        console.result(
                problems == 0 ? "no problems found" : problems + (problems == 1 ? " problem" : " problems") + " found");
        return ExitCode.of(problems == 0);
    }

    private Planned plan(NodeSettings settings) throws IOException {
        settings.find(NodeOption.LOGLEVEL).ifPresent(level -> level.value(CombinedCommand::levelOf));
        settings.check();
        ProcessSettings.of(settings, console);
        Path scratch = Files.createTempDirectory("raftkv-check-");
        try (NodeFolder folder = NodeFolder.openLike(settings.data(), scratch)) {
            return new Planned(
                    settings,
                    NodePlan.of(settings, folder, console),
                    folder.state().stage() == NodeFolder.Stage.MEMBER);
        } finally {
            Folders.delete(scratch);
        }
    }

    private void checkData(Planned planned) throws IOException {
        NodePlan plan = planned.plan();
        Path data = planned.settings().data();
        if (planned.isMember()) {
            console.result("data: " + data + " belongs to a node already, so nothing is imported");
            return;
        } else if (!plan.files().hasSource()) {
            console.result("data: nothing to import from " + plan.files().file()
                    + " or an append-only file. If Redis has keys, send it SAVE, and check again");
            plan.files().describeOthers().ifPresent(this::note);
            return;
        } else if (!plan.founding().foundsAlone()) {
            note(
                    "only a node that founds a cluster alone imports; on the machine with the newest data, first run: raftkv node init ...");
        }
        Path source = plan.files().source();
        ServerConfig importing = plan.server().toBuilder()
                .set("maxValueBytes", Capacity.LARGEST.maxValueBytes())
                .build();
        Capacity capacity =
                new Capacity(importing.maxKeyBytes(), MemoryTrial.maxValueBytes(importing), FeatureLevel.NEWEST);
        ImportForecast forecast = ImportForecast.of(SavedFiles.of(source), capacity, console);
        forecast.refusals().forEach(this::problem);
        String tail = String.format(Locale.ROOT, "%,d commands", forecast.commands());
        console.result(String.format(
                Locale.ROOT,
                "data: %,d keys%s from %s go into %s",
                forecast.keys(),
                forecast.commands() > 0 ? " and " + tail : "",
                source,
                data));
        if (plan.server().engine() == StorageEngine.ROCKSDB) {
            console.result("memory: the data stay on disk, because the engine is rocksdb");
        } else if (forecast.commandBytes() > Math.max(SHORT_TAIL_BYTES, forecast.usedBytes() / TAIL_PARTS)) {
            problem("the memory is unknown, because the " + tail + " behind the snapshot have "
                    + Units.bytes(forecast.commandBytes()) + "; send BGREWRITEAOF to Redis, and check again");
        } else {
            if (forecast.commands() > 0) {
                note("the memory covers only the snapshot, and not the " + tail + " behind it");
            }
            checkMemory(forecast.usedBytes(), plan.server());
        }
    }

    private void checkMemory(long usedBytes, ServerConfig server) {
        long neededMib = MachineLimits.maxmemoryMibFor(usedBytes);
        long heapMib = Math.max(LEAST_HEAP_MIB, MachineLimits.heapBytesFor(neededMib << 20) >> 20);
        console.result("memory: the keys take about " + Units.bytes(usedBytes) + ". They need maxmemory " + neededMib
                + "mb, a heap of " + heapMib + " MiB" + machineFor(heapMib));
        if (!MachineLimits.hasRoomFor(usedBytes, server)) {
            long limitMib = server.maxMemory().of(Runtime.getRuntime().maxMemory()) >> 20;
            problem(
                    "maxmemory would be " + limitMib
                            + "mb here, so the node would evict keys or refuse writes; give it the memory above, or add: --engine rocksdb");
        }
    }

    /** The rule of bin/memory.sh has three numbers: the fixed MiB, the parts of the rest for the heap, and all parts. */
    private String machineFor(long heapMib) {
        String text = console.environment().apply("raftkv_memory_rule");
        if (text == null) {
            return "";
        }
        long[] rule = Stream.of(text.split(" ")).mapToLong(Long::parseLong).toArray();
        return ", and a machine or container with " + (rule[0] + heapMib * rule[2] / rule[1] + 1) + " MiB";
    }

    private void problem(String text) {
        problems++;
        console.result("problem: " + text);
    }

    private void note(String text) {
        console.result("note: " + text);
    }
}
