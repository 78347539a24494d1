package io.raftkv.cli;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import org.junit.jupiter.api.Test;

/** Checks rules about all modules, because this module depends on all others. */
class ArchitectureTest {
    private static final JavaClasses ALL = new ClassFileImporter()
            .withImportOption(new ImportOption.DoNotIncludeTests())
            .importPackages("io.raftkv");

    @Test
    void keepsShellLibrariesInHere() {
        noClasses()
                .that()
                .resideOutsideOfPackage("io.raftkv.cli..")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("picocli..", "org.jline..", "org.HdrHistogram..")
                .check(ALL);
    }

    @Test
    void isUsedByNobody() {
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
    void reachesTheInsidesOfNoOtherModule() {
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
    void endsTheProcessInMainOnly() {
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
