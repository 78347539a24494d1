package io.raftkv.raft;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.library.dependencies.SliceAssignment;
import com.tngtech.archunit.library.dependencies.SliceIdentifier;
import io.raftkv.raft.replica.UserCode;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks the dependencies between the packages of this module, and what the core may use. */
@Tag("full")
class ArchitectureTest {
    private static final JavaClasses CLASSES = new ClassFileImporter()
            .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
            .importPackages("io.raftkv.raft");

    @Test
    void coreImportsOnlyJavaBase() {
        classes()
                .that()
                .resideInAPackage("..raft.core..")
                .should()
                .onlyDependOnClassesThat()
                .resideInAnyPackage("io.raftkv.raft", "io.raftkv.raft.core..", "java..", "org.jspecify..")
                .check(CLASSES);
    }

    @Test
    void coreHasNoClocksThreadsRandomNumbersOrHashOrder() {
        noClasses()
                .that()
                .resideInAPackage("..raft.core..")
                .should()
                .dependOnClassesThat()
                .haveFullyQualifiedName("java.lang.Thread")
                .orShould()
                .dependOnClassesThat()
                .haveNameMatching("java\\.util\\.(HashMap|HashSet|Random|UUID)|java\\.time\\..*|java\\.io\\.File.*")
                .orShould()
                .callMethod(System.class, "nanoTime")
                .orShould()
                .callMethod(System.class, "currentTimeMillis")
                .check(CLASSES);
    }

    /** Wall clocks are only used for the times in entries. Proposals receive them when they enter the core. */
    @Test
    void noDecisionUsesAWallClock() {
        noClasses()
                .that()
                .haveNameNotMatching(
                        "io\\.raftkv\\.raft\\.(driver\\.(Proposals|ClusterClock|OutboundMessages|PeerLiveness)"
                                + "|rollback\\.BootHandshake)")
                .should()
                .callMethod(EventLoop.class, "wallClockMs")
                .check(CLASSES);
        noClasses()
                .that()
                .haveNameNotMatching("io\\.raftkv\\.raft\\.transport\\.netty\\.NettyLoop")
                .should()
                .callMethod(System.class, "currentTimeMillis")
                .orShould()
                .dependOnClassesThat()
                .haveNameMatching("java\\.time\\..*|java\\.util\\.Date")
                .check(CLASSES);
    }

    @Test
    void nettyAppearsInItsTransportOnly() {
        noClasses()
                .that()
                .resideOutsideOfPackage("..raft.transport.netty..")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("io.netty..", "io.raftkv.net..")
                .check(CLASSES);
    }

    /** Clients can then use sessions over any network. */
    @Test
    void sessionsImportOnlyTheRootPackageAndTheGuard() {
        classes()
                .that()
                .resideInAPackage("..raft.session..")
                .should()
                .onlyDependOnClassesThat(
                        resideInAnyPackage("io.raftkv.raft", "io.raftkv.raft.session", "java..", "org.jspecify..")
                                .or(belongToAnyOf(UserCode.class)))
                .check(CLASSES);
    }

    @Test
    void packagesDependOnlyOnLowerOnes() {
        noClasses()
                .that()
                .resideInAnyPackage("..raft.core..", "..raft.log..", "..raft.snapshot..", "..raft.transport..")
                .should()
                .dependOnClassesThat()
                .resideInAPackage("..raft.driver..")
                .check(CLASSES);
        noClasses()
                .that()
                .resideOutsideOfPackages("..raft.server..", "..raft.memory..")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("..raft.server..", "..raft.memory..")
                .check(CLASSES);
        noClasses()
                .that()
                .resideInAPackage("..raft.memory..")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("..raft.driver..", "..raft.server..")
                .check(CLASSES);
        noClasses()
                .that()
                .resideInAPackage("..raft.log..")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("..raft.snapshot..", "..raft.transport..")
                .check(CLASSES);
    }

    /** Code in other languages throws checked exceptions that it does not declare. */
    @Test
    void codeThatCatchesUncheckedExceptionsCatchesAll() {
        Set<String> partial = Set.of("java.lang.RuntimeException", "java.lang.Exception", "java.lang.Error");
        assertThat(CLASSES.stream()
                        .flatMap(type -> type.getCodeUnits().stream())
                        .flatMap(code -> code.getTryCatchBlocks().stream())
                        .filter(block -> block.getCaughtThrowables().stream()
                                .anyMatch(caught -> partial.contains(caught.getName())))
                        .map(block -> block.getSourceCodeLocation().toString()))
                .as("call user code through UserCode, or catch Throwable")
                .isEmpty();
    }

    /** Classes that need each other are one class in several files. A nested class belongs to its top-level class. */
    @Test
    void classesOfAPackageFormNoCycle() {
        slices().assignedFrom(new SliceAssignment() {
                    @Override
                    public SliceIdentifier getIdentifierOf(JavaClass type) {
                        String name = type.getName().replaceFirst("\\$.*", "");
                        // RaftServer has a method that returns its builder. Netty's handlers report to their transport.
                        return name.matches(".*\\.(server\\.RaftServerBuilder|transport\\.netty\\.NettyTransport)")
                                ? SliceIdentifier.ignore()
                                : SliceIdentifier.of(name);
                    }

                    @Override
                    public String getDescription() {
                        return "top-level classes";
                    }
                })
                .should()
                .beFreeOfCycles()
                .check(CLASSES);
    }
}
