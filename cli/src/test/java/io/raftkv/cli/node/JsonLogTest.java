package io.raftkv.cli.node;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.LoggingEvent;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import org.junit.jupiter.api.Test;

class JsonLogTest {
    private final Logger logger = new LoggerContext().getLogger("io.raftkv.Any");

    private static JsonNode parse(String line) throws IOException {
        assertThat(line).endsWith("\n").containsOnlyOnce("\n");
        return new ObjectMapper().readTree(line);
    }

    @Test
    void aLogLineIsOneObject() throws IOException {
        LoggingEvent event = new LoggingEvent(
                "", logger, Level.WARN, "shard {} \"failed\"\n\u0001", new IllegalStateException("disk"), new Object[] {
                    3
                });
        event.setInstant(Instant.parse("2026-01-02T03:04:05Z"));
        JsonNode line = parse(new JsonLog().doLayout(event));
        assertThat(line.get("time").asText()).isEqualTo("2026-01-02T03:04:05.000Z");
        assertThat(line.get("level").asText()).isEqualTo("WARN");
        assertThat(line.get("logger").asText()).isEqualTo("io.raftkv.Any");
        assertThat(line.get("message").asText()).isEqualTo("shard 3 \"failed\"\n\u0001");
        assertThat(line.get("exception").asText())
                .startsWith("java.lang.IllegalStateException: disk")
                .contains("JsonLogTest");
    }

    @Test
    void messagesOfTheLauncherAreObjectsToo() throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        JsonLog.messages(new PrintStream(out, true, StandardCharsets.UTF_8)).println("server é listens");
        JsonNode line = parse(out.toString(StandardCharsets.UTF_8));
        assertThat(line.get("message").asText()).isEqualTo("server é listens");
        assertThat(line.get("exception")).isNull();
    }

    @Test
    void theOptionOverridesTheEnvironment() {
        assertThat(Logging.format(new String[] {"server", "--log-format", "json"}, null))
                .isEqualTo(Logging.Format.JSON);
        assertThat(Logging.format(new String[] {"server", "--log-format=text"}, "json"))
                .isEqualTo(Logging.Format.TEXT);
        assertThat(Logging.format(new String[] {"server"}, "json")).isEqualTo(Logging.Format.JSON);
        assertThat(Logging.format(new String[] {"server", "--log-format"}, null))
                .isEqualTo(Logging.Format.TEXT);
    }
}
