package io.raftkv.access;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;

import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("full")
class ArchitectureTest {
    @Test
    void needsOnlySettingsTheProtocolAndEventLoops() {
        classes()
                .should()
                .onlyDependOnClassesThat()
                .resideInAnyPackage(
                        "io.raftkv.access..",
                        "io.raftkv.config..",
                        "io.raftkv.net.tls..",
                        "io.raftkv.protocol..",
                        "io.raftkv.resp..",
                        "io.netty.channel..",
                        "io.netty.util.concurrent..",
                        "java..",
                        "org.jspecify..")
                .check(new ClassFileImporter()
                        .withImportOption(new ImportOption.DoNotIncludeTests())
                        .importPackages("io.raftkv.access"));
    }
}
