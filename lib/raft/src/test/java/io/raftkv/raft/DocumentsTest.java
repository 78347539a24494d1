package io.raftkv.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.testkit.Project;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks that links and messages lead to a file and a heading, and that the classes in explanations exist. */
class DocumentsTest {
    private static final Path ROOT = Project.ROOT;
    private static final Pattern LINK = Pattern.compile("\\]\\((?!https?:)([^)#\\s]*)#?([^)\\s]*)\\)");
    private static final Pattern PAGE = Pattern.compile("\\b(docs/[\\w/-]+\\.md)#?([\\w-]*)");
    private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.*)$");
    private static final Pattern CLASS = Pattern.compile("`([A-Z][a-z]+[A-Z]\\w*)[^`]*`");

    private static final Pattern SAMPLE = Pattern.compile("(?s)(?:```java|<pre>\\{@code)(.*?)(?:```|\\}</pre>)");

    private static List<Path> documents() throws IOException {
        List<Path> documents = new ArrayList<>();
        try (Stream<Path> inRoot = Files.list(ROOT);
                Stream<Path> docs = Files.walk(ROOT.resolve("docs"));
                Stream<Path> config = Files.list(ROOT.resolve("config"));
                Stream<Path> counter = Files.list(ROOT.resolve("examples/counter"))) {
            Stream.of(inRoot, docs, config, counter)
                    .flatMap(files -> files)
                    .filter(file -> file.toString().endsWith(".md"))
                    .forEach(documents::add);
        }
        Stream.of(
                        "examples/tickets/README.md",
                        "kvserver/src/test/README.md",
                        "lib/raft/src/test/README.md",
                        "lib/raft/src/test/SCENARIOS.md",
                        "packages/helm/raftkv/README.md",
                        "system-tests/RELEASES.md")
                .map(ROOT::resolve)
                .forEach(documents::add);
        return documents;
    }

    /** Returns the text without blocks of code. */
    private static String prose(Path document) throws IOException {
        return Files.readString(document).replaceAll("(?s)```.*?```", "");
    }

    /** Returns the anchors of the headings, as GitHub derives them. */
    private static Set<String> anchors(Path document) throws IOException {
        return HEADING.matcher(prose(document))
                .results()
                .map(heading -> heading.group(1)
                        .toLowerCase(Locale.ROOT)
                        .replaceAll("[^\\w\\- ]", "")
                        .replace(' ', '-'))
                .collect(Collectors.toSet());
    }

    private static boolean exists(Path target, String anchor) throws IOException {
        return Files.exists(target) && (anchor.isEmpty() || anchors(target).contains(anchor));
    }

    @Test
    void linksLeadToFilesAndHeadings() throws IOException {
        List<String> broken = new ArrayList<>();
        for (Path document : documents()) {
            for (MatchResult link : LINK.matcher(prose(document)).results().toList()) {
                Path target = link.group(1).isEmpty() ? document : document.resolveSibling(link.group(1));
                if (!exists(target, link.group(2))) {
                    broken.add(document + ": " + link.group());
                }
            }
        }
        assertThat(broken).isEmpty();
    }

    @Test
    void theIndexNamesEachPage() throws IOException {
        Path index = ROOT.resolve("docs/README.md");
        assertThat(LINK.matcher(prose(index)).results().map(link -> index.resolveSibling(link.group(1))))
                .containsAll(documents().stream()
                        .filter(page -> page.startsWith(ROOT.resolve("docs")) && !page.equals(index))
                        .filter(page -> !page.startsWith(ROOT.resolve("docs/adr")))
                        .toList());
    }

    /** Returns the sources, scripts, alerts and files of settings. */
    private static List<Path> shippedTexts() throws IOException {
        List<Path> folders = new ArrayList<>();
        Project.modules().forEach(module -> folders.add(module.resolve("src/main")));
        Stream.of(".ci", "FastTest", "bench", "bin", "config", "packages")
                .map(ROOT::resolve)
                .forEach(folders::add);
        List<Path> texts = new ArrayList<>();
        for (Path folder : folders.stream().filter(Files::isDirectory).toList()) {
            try (Stream<Path> files = Files.walk(folder)) {
                files.filter(file -> Files.isRegularFile(file) && !file.startsWith(folder.resolve("target")))
                        .filter(file -> !file.startsWith(ROOT.resolve(".ci/linters/node_modules")))
                        .forEach(texts::add);
            }
        }
        return texts;
    }

    @Test
    void messagesAlertsAndScriptsNamePagesThatExist() throws IOException {
        Set<String> named = new TreeSet<>();
        List<String> broken = new ArrayList<>();
        for (Path file : shippedTexts()) {
            for (MatchResult page : PAGE.matcher(Files.readString(file, StandardCharsets.ISO_8859_1))
                    .results()
                    .toList()) {
                named.add(page.group(1));
                if (!exists(ROOT.resolve(page.group(1)), page.group(2))) {
                    broken.add(file + ": " + page.group());
                }
            }
        }
        assertThat(named).contains("docs/operate/recovery.md", "docs/use/compatibility.md");
        assertThat(broken).isEmpty();
    }

    private static Stream<String> javaFiles(String... folders) throws IOException {
        List<String> texts = new ArrayList<>();
        for (String folder : folders) {
            try (Stream<Path> files = Files.walk(ROOT.resolve(folder))) {
                for (Path file :
                        files.filter(path -> path.toString().endsWith(".java")).toList()) {
                    texts.add(Files.readString(file));
                }
            }
        }
        return texts.stream();
    }

    private static String withoutLayout(String code) {
        return code.replaceAll("(?m)^ *\\*|//.*|@Override|\\s", "");
    }

    /** {@link SamplesTest} and the builds of the examples compile and run their code. */
    @Test
    void eachSampleOfTheLibraryIsRun() throws IOException {
        String run = withoutLayout(Files.readString(
                        ROOT.resolve("lib/raft/src/test/java/io/raftkv/raft/SamplesTest.java"))
                + javaFiles("examples/counter/src", "examples/tickets/src").collect(Collectors.joining()));
        String texts = Files.readString(ROOT.resolve("docs/libraries/raft-library.md"))
                + Files.readString(ROOT.resolve("docs/libraries/raft-service.md"))
                + javaFiles("lib/raft/src/main", "lib/service/src/main").collect(Collectors.joining());

        assertThat(SAMPLE.matcher(texts).results().map(sample -> sample.group(1)))
                .hasSizeGreaterThan(20)
                .filteredOn(sample -> !run.contains(withoutLayout(sample)))
                .isEmpty();
    }

    @Test
    void classesOfTheGlossaryAndTheArchitectureExist() throws IOException {
        String sources = String.join("", VerificationDocumentTest.sources().values());
        Set<String> declared = Pattern.compile("\\b(?:class|record|interface|enum) (\\w+)")
                .matcher(sources)
                .results()
                .map(name -> name.group(1))
                .collect(Collectors.toSet());
        for (String name : List.of("docs/reference/glossary.md", "ARCHITECTURE.md")) {
            assertThat(CLASS.matcher(prose(ROOT.resolve(name))).results().map(found -> found.group(1)))
                    .as(name)
                    .isNotEmpty()
                    .isSubsetOf(declared);
        }
    }
}
