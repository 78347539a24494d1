package io.raftkv.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.testkit.GeneratedPage;
import io.raftkv.testkit.Project;
import io.raftkv.testkit.Releases;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class FeatureTest {
    /** A level that is compared with a number, or is given one. 0 stands for no level. */
    private static final Pattern LITERAL = Pattern.compile(
            "(?i)level(\\(\\))? *([<>=!]=|[<>=]) *[1-9]|[1-9] *([<>=!]=|[<>]) *[\\w.()]*level\\b|\\.isIn\\(\\d");

    /** These have levels of another kind: of calls, brackets and trees. */
    private static final Pattern OTHER_LEVELS = Pattern.compile(".*/(lua/\\w+|engine/(Page|Tree)\\w*)\\.java");

    @Test
    void theNewestLevelIsThatOfTheLastRow() {
        List<Integer> levels = Stream.of(Feature.values()).map(Feature::level).toList();
        assertThat(levels).isSorted();
        assertThat(Feature.NEWEST_LEVEL).as("Feature.NEWEST_LEVEL").isEqualTo(levels.get(levels.size() - 1));
        assertThat(Feature.NEWEST_LEVEL)
                .as("all that is not released has one level")
                .isLessThanOrEqualTo(Releases.level(Releases.newest()) + 1);
    }

    /** Servers of a release would claim to have the new row. */
    @Test
    void aReleasedLevelGetsNoFurtherRow() {
        assertThat(Stream.of(Feature.values()).filter(feature -> feature.isIn(Releases.level(Releases.newest()))))
                .as("rows of released levels; a new row needs the next level")
                .hasSize(31);
    }

    @Test
    void noOtherClassHasTheNumberOfALevel() throws IOException {
        List<String> literals = new ArrayList<>();
        for (Path sources : sourceFolders()) {
            try (Stream<Path> files = Files.walk(sources)) {
                for (Path file : files.filter(FeatureTest::isChecked).toList()) {
                    Files.readAllLines(file).stream()
                            .filter(line -> !line.matches(" *(/?\\*|//).*|.* RAISE_LEVEL = .*"))
                            .filter(line -> LITERAL.matcher(line).find())
                            .forEach(line -> literals.add(file.getFileName() + ": " + line.strip()));
                }
            }
        }
        assertThat(literals).as("name a Feature instead").isEmpty();
    }

    /** Does not enter the folders {@code target}, which other builds change meanwhile. */
    private static List<Path> sourceFolders() throws IOException {
        try (Stream<Path> top = Files.list(Project.ROOT);
                Stream<Path> libraries = Files.list(Project.ROOT.resolve("lib"))) {
            List<Path> folders = Stream.concat(top, libraries)
                    .map(module -> module.resolve("src/main/java"))
                    .filter(Files::isDirectory)
                    .toList();
            assertThat(folders).hasSizeGreaterThan(10);
            return folders;
        }
    }

    private static boolean isChecked(Path file) {
        String path = Project.ROOT.relativize(file).toString();
        return path.endsWith(".java")
                && !path.endsWith("/Feature.java")
                && !OTHER_LEVELS.matcher(path).matches();
    }

    @Test
    void theTableOfTheManualIsCurrent() throws IOException {
        String table = Stream.of(Feature.values())
                .collect(Collectors.groupingBy(
                        Feature::level, TreeMap::new, Collectors.mapping(Feature::summary, Collectors.joining(" "))))
                .entrySet()
                .stream()
                .map(level -> "| " + level.getKey() + " | " + level.getValue() + " |\n")
                .collect(Collectors.joining("", "| level | adds |\n|---|---|\n", ""));
        GeneratedPage.checkPart("docs/reference/releases.md", "FeatureTest", table);
    }
}
