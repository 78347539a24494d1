package io.raftkv.cli.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.overview.Severity;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.junit.jupiter.api.Test;

class TableTest {
    private static Console terminal(int columns, Map<String, String> environment) {
        PrintStream nowhere = new PrintStream(OutputStream.nullOutputStream(), false, StandardCharsets.UTF_8);
        return new Console(InputStream.nullInputStream(), nowhere, nowhere, true, true, columns, environment::get);
    }

    @Test
    void alignsColumns() {
        assertThat(new Table("A", "LONGER").row("wide cell", 1).row(2, "x").toString())
                .isEqualTo("A          LONGER\nwide cell  1\n2          x");
    }

    @Test
    void omitsTheLeastImportantColumnsWhereTheTerminalIsNarrow() {
        Table table = new Table("NAME", "SIZE", "AGE", "STATE")
                .dispensable(2, 1)
                .row("a", "12345678", "1234", "a state of two lines");
        assertThat(table.lines(80))
                .containsExactly("NAME  SIZE      AGE   STATE", "a     12345678  1234  a state of two lines");
        assertThat(table.lines(34))
                .containsExactly("NAME  SIZE      STATE", "a     12345678  a state of two\n                lines");
        assertThat(table.lines(30)).containsExactly("NAME  STATE", "a     a state of two lines");
    }

    @Test
    void breaksATextBetweenWordsAndKeepsItsIndent() {
        assertThat(Table.text(terminal(20, Map.of()), Severity.WARNING, "  one server has no reply"))
                .isEqualTo("\033[33m  one server has no\n  reply\033[0m");
    }

    @Test
    void paintsRowsOnlyOnTerminalsWithColours() {
        Table table = new Table("A")
                .row(Severity.TROUBLE, "bad")
                .row(Severity.WARNING, "odd")
                .row("good");
        assertThat(table.lines(terminal(80, Map.of())))
                .containsExactly("A", "\033[1;31mbad\033[0m", "\033[33modd\033[0m", "good");
        assertThat(table.lines(terminal(80, Map.of("NO_COLOR", "1")))).containsExactly("A", "bad", "odd", "good");
    }
}
