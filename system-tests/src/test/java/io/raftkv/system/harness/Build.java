package io.raftkv.system.harness;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * A checkout that is built: the present one, or that of a release.
 *
 * @param home the top folder
 */
public record Build(Path home) {
    public static final Build PRESENT = new Build(Path.of("..").toAbsolutePath().normalize());

    /** Builds a commit of this repository in {@code target}, unless an earlier run has done so. Needs git and the history. */
    public static Build of(String commit) throws IOException, InterruptedException {
        String script = PRESENT.home.resolve(".ci/build-release").toString();
        return new Build(Path.of(output(PRESENT.home, List.of(script, commit)).strip()));
    }

    /** Returns the folder of the jars. */
    public Path lib() {
        return home.resolve("cli/target/lib");
    }

    /** Starts {@code raftkv <arguments>}. The caller ends the process. */
    public Process start(Path log, String javaOptions, String... arguments) {
        try {
            ProcessBuilder builder = new ProcessBuilder(raftkv(arguments));
            // The options of the user come last, so they take precedence.
            builder.environment().merge("RAFTKV_JAVA_OPTS", javaOptions, (theirs, ours) -> ours + " " + theirs);
            return builder.redirectInput(Path.of("/dev/null").toFile())
                    .redirectErrorStream(true)
                    .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
                    .start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Runs {@code raftkv <arguments>}, which must succeed. Returns its standard output. */
    public String run(String... arguments) throws IOException, InterruptedException {
        return output(home, raftkv(arguments));
    }

    private List<String> raftkv(String... arguments) {
        List<String> command =
                new ArrayList<>(List.of(home.resolve("bin/raftkv").toString()));
        command.addAll(List.of(arguments));
        return command;
    }

    /** Runs a program, which must succeed. Returns its standard output. */
    public static String output(Path folder, List<String> command) throws IOException, InterruptedException {
        Path out = Files.createTempFile("raftkv", ".out");
        Path err = Files.createTempFile("raftkv", ".err");
        Process process = new ProcessBuilder(command)
                .directory(folder.toFile())
                .redirectInput(Path.of("/dev/null").toFile())
                .redirectOutput(out.toFile())
                .redirectError(err.toFile())
                .start();
        try {
            boolean hasSucceeded = process.waitFor(15, TimeUnit.MINUTES) && process.exitValue() == 0;
            assertThat(hasSucceeded)
                    .withFailMessage("%s has failed:%n%s%s", command, Files.readString(out), Files.readString(err))
                    .isTrue();
            return Files.readString(out);
        } finally {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly();
            Files.delete(out);
            Files.delete(err);
        }
    }
}
