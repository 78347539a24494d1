package io.raftkv.cli.console;

import io.raftkv.overview.Severity;
import java.util.ArrayList;
import java.util.List;

/**
 * Formats a table with aligned columns, separated by two blanks. The last column is wrapped at the width of the terminal.
 *
 * <p>Threads: one.
 */
public final class Table {
    /** The last column is wrapped only if it is at least this wide. */
    private static final int MIN_WRAPPED_WIDTH = 16;

    private record Row(Severity severity, List<String> cells) {}

    private final List<Row> rows = new ArrayList<>();
    private final List<Integer> dispensable = new ArrayList<>();

    public Table(String... header) {
        if (header.length > 0) {
            rows.add(new Row(Severity.OK, List.of(header)));
        }
    }

    /** Names columns that are omitted where the terminal is too narrow, the least important first. */
    public Table dispensable(Integer... columns) {
        dispensable.addAll(List.of(columns));
        return this;
    }

    /** Adds a row. All rows need the same number of cells. */
    public Table row(Object... cells) {
        return row(Severity.OK, cells);
    }

    /** Adds a row in the colour of its severity. */
    public Table row(Severity severity, Object... cells) {
        List<String> row = new ArrayList<>();
        for (Object cell : cells) {
            row.add(String.valueOf(cell));
        }
        rows.add(new Row(severity, row));
        return this;
    }

    /** Returns all lines, without a line end after the last line. */
    @Override
    public String toString() {
        return String.join("\n", lines(0));
    }

    /** Returns each row as one text, as {@link #lines(int)} does, with colours if the terminal supports them. */
    public List<String> lines(Console console) {
        List<String> lines = lines(console.columns());
        for (int i = 0; i < lines.size(); i++) {
            lines.set(i, console.paint(lines.get(i), rows.get(i).severity()));
        }
        return lines;
    }

    /**
     * Returns each row as one text. A row with a wrapped last cell has several lines.
     *
     * @param columns the width of the terminal; 0: no limit
     */
    public List<String> lines(int columns) {
        List<Integer> shown = new ArrayList<>();
        for (int i = 0; i < rows.get(0).cells().size(); i++) {
            shown.add(i);
        }
        int last = shown.get(shown.size() - 1);
        for (int i = 0;
                columns > 0 && i < dispensable.size() && indent(shown, last) > columns - MIN_WRAPPED_WIDTH;
                i++) {
            shown.remove(dispensable.get(i));
        }
        int indent = indent(shown, last);
        List<String> lines = new ArrayList<>();
        for (Row row : rows) {
            StringBuilder line = new StringBuilder();
            for (int column : shown) {
                String cell = row.cells().get(column);
                line.append(
                        column == last
                                ? wrapped(cell, columns - indent, "\n" + " ".repeat(indent))
                                : cell + " ".repeat(width(column) - cell.length() + 2));
            }
            lines.add(line.toString().stripTrailing());
        }
        return lines;
    }

    private int width(int column) {
        return rows.stream()
                .mapToInt(row -> row.cells().get(column).length())
                .max()
                .orElse(0);
    }

    /** Returns where the last column begins. */
    private int indent(List<Integer> shown, int last) {
        return shown.stream()
                .filter(column -> column != last)
                .mapToInt(column -> width(column) + 2)
                .sum();
    }

    /** Returns a line of text in the colour of its severity. It has several lines where the terminal is too narrow. */
    public static String text(Console console, Severity severity, String text) {
        String indent = " ".repeat(text.length() - text.stripLeading().length());
        String lines = wrapped(text.strip(), console.columns() - indent.length(), "\n" + indent);
        return console.paint(indent + lines, severity);
    }

    private static String wrapped(String text, int width, String lineEnd) {
        if (width < MIN_WRAPPED_WIDTH || text.length() <= width) {
            return text;
        }
        StringBuilder wrapped = new StringBuilder();
        int used = 0;
        for (String word : text.split(" ", -1)) {
            if (used > 0 && used + 1 + word.length() > width) {
                wrapped.append(lineEnd);
                used = 0;
            } else if (used > 0) {
                wrapped.append(' ');
                used++;
            }
            wrapped.append(word);
            used += word.length();
        }
        return wrapped.toString();
    }
}
