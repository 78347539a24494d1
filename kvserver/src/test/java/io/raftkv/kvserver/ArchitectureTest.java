package io.raftkv.kvserver;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.library.dependencies.SliceAssignment;
import com.tngtech.archunit.library.dependencies.SliceIdentifier;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

class ArchitectureTest {
    private static JavaClasses classes;

    @BeforeAll
    static void read() {
        classes = new ClassFileImporter()
                .withImportOption(new ImportOption.DoNotIncludeTests())
                .importPackages("io.raftkv.kvserver");
    }

    @Test
    void dependsOnNothingAboveOrBesideIt() {
        noClasses()
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(
                        "io.raftkv.coordinator..", "io.raftkv.cli..", "io.raftkv.kvclient..", "org.jgroups..")
                .check(classes);
    }

    @Test
    void theEngineKnowsNeitherRaftNorTheProtocol() {
        noClasses()
                .that()
                .resideInAPackage("..engine..")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("io.raftkv.raft..", "io.raftkv.resp..", "io.netty..")
                .check(classes);
    }

    @Test
    void commandsKnowNeitherGroupsNorConnections() {
        noClasses()
                .that()
                .resideInAnyPackage("..command..", "..apply..")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("..kvserver.shard..", "..kvserver.cluster..", "..kvserver.route..", "io.netty..")
                .check(classes);
    }

    @Test
    void appliedWritesUseNoClockChanceOrHashOrder() {
        noClasses()
                .that()
                .resideInAnyPackage("..command..", "..apply..", "..engine..")
                .should()
                .dependOnClassesThat()
                .haveNameMatching("java\\.util\\.(Random|SplittableRandom|HashMap|HashSet|IdentityHashMap|Formatter)")
                .orShould()
                .callMethod(System.class, "currentTimeMillis")
                .orShould()
                .callMethod(System.class, "nanoTime")
                .orShould()
                .callMethod(Double.class, "toString", double.class) // Differs between Java 17 and 25.
                .orShould()
                .callMethod(String.class, "valueOf", double.class)
                .orShould()
                .dependOnClassesThat()
                .resideInAnyPackage("java.time..", "java.util.concurrent.locks..")
                .check(classes);
    }

    @Test
    void shardsDoNotKnowTheCluster() {
        noClasses()
                .that()
                .resideInAPackage("..shard..")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("..kvserver.cluster..", "..kvserver.route..")
                .check(classes);
    }

    /** A request goes from the socket to the log without a call back into an earlier layer. */
    @Test
    void layersOfTheRequestPathOnlyUseLaterOnes() {
        List<String> layers = List.of("service", "tools", "route", "plain", "shard", "apply");
        for (int i = 1; i < layers.size(); i++) {
            noClasses()
                    .that()
                    .resideInAPackage("..kvserver." + layers.get(i))
                    .should()
                    .dependOnClassesThat()
                    .resideInAnyPackage(layers.subList(0, i).stream()
                            .map(layer -> "..kvserver." + layer)
                            .toArray(String[]::new))
                    .check(classes);
        }
    }

    /** Classes that need each other are one class in several files. A nested class belongs to its top-level class. */
    @Test
    void classesOfTheRequestPathFormNoCycle() {
        slices().assignedFrom(new SliceAssignment() {
                    @Override
                    public SliceIdentifier getIdentifierOf(JavaClass type) {
                        return type.getPackageName().matches(".*\\.kvserver\\.(service|tools|route|plain|shard)")
                                ? SliceIdentifier.of(type.getName().replaceFirst("\\$.*", ""))
                                : SliceIdentifier.ignore();
                    }

                    @Override
                    public String getDescription() {
                        return "top-level classes";
                    }
                })
                .should()
                .beFreeOfCycles()
                .check(classes);
    }
}
