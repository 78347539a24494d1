package io.raftkv.rdb;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("full")
class ArchitectureTest {
    private final JavaClasses production = new ClassFileImporter()
            .withImportOption(new ImportOption.DoNotIncludeTests())
            .importPackages("io.raftkv.rdb");

    @Test
    void needsNothingButJava() {
        classes()
                .should()
                .onlyDependOnClassesThat()
                .resideInAnyPackage(
                        "io.raftkv.rdb..", "java.io..", "java.lang..", "java.nio..", "java.util..", "org.jspecify..")
                .check(production);
    }

    /** Every replica executes RESTORE, and must store the same. */
    @Test
    void dependsOnNoClockAndNoHashOrder() {
        noClasses()
                .should()
                .dependOnClassesThat()
                .haveNameMatching("java\\.util\\.(Random|HashMap|HashSet|IdentityHashMap)")
                .check(production);
        noClasses().should().callMethod(System.class, "currentTimeMillis").check(production);
        noClasses().should().callMethod(System.class, "nanoTime").check(production);
        noClasses().should().callMethod(Double.class, "toString", double.class).check(production);
    }
}
