package io.raftkv.system.procedures;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.testkit.Project;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.regex.Pattern;

/** Reads the commands of the manual. */
public final class Manual {
    /** Indented lines, with the empty lines between them. */
    private static final Pattern BLOCK = Pattern.compile("(?m)^    .*\n(?:\n*    .*\n)*");

    private Manual() {}

    /** Returns the blocks of commands under a heading. */
    public static List<String> blocks(String page, String heading) throws IOException {
        String text = Files.readString(Project.ROOT.resolve("docs").resolve(page));
        assertThat(text).contains("# " + heading + "\n");
        String section = text.substring(text.indexOf("# " + heading + "\n")).split("\n#", -1)[0];
        return BLOCK.matcher(section)
                .results()
                .map(block -> block.group().replaceAll("(?m)^    ", ""))
                .toList();
    }

    /** Returns the commands in a row of a table. */
    static List<String> row(String page, String firstCell) throws IOException {
        String row = Files.readAllLines(Project.ROOT.resolve("docs").resolve(page)).stream()
                .filter(line -> line.startsWith("| " + firstCell + " |"))
                .findFirst()
                .orElseThrow();
        return Pattern.compile("`(.*?)`")
                .matcher(row)
                .results()
                .map(code -> code.group(1))
                .toList();
    }
}
