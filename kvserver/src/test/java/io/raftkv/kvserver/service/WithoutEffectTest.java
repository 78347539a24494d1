package io.raftkv.kvserver.service;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.raftkv.config.ServerConfig;
import io.raftkv.config.WithoutEffect;
import io.raftkv.resp.RespValue;
import io.raftkv.testkit.Project;
import java.nio.file.Files;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Checks that without-effect.txt has a verdict on all that a server accepts and does not do. */
class WithoutEffectTest {
    private static final Pattern IDLE_SUMMARY = Pattern.compile("no effect|Does nothing");
    private static final Pattern CONSTANT_FIELD =
            Pattern.compile("(?<=\\.line\\(\")\\w+(?=\", (\\d+|\"[^\"]*\")\\))|(?<=,)\\w+(?==\\w+[,\"])");

    private static FakeServer server;

    @BeforeAll
    static void start() throws Exception {
        server = new FakeServer(1);
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    private static List<String> listed() {
        return WithoutEffect.ALL.stream().map(WithoutEffect::name).toList();
    }

    @Test
    void eachNameHasOneVerdict() {
        assertThat(WithoutEffect.ALL)
                .allSatisfy(row -> assertThat(WithoutEffect.find(row.name())).containsSame(row));
    }

    @Test
    void eachCommandThatDoesNothingIsListed() throws Exception {
        assertThat(idleCommands(server.call("COMMAND", "DOCS")))
                .contains("ASKING", "CLIENT NO-TOUCH")
                .isSubsetOf(listed());
    }

    private static Stream<String> idleCommands(RespValue docs) {
        return docs.asMap().entrySet().stream().flatMap(command -> {
            Map<String, RespValue> fields = command.getValue().asMap();
            return IDLE_SUMMARY.matcher(fields.get("summary").asText()).find()
                    ? Stream.of(command.getKey().replace('|', ' ').toUpperCase(Locale.ROOT))
                    : Stream.ofNullable(fields.get("subcommands")).flatMap(WithoutEffectTest::idleCommands);
        });
    }

    @Test
    void eachParameterThatConfigSetAcceptsIsASettingOrListed() throws Exception {
        Map<String, RespValue> others =
                new TreeMap<>(server.call("CONFIG", "GET", "*").asMap());
        ServerConfig.SETTINGS.rows().forEach(row -> others.keySet().removeAll(List.of(row.name(), row.redisName())));
        others.remove("acl-pubsub-default"); // Only the value in force is accepted.
        assertThat(others).isNotEmpty();
        for (Map.Entry<String, RespValue> other : others.entrySet()) {
            if (WithoutEffect.find(other.getKey()).isEmpty()) {
                assertThat(server.call(
                                        "CONFIG",
                                        "SET",
                                        other.getKey(),
                                        other.getValue().asText())
                                .isError())
                        .as(other.getKey())
                        .isTrue();
            }
        }
    }

    @Test
    void eachConstantOfInfoIsListed() throws Exception {
        String source = Files.readString(
                Project.ROOT.resolve("kvserver/src/main/java/io/raftkv/kvserver/tools/InfoCommand.java"));
        assertThat(CONSTANT_FIELD.matcher(source).results().map(field -> "INFO " + field.group()))
                .contains("INFO arch_bits", "INFO state")
                .isSubsetOf(listed());
    }

    @Test
    void aRequestThatMisleadsGetsOneWarning() throws Exception {
        Logger logger = (Logger) LoggerFactory.getLogger("io.raftkv.kvserver.tools.MissedEffects");
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        logger.addAppender(log);
        try {
            for (int i = 0; i < 2; i++) {
                assertThat(server.call("CONFIG", "SET", "hz", "50", "lfu-log-factor", "10", "LUA-time-limit", "1"))
                        .isEqualTo(RespValue.ok());
                assertThat(server.call("CLIENT", "NO-TOUCH", "ON")).isEqualTo(RespValue.ok());
            }
        } finally {
            logger.detachAppender(log);
        }
        assertThat(log.list)
                .map(ILoggingEvent::getFormattedMessage)
                .satisfiesExactly(
                        line -> assertThat(line).contains("lua-time-limit", "maxWriteSteps"),
                        line -> assertThat(line).contains("CLIENT NO-TOUCH"));
    }

    @Test
    void resetstatResetsTheTotalsOfConnections() throws Exception {
        server.call("ECHO", "x".repeat(1_000));
        server.call("CONFIG", "RESETSTAT");
        assertThat(server.call("INFO", "stats").asText())
                .contains("total_connections_received:0\r")
                .containsPattern("total_net_input_bytes:\\d{1,2}\r");
    }
}
