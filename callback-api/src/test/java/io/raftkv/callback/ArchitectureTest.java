package io.raftkv.callback;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;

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
            .importPackages("io.raftkv.callback");

    @Test
    void dependsOnFewLibraries() {
        classes()
                .should()
                .onlyDependOnClassesThat()
                .resideInAnyPackage(
                        "java..",
                        "io.raftkv.config..",
                        "io.raftkv.protocol..",
                        "io.raftkv.client..",
                        "io.raftkv.callback..",
                        "io.raftkv.resp..",
                        "io.raftkv.net..",
                        "io.netty..",
                        "org.slf4j..",
                        "org.jspecify..")
                .check(CLASSES);
    }
}
