package io.raftkv.system.released;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.system.harness.Build;
import io.raftkv.testkit.Releases;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.jar.Manifest;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.ToolProvider;

/** Finds the jars of the Java libraries, and runs programs with those of a release. */
final class Jars {
    /** A module of this project in a pom, without the scope {@code test}. */
    private static final Pattern DEPENDENCY =
            Pattern.compile("<groupId>io.raftkv</groupId>\\s*<artifactId>([\\w-]+)</artifactId>\\s*</dependency>");

    /** The libraries that the programs do not need. */
    private static final List<String> NOT_IN_LIB = List.of(
            "lib/raft/target/raft-%s-tests.jar",
            "testing/target/testing-%s.jar", "spring-boot/target/raftkv-spring-boot-%s.jar");

    private Jars() {}

    /** Returns the libraries that a release has published. */
    static List<Path> released(String commit) throws IOException {
        return in(Releases.file(commit, "lib"));
    }

    /** Returns the jars of all modules of a build, and that of the simulator. */
    static List<Path> own(Build build) throws IOException {
        List<Path> jars = in(build.lib()).stream().filter(Jars::isOwn).toList();
        // The folders of the modules keep the jars of earlier versions.
        String version = jars.get(0).getFileName().toString().replaceAll("^\\D+|\\.jar$", "");
        return Stream.concat(jars.stream(), NOT_IN_LIB.stream().map(jar -> build.home()
                        .resolve(jar.formatted(version))))
                .toList();
    }

    /** Returns the jars of other projects that the present build needs. */
    static List<Path> foreign() throws IOException {
        return in(Build.PRESENT.lib()).stream().filter(jar -> !isOwn(jar)).toList();
    }

    /** Runs the {@code main} of a test class with the libraries of a release, in a process of its own. Returns its output. */
    static String run(String commit, Class<?> program, String... arguments) throws IOException, InterruptedException {
        return run(with(released(commit), Path.of("target", "test-classes")), program.getName(), arguments);
    }

    /**
     * Runs a program with these jars and the present libraries of others, and returns its output.
     *
     * @param program a class, or a source file
     */
    static String run(List<Path> own, String program, String... arguments) throws IOException, InterruptedException {
        return Build.output(Path.of("").toAbsolutePath(), command(own, program, arguments));
    }

    /** Returns the command line of {@link #run}. */
    static List<String> command(List<Path> own, String program, String... arguments) throws IOException {
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        List<String> command = new ArrayList<>(List.of(java, "-XX:TieredStopAtLevel=1", "-cp", classPath(own)));
        command.add(program);
        command.addAll(List.of(arguments));
        return command;
    }

    /** Compiles a class of these tests against the libraries of a release. */
    static void compile(String commit, Class<?> program, Path classes) throws IOException {
        String source = "src/test/java/" + program.getName().replace('.', '/') + ".java";
        ByteArrayOutputStream messages = new ByteArrayOutputStream();
        int code = ToolProvider.getSystemJavaCompiler()
                .run(
                        null,
                        messages,
                        messages,
                        "-proc:none",
                        "-cp",
                        classPath(released(commit)),
                        "-d",
                        classes.toString(),
                        source);
        assertThat(code).as(messages.toString(StandardCharsets.UTF_8)).isZero();
    }

    /** Returns libraries and the classes of a program. */
    static List<Path> with(List<Path> libraries, Path classes) {
        return Stream.concat(libraries.stream(), Stream.of(classes)).toList();
    }

    /** Returns the class path with these jars and the present libraries of others. */
    static String classPath(List<Path> own) throws IOException {
        return Stream.concat(own.stream(), foreign().stream())
                .map(Path::toString)
                .collect(Collectors.joining(File.pathSeparator));
    }

    private static List<Path> in(Path folder) throws IOException {
        try (Stream<Path> files = Files.list(folder)) {
            return files.filter(file -> file.toString().endsWith(".jar"))
                    .sorted()
                    .toList();
        }
    }

    private static boolean isOwn(Path file) {
        return moduleName(file).startsWith("io.raftkv.");
    }

    /** Returns the jar with those jars of this project that Maven adds for its users. */
    static List<Path> withDependencies(Path file, List<Path> all) throws IOException {
        List<Path> found = new ArrayList<>(List.of(file));
        try (JarFile jar = new JarFile(file.toFile())) {
            JarEntry pom = jar.stream()
                    .filter(entry -> entry.getName().endsWith("/pom.xml"))
                    .findFirst()
                    .orElseThrow();
            String text = new String(jar.getInputStream(pom).readAllBytes(), StandardCharsets.UTF_8);
            for (MatchResult dependency : DEPENDENCY.matcher(text).results().toList()) {
                for (Path other : all) {
                    if (other.getFileName().toString().matches(dependency.group(1) + "-\\d.*(?<!-tests)\\.jar")) {
                        found.addAll(withDependencies(other, all));
                    }
                }
            }
        }
        return found;
    }

    /** Returns the names of all classes in some jars. */
    static Set<String> classes(List<Path> files) throws IOException {
        Set<String> names = new HashSet<>();
        for (Path file : files) {
            try (JarFile jar = new JarFile(file.toFile())) {
                jar.stream()
                        .forEach(entry ->
                                names.add(entry.getName().replace(".class", "").replace('/', '.')));
            }
        }
        return names;
    }

    /** Returns the name of the Java module of a jar, or an empty text. */
    static String moduleName(Path file) {
        try (JarFile jar = new JarFile(file.toFile())) {
            Manifest manifest = Objects.requireNonNullElseGet(jar.getManifest(), Manifest::new);
            return Objects.requireNonNullElse(manifest.getMainAttributes().getValue("Automatic-Module-Name"), "");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
