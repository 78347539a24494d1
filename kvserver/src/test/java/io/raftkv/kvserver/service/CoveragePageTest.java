package io.raftkv.kvserver.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.protocol.KvCommands;
import io.raftkv.testkit.GeneratedPage;
import io.raftkv.testkit.Peer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Generates docs/reference/coverage.md from the lists of commands of Redis, Valkey and RaftKV. */
@Tag("full")
class CoveragePageTest {

    private static final String HEAD = """
            # The commands of Redis 8.8 and Valkey 9.1

            Of these %d commands, RaftKV supports %d without a difference. %d are different, and %d are absent.
            [commands.md](commands.md) has the difference of each command, and [compatibility.md](../use/compatibility.md) those of all commands. The
            modules for JSON, search, filters and time series are absent too. `CoveragePageTest` generates this page from the lists of the three servers.
            """;

    private final SortedSet<String> all = new TreeSet<>();
    private Set<String> ofRedis = Set.of();
    private Set<String> ofValkey = Set.of();
    private Set<String> own = Set.of();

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
                            .contains("docs/use/compatibility.md");
                }
            }
        }
        GeneratedPage.check("docs/reference/coverage.md", page());
    }

    private static Set<String> commandsAt(int port) throws IOException {
        try (RawClient client = new RawClient("server", port, 2)) {
            return client.call("COMMAND", "LIST").items().stream()
                    .map(name -> name.text().toLowerCase(Locale.ROOT))
                    .collect(Collectors.toSet());
        }
    }

    private String page() {
        Map<String, List<String>> byState =
                all.stream().filter(name -> !name.contains("|")).collect(Collectors.groupingBy(this::stateOf));
        List<String> supported = byState.getOrDefault("supported", List.of());
        List<String> different = byState.getOrDefault("different", List.of());
        List<String> absent = byState.getOrDefault("absent", List.of());
        return HEAD.formatted(
                        supported.size() + different.size() + absent.size(),
                        supported.size(),
                        different.size(),
                        absent.size())
                + section("Absent", absent)
                + section("Different", different)
                + different.stream()
                        .filter(name -> !absentSubcommands(name).isEmpty())
                        .map(name -> "| " + shown(name) + " | " + absentSubcommands(name) + " |\n")
                        .collect(Collectors.joining("", "\n| command | absent subcommands |\n|---|---|\n", ""))
                + section("Supported", supported);
    }

    private String section(String heading, List<String> commands) {
        Map<String, String> byOrigin = commands.stream()
                .collect(Collectors.groupingBy(
                        this::originOf,
                        TreeMap::new,
                        Collectors.mapping(CoveragePageTest::shown, Collectors.joining(", "))));
        return byOrigin.entrySet().stream()
                .map(origin -> "- **" + origin.getKey() + ":** " + origin.getValue() + "\n")
                .collect(Collectors.joining("", "\n## " + heading + "\n\n", ""));
    }

    private String originOf(String name) {
        return !ofValkey.contains(name)
                ? "Only in Redis"
                : ofRedis.contains(name) ? "In Redis and Valkey" : "Only in Valkey";
    }

    private String stateOf(String name) {
        if (!own.contains(name)) {
            return "absent";
        }
        return KvCommands.differenceOf(name).isEmpty()
                        && absentSubcommands(name).isEmpty()
                ? "supported"
                : "different";
    }

    private String absentSubcommands(String name) {
        return all.stream()
                .filter(subcommand -> subcommand.startsWith(name + "|") && !own.contains(subcommand))
                .map(subcommand -> shown(subcommand.substring(name.length() + 1)))
                .collect(Collectors.joining(", "));
    }

    private static String shown(String name) {
        return "`" + name.toUpperCase(Locale.ROOT) + "`";
    }
}
