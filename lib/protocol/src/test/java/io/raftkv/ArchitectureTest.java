package io.raftkv;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Keeps the class path of users small: this module does not depend on the modules above it. */
@Tag("full")
class ArchitectureTest {
    private static final JavaClasses CLASSES = new ClassFileImporter()
            .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
            .importPackages("io.raftkv.config", "io.raftkv.protocol", "io.raftkv.client");

    @Test
    void dependsOnFewLibraries() {
        classes()
                .should()
                .onlyDependOnClassesThat()
                .resideInAnyPackage(
                        "java..",
                        "javax.xml.stream..",
                        "io.raftkv.config..",
                        "io.raftkv.protocol..",
                        "io.raftkv.client..",
                        "io.raftkv.resp..",
                        "io.raftkv.net..",
                        "io.netty..",
                        "com.fasterxml.jackson..",
                        "org.slf4j..",
                        "org.jspecify..")
                .check(CLASSES);
    }

    @Test
    void configurationAndProtocolDependOnNoClient() {
        noClasses()
                .that()
                .resideInAPackage("io.raftkv.config")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("io.raftkv.protocol..", "io.raftkv.client..", "io.raftkv.resp..", "io.netty..")
                .check(CLASSES);
        noClasses()
                .that()
                .resideInAPackage("io.raftkv.protocol")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("io.raftkv.client..", "io.netty..")
                .check(CLASSES);
    }
}
