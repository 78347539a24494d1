package io.raftkv.system.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.system.harness.Build;
import io.raftkv.testkit.Project;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks what users without a checkout get. The Debian package takes its manual from the archive. */
@Tag("full")
class DistributionIT {
    private static final Pattern LINK = Pattern.compile("\\]\\((?!https?:)([^)#\\s]+)");
    private static final Pattern PAGE = Pattern.compile("\\b(docs|config)/[\\w/-]+\\.md");

    private static List<Path> files(Path folder, String glob) throws IOException {
        PathMatcher wanted = folder.getFileSystem().getPathMatcher("glob:" + glob);
        try (Stream<Path> all = Files.walk(folder)) {
            return all.filter(Files::isRegularFile)
                    .filter(wanted::matches)
                    .sorted()
                    .toList();
        }
    }

    private static List<String> find(Pattern pattern, int group, Path file) throws IOException {
        return pattern.matcher(Files.readString(file))
                .results()
                .map(found -> found.group(group))
                .toList();
    }

    @Test
    void theArchiveHasThePagesThatMessagesAlertsAndTheIndexName() throws IOException {
        Set<String> named = new TreeSet<>(find(PAGE, 0, Project.ROOT.resolve("packages/monitoring/alerts.yaml")));
        for (Path module : Project.modules()) {
            for (Path source : files(module.resolve("src"), "**/src/main/**.java")) {
                named.addAll(find(PAGE, 0, source));
            }
        }
        for (String page : List.of("README.md", "docs/README.md", "docs/start/concepts.md")) {
            find(LINK, 1, Project.ROOT.resolve(page))
                    .forEach(link -> named.add(
                            Path.of(page).resolveSibling(link).normalize().toString()));
        }
        named.addAll(
                List.of("FastTest/start.sh", "packages/monitoring/alerts.yaml", "packages/helm/raftkv/Chart.yaml"));
        assertThat(named)
                .contains(
                        "docs/operate/recovery.md",
                        "docs/README.md",
                        "docs/operate/dashboard.png",
                        "docs/start/concepts.svg");

        List<Path> archives = files(Project.ROOT.resolve("cli/target"), "**/cli/target/raftkv-*.zip");
        assertThat(archives).hasSize(1);
        try (FileSystem archive = FileSystems.newFileSystem(archives.get(0))) {
            Path top = archive.getPath(archives.get(0).getFileName().toString().replace(".zip", ""));
            assertThat(named.stream().filter(name -> !Files.exists(top.resolve(name))))
                    .isEmpty();
        }
    }

    @Test
    void theLauncherNamesTheVersionAndTheCommitOfItsJars() throws Exception {
        String version = find(Pattern.compile("<version>(.*)</version>"), 1, Project.ROOT.resolve("pom.xml"))
                .get(0);
        String commit = Files.readString(Build.PRESENT.lib().resolve("commit"));
        assertThat(commit).matches("[0-9a-f]{8}(-dirty)?|unknown");
        assertThat(Build.PRESENT.run("version")).startsWith("raftkv " + version + " (commit " + commit + ", Java ");
        assertThat(Project.ROOT.resolve("packages/helm/raftkv/Chart.yaml"))
                .content()
                .contains("appVersion: " + version + "\n");
    }

    @Test
    void theLauncherFindsJavaBehindAStub(@TempDir Path folder) throws Exception {
        Path jdk = folder.resolve("a jdk");
        script(jdk.resolve("bin/java"), "echo the newest Java");
        Files.writeString(jdk.resolve("release"), "JAVA_VERSION=\"99.0.1\"\n");
        script(folder.resolve("shims/java"), "echo '    java.home = " + jdk + "' >&2");

        assertThat(Build.output(
                        folder,
                        List.of(
                                "env",
                                "JAVA_HOME=",
                                "PATH=" + folder.resolve("shims") + ":" + System.getenv("PATH"),
                                Project.ROOT.resolve("bin/raftkv").toString(),
                                "version")))
                .isEqualTo("the newest Java\n");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "JAVA_TOOL_OPTIONS=-Xmx128m",
                "JDK_JAVA_OPTIONS=-XX:MaxRAM=400m",
                "RAFTKV_JAVA_OPTS=-XX:NewRatio=2"
            })
    void theFlagsOfAServerFitThoseOfTheUser(String variable, @TempDir Path folder) throws Exception {
        String launcher = Project.ROOT.resolve("bin/raftkv").toString();
        assertThat(Build.output(folder, List.of("env", variable, launcher, "server", "--help")))
                .contains("--listen")
                .doesNotContainIgnoringCase("warning");
    }

    private static void script(Path file, String command) throws IOException {
        Files.createDirectories(file.getParent());
        Files.writeString(file, "#!/bin/sh\n" + command + "\n");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"));
    }
}
