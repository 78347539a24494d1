package io.raftkv.spring;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import io.raftkv.testkit.Project;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("full")
class ArchitectureTest {
    private static final JavaClasses CLASSES = new ClassFileImporter()
            .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
            .importPackages("io.raftkv.spring");

    @Test
    void dependsOnlyOnTheClients() {
        classes()
                .should()
                .onlyDependOnClassesThat()
                .resideInAnyPackage(
                        "java..",
                        "io.raftkv.spring",
                        "io.raftkv.callback",
                        "io.raftkv.kvclient",
                        "io.raftkv.config",
                        "io.raftkv.resp",
                        "org.springframework..",
                        "net.javacrumbs.shedlock..",
                        "org.slf4j",
                        "org.jspecify..")
                .check(CLASSES);
    }

    @Test
    void olderVersionsOfSpringCanParseTheClasses() throws IOException {
        try (InputStream in = RaftKvAutoConfiguration.class.getResourceAsStream("RaftKvAutoConfiguration.class")) {
            assertThat(ByteBuffer.wrap(in.readAllBytes()).getShort(6))
                    .as("the major version of the class file; 61 is that of Java 17")
                    .isEqualTo((short) 61);
        }
    }

    @Test
    void theLockProviderNeedsNoSpring() {
        noClasses()
                .that()
                .belongToAnyOf(RaftKvLockProvider.class, JobLock.class)
                .should()
                .dependOnClassesThat()
                .resideInAPackage("org.springframework..")
                .check(CLASSES);
    }

    @Test
    void noOtherModuleDependsOnSpring() throws IOException {
        assertThat(Project.modules())
                .filteredOn(module -> !module.endsWith("spring-boot") && !module.endsWith("system-tests"))
                .isNotEmpty()
                .allSatisfy(module ->
                        assertThat(module.resolve("pom.xml")).content().doesNotContain("spring"));
    }
}
