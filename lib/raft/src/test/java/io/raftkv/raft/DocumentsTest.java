package io.raftkv.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.testkit.Project;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks that the links of all documents lead to a file and a heading, and that the classes in explanations exist. */
class DocumentsTest {
    private static final Path ROOT = Project.ROOT;
    private static final Pattern LINK = Pattern.compile("\\]\\((?!https?:)([^)#\\s]*)#?([^)\\s]*)\\)");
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
        documents.add(ROOT.resolve("examples/tickets/README.md"));
        documents.add(ROOT.resolve("lib/raft/src/test/README.md"));
        documents.add(ROOT.resolve("packages/helm/raftkv/README.md"));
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

    @Test
    void linksLeadToFilesAndHeadings() throws IOException {
        List<String> broken = new ArrayList<>();
        for (Path document : documents()) {
            for (MatchResult link : LINK.matcher(prose(document)).results().toList()) {
                Path target = link.group(1).isEmpty() ? document : document.resolveSibling(link.group(1));
                if (!Files.exists(target)
                        || (!link.group(2).isEmpty() && !anchors(target).contains(link.group(2)))) {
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
                        .filter(page -> ROOT.resolve("docs").equals(page.getParent()) && !page.equals(index))
                        .toList());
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
        String texts = Files.readString(ROOT.resolve("docs/raft-library.md"))
                + Files.readString(ROOT.resolve("docs/raft-service.md"))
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
        for (String name : List.of("docs/glossary.md", "ARCHITECTURE.md")) {
            assertThat(CLASS.matcher(prose(ROOT.resolve(name))).results().map(found -> found.group(1)))
                    .as(name)
                    .isNotEmpty()
                    .isSubsetOf(declared);
        }
    }
}
