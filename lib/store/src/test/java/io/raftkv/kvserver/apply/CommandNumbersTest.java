package io.raftkv.kvserver.apply;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.kvserver.command.Command;
import io.raftkv.testkit.Releases;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Logs name commands by number. With another number, a restart would execute old entries as another command. */
class CommandNumbersTest {
    private static final String FILE = "command-numbers.txt";

    @ParameterizedTest
    @MethodSource(Releases.EACH)
    void releasedCommandsKeepTheirNumbersAndLevels(String commit) throws IOException {
        List<String> released = Files.readAllLines(Releases.file(commit, FILE));
        assertThat(released).isNotEmpty();
        assertThat(released.stream().filter(line -> !lines().contains(line)))
                .as("commands of %s with another number or level", commit)
                .isEmpty();
    }

    @Test
    @EnabledIfSystemProperty(named = "record", matches = ".+")
    void record() throws IOException {
        Files.write(Releases.file(System.getProperty("record"), FILE), lines(), StandardOpenOption.CREATE_NEW);
    }

    private static List<String> lines() {
        SortedMap<Integer, String> names = new TreeMap<>(Map.of(
                LoggedCommand.TIME,
                "internal time",
                LoggedCommand.NO_MEMORY,
                "internal no-memory",
                LoggedCommand.EXPIRE,
                "internal expire",
                LoggedCommand.FLUSH,
                "internal flush",
                LoggedCommand.TRANSACTION,
                "internal transaction",
                LoggedCommand.SCRIPTS,
                "internal scripts",
                LoggedCommand.MARK,
                "internal mark",
                LoggedCommand.PIPELINE,
                "internal pipeline",
                LoggedCommand.PARTS,
                "internal parts"));
        names.put(LoggedCommand.ALLOWANCE, "internal allowance");
        names.put(LoggedCommand.EVICT, "internal evict");
        names.put(LoggedCommand.SLOTS, "internal slots");
        names.put(LoggedCommand.ACROSS, "internal across");
        names.put(LoggedCommand.SHARING, "internal sharing");
        names.put(LoggedCommand.READERS, "internal readers");
        for (int number = 0; number < CommandEncoder.KINDS; number++) {
            Command command = DataCommands.find(number);
            if (command != null) {
                names.merge(number, command.spec().name() + " level " + command.level(), String::concat);
            }
        }
        return names.entrySet().stream()
                .map(name -> name.getKey() + " " + name.getValue())
                .toList();
    }
}
