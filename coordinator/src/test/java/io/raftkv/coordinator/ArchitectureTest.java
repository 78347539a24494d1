package io.raftkv.coordinator;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import io.raftkv.testkit.ReplayedCode;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks the dependencies between packages. */
@Tag("full")
class ArchitectureTest {
    private static final JavaClasses CLASSES = new ClassFileImporter()
            .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
            .importPackages("io.raftkv.coordinator");

    @Test
    void onlyOnePackageUsesJGroups() {
        noClasses()
                .that()
                .resideOutsideOfPackage("io.raftkv.coordinator.jgroups")
                .should()
                .dependOnClassesThat()
                .resideInAPackage("org.jgroups..")
                .check(CLASSES);
    }

    @Test
    void theCoordinatorUsesNoHigherModule() {
        noClasses()
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("io.raftkv.kvserver..", "io.raftkv.kvclient..", "io.raftkv.cli..")
                .check(CLASSES);
    }

    @Test
    void theReplicatedStateIsDeterministic() {
        noClasses()
                .that()
                .resideInAPackage("io.raftkv.coordinator.state")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(
                        "io.raftkv.coordinator.service..",
                        "io.raftkv.coordinator.bootstrap..",
                        "io.raftkv.coordinator.jgroups..",
                        "io.raftkv.raft.driver..",
                        "io.netty..",
                        "org.slf4j..")
                .check(CLASSES);
        assertThat(ReplayedCode.unrepeatableUses("coordinator.state.*", ""))
                .as("replayed code must give each replica the same result; list a use only if no result depends on it")
                .containsExactlyInAnyOrder(
                        "protocol.FeatureLevel: System.getProperty", // Lets tests stop a replica.
                        // No result depends on the order of these maps and sets.
                        "coordinator.state.CommandApplier: hash order",
                        "coordinator.state.Inventory: hash order",
                        "coordinator.state.Names: hash order",
                        "coordinator.state.RoleQueues: hash order",
                        "coordinator.state.ServiceLists: hash order",
                        "coordinator.state.ShardRegistry: hash order",
                        "coordinator.state.SlotArray: hash order",
                        "coordinator.state.StateData: hash order");
    }
}
