package io.raftkv.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftkv.resp.CommandSpec;
import io.raftkv.testkit.GeneratedPage;
import io.raftkv.testkit.Project;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class KvCommandsTest {
    private static byte[][] args(String command) {
        return Arrays.stream(command.split(" "))
                .map(word -> word.getBytes(StandardCharsets.UTF_8))
                .toArray(byte[][]::new);
    }

    private static int[] keys(String command) {
        return KvCommands.get(command.split(" ")[0]).keys(args(command));
    }

    @Test
    void findsTheKeysOfACommand() {
        assertThat(keys("get k")).containsExactly(1);
        assertThat(keys("mset a 1 b 2 c 3")).containsExactly(1, 3, 5);
        assertThat(keys("bitop and a b c")).containsExactly(2, 3, 4);
        assertThat(keys("object encoding k")).containsExactly(2);
        assertThat(keys("object help")).isEmpty();
        assertThat(keys("ping")).isEmpty();
    }

    @Test
    void findsTheDestinationOfSort() {
        assertThat(keys("sort k")).containsExactly(1);
        assertThat(keys("sort k by store limit 0 5 get store store d")).containsExactly(1, 10);
        assertThat(keys("sort k store a store b")).containsExactly(1, 5);
        assertThat(keys("sort k alpha store")).containsExactly(1);
    }

    @Test
    void aWriteMustSayWhatItDoesWithItsKeys() {
        assertThatThrownBy(() ->
                        new CommandRows("string").write("new", 2, "Writes.").all())
                .hasMessageContaining("new");
    }

    @Test
    void aSharedConnectionMaySendAllButTheCommandsThatChangeIt() {
        Stream<String> refused = KvCommands.all().stream()
                .flatMap(row -> Stream.concat(Stream.of(row), row.details().subcommands().stream()))
                .map(CommandSpec::name)
                .filter(name -> KvCommands.whyNotShared(args(name.replace('|', ' ') + " x")) != null);
        assertThat(refused).containsExactlyInAnyOrder("""
                multi exec discard watch unwatch subscribe unsubscribe psubscribe punsubscribe ssubscribe sunsubscribe
                auth hello quit reset monitor readonly client|reply client|tracking client|caching rkv.forward rkv.across
                sync replconf shutdown""".split("\\s"));
        assertThat(KvCommands.whyNotShared(args("HELLO"))).isNull();
        assertThat(KvCommands.whyNotShared(args("CLIENT"))).isNull();
        assertThat(KvCommands.whyNotShared(args("something.new"))).isNull();
    }

    @Test
    void eachCommandOnDataHasARowInTheBenchmark() throws IOException {
        List<String> measured = Files.readAllLines(Project.ROOT.resolve("bench/commands.txt")).stream()
                .map(line -> line.split(" ")[0].toLowerCase(Locale.ROOT))
                .toList();
        List<String> onData = KvCommands.all().stream()
                .filter(row ->
                        row.categories().contains("@read") || row.categories().contains("@write"))
                .map(CommandSpec::name)
                .filter(name -> !name.startsWith("rkv.")) // No other server has them.
                .filter(name -> !name.equals("clusterscan")) // A single Valkey refuses it.
                .filter(name -> !name.equals("lolwut")) // It reads no data.
                .toList();

        assertThat(onData).contains("get", "xadd");
        assertThat(onData)
                .filteredOn(name -> !measured.contains(name))
                .as("commands without a row in bench/commands.txt")
                .isEmpty();
    }

    @Test
    void theListOfCommandsIsCurrent() throws IOException {
        TreeMap<String, TreeMap<String, CommandSpec>> groups = new TreeMap<>();
        for (CommandSpec row : KvCommands.all()) {
            groups.computeIfAbsent(row.group(), group -> new TreeMap<>()).put(row.name(), row);
        }
        String text = groups.entrySet().stream()
                .map(group -> "\n## " + group.getKey() + "\n\n| command | | difference from Redis |\n|---|---|---|\n"
                        + group.getValue().values().stream()
                                .map(row -> "| `" + row.name().toUpperCase(Locale.ROOT) + "` | " + row.summary() + " | "
                                        + KvCommands.differenceOf(row.name()) + " |\n")
                                .collect(Collectors.joining()))
                .collect(Collectors.joining("", """
                        # Commands

                        Arguments, replies and errors are those of Redis 8, with the additions of Valkey 9. [compatibility.md](../use/compatibility.md)
                        explains what is different for all commands, and [coverage.md](coverage.md) lists the absent ones.
                        `KvCommandsTest` generates this page.
                        """, ""));
        GeneratedPage.check("docs/reference/commands.md", text);
    }
}
