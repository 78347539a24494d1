package io.raftkv.cli.backup;

import io.raftkv.cli.console.Console;
import io.raftkv.cli.console.Table;
import io.raftkv.cli.options.FormatOption;
import io.raftkv.overview.Json;
import io.raftkv.transfer.backup.BackupStore;
import io.raftkv.transfer.backup.Moments;
import io.raftkv.transfer.backup.Restorable;
import io.raftkv.transfer.text.Units;
import java.io.IOException;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Prints what a folder can restore. */
final class Listing {
    private Listing() {}

    /** Returns false if the folder can restore nothing. */
    static boolean print(BackupStore named, FormatOption format, Console console) throws IOException {
        List<Restorable> rows = Restorable.in(named, console);
        if (format.json()) {
            console.out().println(Json.of(rows.stream().map(Listing::fields).toList()));
        } else if (!rows.isEmpty()) {
            Moments moments = Moments.now();
            Table table = new Table("KIND", "FROM", "TO", "FOLDER SIZE", "FOLDER");
            for (Restorable row : rows) {
                String to = row.kind().equals("backup") ? "-" : moments.text(row.toMs());
                table.row(row.kind(), moments.text(row.fromMs()), to, Units.bytes(row.bytes()), row.location());
            }
            table.lines(0).forEach(console.out()::println);
        }
        return !rows.isEmpty();
    }

    private static Map<String, Object> fields(Restorable row) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("kind", row.kind());
        fields.put("from", Instant.ofEpochMilli(row.fromMs()));
        fields.put("to", Instant.ofEpochMilli(row.toMs()));
        fields.put("bytes", row.bytes());
        fields.put("folder", row.location());
        return fields;
    }
}
