package io.raftkv.lua;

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
            .importPackages("io.raftkv.lua");

    @Test
    void needsNothingButJava() {
        classes()
                .should()
                .onlyDependOnClassesThat()
                .resideInAnyPackage(
                        "io.raftkv.lua..", "java.lang..", "java.math..", "java.nio..", "java.util..", "org.jspecify..")
                .check(production);
    }

    /** All replicas must compute the same. The libraries of the platform may differ between processors and versions. */
    @Test
    void dependsOnNoClockAndNoFastMath() {
        noClasses().should().callMethod(System.class, "currentTimeMillis").check(production);
        noClasses().should().callMethod(System.class, "nanoTime").check(production);
        noClasses()
                .should()
                .callMethod(System.class, "identityHashCode", Object.class)
                .check(production);
        noClasses().should().callMethod(Double.class, "toString").check(production);
        noClasses().should().callMethod(Double.class, "toString", double.class).check(production);
        for (String function :
                new String[] {"sin", "cos", "tan", "exp", "log", "log10", "asin", "acos", "atan", "sinh"}) {
            noClasses().should().callMethod(Math.class, function, double.class).check(production);
        }
        noClasses()
                .should()
                .callMethod(Math.class, "pow", double.class, double.class)
                .check(production);
    }
}
