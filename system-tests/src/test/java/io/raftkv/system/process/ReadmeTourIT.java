package io.raftkv.system.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.system.harness.JavaOptions;
import io.raftkv.system.harness.Processes;
import io.raftkv.testkit.FreePorts;
import io.raftkv.testkit.Project;
import io.raftkv.testkit.Tools;
import java.io.IOException;
import java.io.Writer;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Types the tour of the README into two terminals. Only ports and the folder differ. Each command must succeed, and must print what
 * the README shows below it.
 */
@Timeout(300)
@Tag("full")
@Tag("soak")
class ReadmeTourIT {
    private static final String SHELL_PROMPT = "raftkv cli > ";
    private static final Pattern BLOCK = Pattern.compile("(?s)```console\n(.*?)```");
    /** A prompt, a command, and the lines up to the next prompt. */
    private static final Pattern STEP =
            Pattern.compile("(?m)^(\\$ |raftkv cli > )(.*)\n((?:(?!\\$ |raftkv cli > ).*\n)*)");

    private static final Pattern PORT = Pattern.compile("\\b(70\\d\\d|80\\d\\d|9100)\\b");
    private static final Pattern ENDED = Pattern.compile("(?s)(.*)exit code (\\d+)\n");

    @TempDir
    Path folder;

    private final int coordinatorPort = FreePorts.next(3);
    private final int serverPort = FreePorts.next(13);
    private final int adminPort = FreePorts.next();
    private final Set<ProcessHandle> started = ConcurrentHashMap.newKeySet();

    @Test
    void theTourWorksAsItIsWritten() throws Exception {
        Tools.require("redis-cli", "redis-cli", "--version");
        String tour = tour();
        List<MatchResult> steps = BLOCK.matcher(tour)
                .results()
                .flatMap(block -> STEP.matcher(block.group(1)).results())
                .toList();
        assertThat(steps).hasSizeGreaterThan(15);
        String ports = " --coordinator-port %d --server-port %d --plain-port %d --admin-port %d"
                .formatted(coordinatorPort, port(7001), port(8001), adminPort);
        Terminal first = new Terminal("first", "exec " + steps.get(0).group(2) + ports);
        Terminal second = new Terminal("second", "exec bash");
        // Without a terminal, redis-cli prints replies in another form.
        second.run("redis-cli() { command redis-cli --no-raw \"$@\"; }");
        for (MatchResult step : steps.subList(1, steps.size())) {
            String command = step.group(2);
            String shown = step.group(3);
            if (step.group(1).equals(SHELL_PROMPT)) {
                assertThat(first.type(command, shown.lines().count()))
                        .as(command)
                        .isEqualTo(shown);
            } else {
                assertThat(second.run(command)).as(command).startsWith(shown);
            }
            second.process.descendants().forEach(started::add);
            first.process.descendants().forEach(started::add);
        }
        String dashboard = "http://127.0.0.1:" + adminPort + "/";
        assertThat(tour).contains(dashboard);
        assertThat(URI.create(dashboard).toURL().openStream())
                .asString(StandardCharsets.UTF_8)
                .contains("RaftKV");
        first.type("exit", 0);
        second.type("exit", 0);
        assertThat(first.process.waitFor()).as(first.messages()).isZero();
        await("the tour leaves no process").until(() -> started.stream().noneMatch(ReadmeTourIT::runs));
    }

    @AfterEach
    void endProcesses() {
        List<ProcessHandle> all = new ArrayList<>(started);
        started.forEach(process -> process.descendants().forEach(all::add));
        all.forEach(ProcessHandle::destroyForcibly);
        await().until(() -> all.stream().noneMatch(ReadmeTourIT::runs));
    }

    /** A process whose parent has ended may stay a zombie, which counts as alive but has no command. */
    private static boolean runs(ProcessHandle process) {
        return process.isAlive() && process.info().command().isPresent();
    }

    private String tour() throws IOException {
        String readme = Files.readString(Project.ROOT.resolve("README.md"));
        int begin = readme.indexOf("## Tour");
        return PORT.matcher(readme.substring(begin, readme.indexOf("\n## ", begin)))
                .replaceAll(found -> String.valueOf(port(Integer.parseInt(found.group()))))
                .replace("/tmp/tour", folder.resolve("tour").toString());
    }

    private int port(int inReadme) {
        if (inReadme == 9100) {
            return adminPort;
        }
        return inReadme < 8000 ? serverPort + inReadme - 7001 : Processes.plainPort(serverPort + inReadme - 8001);
    }

    /** A program in the top folder that reads lines. Its output goes to files, so that programs in the background never block. */
    private final class Terminal {
        final Process process;
        private final Writer keyboard;
        private final Path out;
        private final Path err;

        Terminal(String name, String command) throws IOException {
            out = folder.resolve(name + ".out");
            err = folder.resolve(name + ".err");
            ProcessBuilder builder = new ProcessBuilder("sh", "-c", command)
                    .directory(Project.ROOT.toFile())
                    .redirectOutput(out.toFile())
                    .redirectError(err.toFile());
            builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
            builder.environment().put("RAFTKV_JAVA_OPTS", JavaOptions.ofThisTest());
            builder.environment()
                    .put(
                            "RAFTKV_COORDINATORS",
                            Processes.addresses(List.of(coordinatorPort, coordinatorPort + 1, coordinatorPort + 2)));
            process = builder.start();
            started.add(process.toHandle());
            keyboard = process.outputWriter(StandardCharsets.UTF_8);
        }

        /** Types a line, and returns the output as soon as it has this number of lines. */
        String type(String line, long lines) throws IOException {
            int before = send(line);
            Processes.patiently()
                    .until(() -> !process.isAlive()
                            || outputFrom(before).chars().filter(c -> c == '\n').count() >= lines);
            assertThat(lines == 0 || process.isAlive()).as(messages()).isTrue();
            return outputFrom(before);
        }

        /** Runs a line in bash, and returns its output. Fails unless the exit code is 0. */
        String run(String line) throws IOException {
            int before = send(line + "\necho \"exit code $?\"");
            Processes.patiently().until(() -> ENDED.matcher(outputFrom(before)).matches());
            MatchResult ended =
                    ENDED.matcher(outputFrom(before)).results().findFirst().orElseThrow();
            assertThat(ended.group(2))
                    .as("%s%n%s%s", line, ended.group(1), messages())
                    .isEqualTo("0");
            return ended.group(1);
        }

        String messages() throws IOException {
            return Files.readString(err);
        }

        /** Returns the length of the output before the line. */
        private int send(String line) throws IOException {
            int before = outputFrom(0).length();
            keyboard.write(line + "\n");
            keyboard.flush();
            return before;
        }

        private String outputFrom(int start) throws IOException {
            return Files.readString(out).substring(start);
        }
    }
}
