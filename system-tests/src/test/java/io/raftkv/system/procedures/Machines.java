package io.raftkv.system.procedures;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.system.harness.JavaOptions;
import io.raftkv.system.harness.Run;
import io.raftkv.system.partition.VirtualHosts;
import io.raftkv.testkit.Project;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Machines with Debian that exist only in namespaces. The scripts in the resources make them, and stand for ssh, scp, apt-get and systemctl.
 * Each has the file of the Debian package. Needs Debian and root.
 */
final class Machines implements AutoCloseable {
    private final List<String> addresses;
    private final Path folder;
    private final Path disks;
    private final Process namespaces;

    Machines(Path folder, List<String> addresses) throws IOException, InterruptedException {
        this.addresses = addresses;
        this.folder = folder;
        this.disks = Files.createDirectory(folder.resolve("disks"));
        List<String> boot = new ArrayList<>(List.of(
                Project.ROOT
                        .resolve("system-tests/src/test/resources/machines/boot")
                        .toString(),
                disks.toString(),
                buildPackage().toString()));
        boot.addAll(addresses);
        namespaces = process(VirtualHosts.inNamespace(boot))
                .redirectErrorStream(true)
                .start();
        assertThat(namespaces.inputReader(StandardCharsets.UTF_8).readLine()).isEqualTo("ready");
    }

    /** Packs the jars of this build. The module of the packages comes too late for these tests, and only with its profile. */
    private Path buildPackage() throws IOException, InterruptedException {
        ProcessBuilder builder = new ProcessBuilder(
                        Project.ROOT.resolve("mvnw").toString(),
                        "-B",
                        "-q",
                        "--file=packages/pom.xml",
                        "-Ddeb.folder=" + folder,
                        "-Ddeb.compression=none",
                        "jdeb:jdeb@debian")
                .directory(Project.ROOT.toFile())
                .redirectErrorStream(true);
        builder.environment().merge("MAVEN_OPTS", JavaOptions.QUICK_COMPILER, (theirs, ours) -> theirs + " " + ours);
        Process maven = builder.start();
        String output = new String(maven.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(maven.waitFor()).as(output).isZero();
        try (Stream<Path> files = Files.list(folder)) {
            return files.filter(file -> file.toString().endsWith(".deb"))
                    .findFirst()
                    .orElseThrow();
        }
    }

    private static ProcessBuilder process(List<String> command) {
        ProcessBuilder builder = new ProcessBuilder(command);
        Map<String, String> environment = builder.environment();
        environment.keySet().removeIf(name -> name.startsWith("RAFTKV_") || name.equals("TMPDIR"));
        environment.merge(
                "PATH", "/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", (theirs, ours) -> ours + ":" + theirs);
        environment.put("RAFTKV_JAVA_OPTS", JavaOptions.ofThisTest());
        return builder;
    }

    /** Runs a script in bash, as root. */
    Run run(String address, String script) throws IOException, InterruptedException {
        long first = namespaces.children().findFirst().orElseThrow().pid();
        Path out = Files.createTempFile(folder, "out", "");
        Path err = Files.createTempFile(folder, "err", "");
        int code = process(List.of(
                        "nsenter",
                        "--target",
                        String.valueOf(first),
                        "--pid",
                        "--mount",
                        "chroot",
                        disks.resolve(address).toString(),
                        "ssh",
                        address,
                        script))
                .redirectInput(Path.of("/dev/null").toFile())
                .redirectOutput(out.toFile())
                .redirectError(err.toFile())
                .start()
                .waitFor();
        return new Run(code, Files.readString(out), Files.readString(err));
    }

    /** Returns what the services of a machine have logged. */
    String logs(String address) throws IOException, InterruptedException {
        return run(address, "tail -n +1 /var/log/raftkv-*.log").out();
    }

    /** Returns what the services of all machines have logged. */
    String logs() throws IOException, InterruptedException {
        StringBuilder all = new StringBuilder();
        for (String address : addresses) {
            all.append(address).append(":\n").append(logs(address));
        }
        return all.toString();
    }

    /** The end of the first process ends all others. */
    @Override
    public void close() throws IOException {
        namespaces.getOutputStream().close();
        namespaces.onExit().join();
    }
}
