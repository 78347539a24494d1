package io.raftkv.system;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import io.raftkv.testkit.Project;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks rules about all modules, because this module depends on all others. */
@Tag("full")
class ArchitectureTest {
    private static final JavaClasses ALL = new ClassFileImporter()
            .withImportOption(new ImportOption.DoNotIncludeTests())
            .withImportOption(location -> !location.contains("-tests.jar"))
            .importPackages("io.raftkv");

    private static final Pattern OWN_DEPENDENCY =
            Pattern.compile("<dependency>\\s*<groupId>io.raftkv</groupId>\\s*<artifactId>([^<]+)");

    @Test
    void noPackagesFormACycle() {
        slices().matching("io.raftkv.(**)").should().beFreeOfCycles().check(ALL);
    }

    /** A module that is missing among the dependencies would escape all these rules. */
    @Test
    void theRulesCoverEachPackageAndNoTwoModulesShareOne() throws IOException {
        Map<String, Path> moduleOf = new TreeMap<>();
        for (Path module : Project.modules()) {
            for (String name : packagesOf(module)) {
                assertThat(moduleOf.put(name, module))
                        .as("another module with %s", name)
                        .isNull();
            }
        }
        assertThat(ALL.stream().map(JavaClass::getPackageName).distinct())
                .containsExactlyInAnyOrderElementsOf(moduleOf.keySet());
    }

    private static List<String> packagesOf(Path module) throws IOException {
        Path sources = module.resolve("src/main/java");
        try (Stream<Path> files = Files.walk(module.resolve("src"))) {
            return files.filter(
                            file -> file.startsWith(sources) && file.toString().endsWith(".java"))
                    .map(file -> sources.relativize(file.getParent()).toString().replace('/', '.'))
                    .distinct()
                    .toList();
        }
    }

    @Test
    void librariesUseOnlyLibraries() throws IOException {
        Path lib = Project.ROOT.resolve("lib");
        assertThat(Project.modules())
                .filteredOn(module -> module.startsWith(lib))
                .flatMap(module -> OWN_DEPENDENCY
                        .matcher(Files.readString(module.resolve("pom.xml")))
                        .results()
                        .map(found -> found.group(1))
                        .toList())
                .isNotEmpty()
                .allSatisfy(artifact ->
                        assertThat(lib.resolve(artifact).resolve("pom.xml")).exists());
    }

    @Test
    void onlyTheCliUsesTheShellLibraries() {
        noClasses()
                .that()
                .resideOutsideOfPackage("io.raftkv.cli..")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("picocli..", "org.jline..", "org.HdrHistogram..")
                .check(ALL);
    }

    @Test
    void noModuleUsesTheCli() {
        noClasses()
                .that()
                .resideOutsideOfPackage("io.raftkv.cli..")
                .should()
                .dependOnClassesThat()
                .resideInAPackage("io.raftkv.cli..")
                .check(ALL);
    }

    /** So that one setting selects the sockets of all servers and clients. */
    @Test
    void oneModuleSelectsTheSockets() {
        noClasses()
                .that()
                .resideOutsideOfPackage("io.raftkv.net..")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("io.netty.channel.(epoll|nio|socket.nio|uring)..")
                .check(ALL);
    }

    @Test
    void theToolsReachTheInsidesOfNoOtherModule() {
        noClasses()
                .that()
                .resideInAnyPackage("io.raftkv.cli..", "io.raftkv.transfer..")
                .and()
                // These read the files of stopped servers, and replay logs.
                .resideOutsideOfPackages("io.raftkv.cli.log..", "io.raftkv.transfer.archive..")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("io.raftkv.raft..", "io.raftkv.coordinator.*..")
                .orShould()
                .dependOnClassesThat()
                .haveNameMatching("io\\.raftkv\\.kvserver\\.[a-z]+\\..*")
                .check(ALL);
    }

    /** Some packages of the Raft library have public classes only because the library has several packages. */
    @Test
    void noModuleUsesInternalPackagesOfTheRaftLibrary() {
        noClasses()
                .that()
                .resideOutsideOfPackage("io.raftkv.raft..")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("io.raftkv.raft.forward..", "io.raftkv.raft.replica..", "io.raftkv.raft.transfer..")
                .orShould()
                .dependOnClassesThat()
                .haveNameMatching("io\\.raftkv\\.raft\\.rollback\\.(?!BootHistory).*"
                        + "|io\\.raftkv\\.raft\\.repair\\.RecoveryMarks"
                        + "|io\\.raftkv\\.raft\\.snapshot\\.Snapshot(Taker|Sender|Receiver|Retention|Resources)")
                .check(ALL);
    }

    @Test
    void theToolsEndTheProcessInMainOnly() {
        noClasses()
                .that()
                .resideInAnyPackage("io.raftkv.cli..", "io.raftkv.transfer..")
                .and()
                .doNotHaveSimpleName("Main")
                .should()
                .callMethod(System.class, "exit", int.class)
                .check(ALL);
    }
}
