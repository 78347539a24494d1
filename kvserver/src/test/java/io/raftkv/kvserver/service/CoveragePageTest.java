package io.raftkv.kvserver.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.protocol.KvCommands;
import io.raftkv.testkit.Peer;
import io.raftkv.testkit.Project;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Generates docs/coverage.md from the lists of commands of Redis, Valkey and RaftKV. */
@Tag("full")
class CoveragePageTest {

    private static final String HEAD = """
            # The commands of Redis 8.8 and Valkey 9.1

            Of these %d commands, RaftKV supports %d without a difference. %d are different, and %d are absent.
            [compatibility.md](compatibility.md) has the differences that concern all commands. The modules for JSON, search, filters and
            time series are absent too. `CoveragePageTest` generates this page from the lists of the three servers.

            | command | Redis | Valkey | RaftKV | |
            |---|---|---|---|---|
            """;

    private final SortedSet<String> all = new TreeSet<>();
    private Set<String> ofRedis = Set.of();
    private Set<String> ofValkey = Set.of();
    private Set<String> own = Set.of();

    /** With {@code -Draftkv.rewrite=true} this test writes the page. Review the difference like code. */
    @Test
    void thePageIsCurrentAndEachAbsentCommandNamesTheDifferences(@TempDir Path folder) throws Exception {
        try (RedisProcess redis = new RedisProcess(Peer.REDIS_8, folder, false);
                RedisProcess valkey = new RedisProcess(Peer.VALKEY_9, folder, false);
                FakeServer server = new FakeServer(1);
                RawClient client = new RawClient("raftkv", server.port(), 2)) {
            ofRedis = commandsAt(redis.port);
            ofValkey = commandsAt(valkey.port);
            own = commandsAt(server.port());
            all.addAll(ofRedis);
            all.addAll(ofValkey);
            for (String name : all) {
                if (!own.contains(name)) {
                    assertThat(client.call(name.split("\\|")).text())
                            .startsWith("ERR unknown ")
                            .contains("docs/compatibility.md");
                }
            }
        }
        Path file = Project.ROOT.resolve("docs/coverage.md");
        if (Boolean.getBoolean("raftkv.rewrite")) {
            Files.writeString(file, page());
        }
        assertThat(file).hasContent(page());
    }

    private static Set<String> commandsAt(int port) throws IOException {
        try (RawClient client = new RawClient("server", port, 2)) {
            return client.call("COMMAND", "LIST").items().stream()
                    .map(name -> name.text().toLowerCase(Locale.ROOT))
                    .collect(Collectors.toSet());
        }
    }

    private String page() {
        List<String> commands = all.stream().filter(name -> !name.contains("|")).toList();
        Map<String, Long> counts =
                commands.stream().collect(Collectors.groupingBy(this::stateOf, Collectors.counting()));
        return commands.stream()
                .map(name -> "| " + shown(name) + " | " + (ofRedis.contains(name) ? "yes" : "") + " | "
                        + (ofValkey.contains(name) ? "yes" : "") + " | " + stateOf(name) + " | " + differenceOf(name)
                        + " |\n")
                .collect(Collectors.joining(
                        "",
                        HEAD.formatted(
                                commands.size(),
                                counts.get("supported"),
                                counts.get("different"),
                                counts.get("absent")),
                        ""));
    }

    private String stateOf(String name) {
        return !own.contains(name) ? "absent" : differenceOf(name).isEmpty() ? "supported" : "different";
    }

    private String differenceOf(String name) {
        if (!own.contains(name)) {
            return "";
        }
        String absent = all.stream()
                .filter(subcommand -> subcommand.startsWith(name + "|") && !own.contains(subcommand))
                .map(subcommand -> shown(subcommand.substring(name.length() + 1)))
                .collect(Collectors.joining(", "));
        return (KvCommands.differenceOf(name) + (absent.isEmpty() ? "" : " Absent: " + absent + ".")).strip();
    }

    private static String shown(String name) {
        return "`" + name.toUpperCase(Locale.ROOT) + "`";
    }
}
