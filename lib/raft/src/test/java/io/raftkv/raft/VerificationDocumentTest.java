package io.raftkv.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.testkit.Project;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks that all tests, scenarios and planted bugs named in {@code docs/internals/verification.md} and in the indexes of tests exist. */
class VerificationDocumentTest {
    private static final Path DOCUMENT = Project.ROOT.resolve("docs/internals/verification.md");
    private static final Path INDEX = Path.of("src", "test", "README.md");
    private static final Path RESOURCES = Path.of("src", "test", "resources");

    /** Returns the sources of all modules, by class name. Sources with the same name are concatenated. */
    static Map<String, String> sources() throws IOException {
        Map<String, String> sources = new TreeMap<>();
        for (Path module : Project.modules()) {
            read(module.resolve("src"), sources);
        }
        return sources;
    }

    private static void read(Path folder, Map<String, String> sources) throws IOException {
        try (Stream<Path> files = Files.walk(folder)) {
            for (Path file :
                    files.filter(path -> path.toString().endsWith(".java")).toList()) {
                String name = file.getFileName().toString().replace(".java", "");
                sources.merge(name, Files.readString(file), String::concat);
            }
        }
    }

    private static List<MatchResult> quoted(String text, String what) {
        return Pattern.compile("`" + what + "`").matcher(text).results().toList();
    }

    @Test
    void allNamedTestsScenariosAndPlantedBugsExist() throws IOException {
        String text = Files.readString(DOCUMENT)
                + Files.readString(INDEX)
                + Files.readString(Project.ROOT.resolve("kvserver/src/test/README.md"));
        Map<String, String> sources = sources();
        List<String> missing = new ArrayList<>();
        for (MatchResult name : quoted(text, "([A-Z]\\w+)\\.([a-z]\\w+)")) {
            if (!sources.getOrDefault(name.group(1), "").contains(" " + name.group(2) + "(")) {
                missing.add(name.group());
            }
        }
        for (MatchResult name : quoted(text, "([a-z0-9-]+\\.txt)")) {
            if (!Files.exists(RESOURCES.resolve("scenarios").resolve(name.group(1)))) {
                missing.add(name.group());
            }
        }
        for (MatchResult name : quoted(text, "planted/([a-z0-9-]+)")) {
            if (!Files.exists(RESOURCES.resolve("planted").resolve(name.group(1) + ".txt"))) {
                missing.add(name.group());
            }
        }
        assertThat(missing).isEmpty();
    }

    /** Each class of bugs must name a test, or the reason why there is none. */
    @Test
    void everyClassOfBugsNamesATestOrAReason() throws IOException {
        List<String> rows = rows();
        assertThat(rows).hasSizeGreaterThan(60);
        assertThat(rows).allSatisfy(row -> assertThat(row.split("\\|")[3])
                .containsPattern("`[A-Z]\\w+\\.\\w+`|`[a-z0-9-]+\\.txt`|`planted/|not applicable.*: |not yet: "));
    }

    @Test
    void everyPlantedBugBelongsToAClassInTheDocument() throws IOException {
        Set<String> classes =
                rows().stream().map(row -> row.split("\\|")[1].trim()).collect(Collectors.toCollection(TreeSet::new));
        try (Stream<Path> files = Files.list(RESOURCES.resolve("planted"))) {
            for (Path file : files.toList()) {
                assertThat(Files.readAllLines(file))
                        .as(file.toString())
                        .anyMatch(line -> line.startsWith("class: ") && classes.contains(line.substring(7)));
            }
        }
    }

    private static List<String> rows() throws IOException {
        return Files.readAllLines(INDEX).stream()
                .filter(line -> line.matches("\\| (F-conf|[ELRSXMJ])\\d+ \\|.*"))
                .toList();
    }
}
