package io.raftkv.kvserver;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.library.dependencies.SliceAssignment;
import com.tngtech.archunit.library.dependencies.SliceIdentifier;
import io.raftkv.testkit.ReplayedCode;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("full")
class ArchitectureTest {
    private static JavaClasses classes;

    @BeforeAll
    static void read() {
        classes = new ClassFileImporter()
                .withImportOption(new ImportOption.DoNotIncludeTests())
                .withImportOption(location -> !location.contains("-tests.jar"))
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
    void replayedCodeUsesNoClockChanceOrHashOrder() {
        String roots =
                "kvserver.(apply|command|script|engine).*|kvserver.firstformat.OldWrite|raft.session.SessionMachine";
        String onlyBeforeTheProposal =
                "config.ServerConfig|resp.(RespConnection|ClientCommands)|kvserver.apply.RightsEncoder|ledger.Account";
        assertThat(ReplayedCode.unrepeatableUses(roots, onlyBeforeTheProposal))
                .as("replayed code must give each replica the same result; list a use only if no result depends on it")
                .containsExactlyInAnyOrder(
                        "kvserver.command.Args: ThreadLocalRandom", // For reads outside the log.
                        "lua.LuaString: ThreadLocalRandom", // Seeds hashes. Tables keep the order of insertion.
                        "protocol.FeatureLevel: System.getProperty", // Lets tests stop a replica.
                        // No result depends on the order of these maps.
                        "access.AllowedCommands: hash order",
                        "access.CommandCatalog: hash order",
                        "kvserver.apply.Footprints: hash order",
                        "kvserver.engine.PageWriter: hash order",
                        "kvserver.script.ScriptCompiler: hash order",
                        "lua.Addresses: hash order",
                        "lua.Code: hash order",
                        "lua.JsonDecoder: hash order",
                        "lua.Lexer: hash order",
                        "lua.Operations: hash order",
                        "lua.Syntax: hash order",
                        "protocol.KvCommands: hash order",
                        "raft.session.SessionMachine: hash order",
                        "raft.session.SessionTable: hash order");
    }

    @Test
    void nothingRunsInTheCommonPool() {
        assertThat(classes.stream().flatMap(type -> type.getMethodCallsFromSelf().stream()))
                .filteredOn(call -> call.getTargetOwner().isAssignableTo(CompletableFuture.class)
                        && call.getName().endsWith("Async"))
                .isNotEmpty()
                .allMatch(call -> call.getTarget().getRawParameterTypes().stream()
                        .anyMatch(type -> type.isEquivalentTo(Executor.class)));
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
        List<String> layers = List.of(
                "service",
                "tools",
                "feed",
                "route",
                "across",
                "plain",
                "shard.delivery",
                "shard",
                "shard.request",
                "shard.upkeep",
                "shard.state",
                "shard.loop",
                "resources",
                "apply",
                "command..",
                "script",
                "engine");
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
                        return type.getPackageName()
                                        .matches(
                                                ".*\\.kvserver\\.(service|tools|feed|route|across|plain|shard.*|resources)")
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
