package io.raftkv.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.testkit.Project;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks the source text of the tests of all modules. */
class TestSourcesTest {
    /** Waits less than 30 seconds for a condition or a result. */
    private static final Pattern HASTY = Pattern.compile(
            "\\batMost\\((Duration\\.ofSeconds\\()?[12]?\\d\\b|\\b(get|orTimeout|poll)\\([12]?\\d, (TimeUnit\\.)?SECONDS\\)");

    /** A slow machine exceeds short limits now and then. */
    @Test
    void waitLongEnoughForASlowMachine() throws IOException {
        List<Path> hasty = new ArrayList<>();
        List<Path> tests = tests();
        for (Path test : tests) {
            if (HASTY.matcher(Files.readString(test)).find()) {
                hasty.add(test);
            }
        }
        assertThat(tests).hasSizeGreaterThan(300);
        assertThat(hasty).as("use await() without a limit, or Patience.get").isEmpty();
    }

    /** A test that is skipped without its tool leaves the build green. */
    @Test
    void failWhereAToolIsMissing() throws IOException {
        assertThat(tests())
                .as("use Tools.require, and the tag full")
                .noneSatisfy(test -> assertThat(test).content().containsPattern("jupiter\\.api\\.Assumptions"));
    }

    private static List<Path> tests() throws IOException {
        List<Path> tests = new ArrayList<>();
        for (Path module : Project.modules()) {
            Path folder = module.resolve("src/test/java");
            if (Files.isDirectory(folder)) {
                try (Stream<Path> files = Files.walk(folder)) {
                    files.filter(file -> file.toString().endsWith(".java")).forEach(tests::add);
                }
            }
        }
        return tests;
    }
}
