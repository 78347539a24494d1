package io.raftkv.cli.backup;

import io.raftkv.cli.Console;
import io.raftkv.cli.Table;
import io.raftkv.cli.Units;
import io.raftkv.cli.ctl.FormatOption;
import io.raftkv.kvserver.archive.Catalog;
import io.raftkv.overview.Json;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Prints what a folder can restore. It reads only names, the lists of snapshots, and the manifests of backups. */
final class Listing {
    private Listing() {}

    /** Times in ms since 1970; both are equal for a backup. */
    private record Row(String kind, long fromMs, long toMs, long bytes, String location) {}

    /** Returns false if the folder can restore nothing. */
    static boolean print(BackupStore named, FormatOption format, Console console) throws IOException {
        List<Row> rows = new ArrayList<>();
        for (ArchiveFolder archive : ArchiveFolder.in(named)) {
            Catalog catalog = archive.catalog();
            catalog.spans()
                    .forEach(span -> rows.add(
                            new Row("archive", span.fromMs(), span.toMs(), catalog.bytes(), archive.location(""))));
            catalog.faultsOfBases(archive).forEach(fault -> console.err().println("WARNING: " + fault));
            catalog.missing()
                    .forEach(name -> console.err().println("WARNING: " + archive.location(name) + "-* is missing"));
        }
        new BackupSeries(named, console).complete().forEach((location, manifest) -> {
            long timeMs = manifest.created().toEpochMilli();
            rows.add(new Row("backup", timeMs, timeMs, manifest.bytes(), location));
        });
        rows.sort(Comparator.comparingLong(Row::fromMs));
        if (format.json()) {
            console.out().println(Json.of(rows.stream().map(Listing::fields).toList()));
        } else if (!rows.isEmpty()) {
            Moments moments = Moments.now();
            Table table = new Table("KIND", "FROM", "TO", "FOLDER SIZE", "FOLDER");
            for (Row row : rows) {
                String to = row.kind.equals("backup") ? "-" : moments.text(row.toMs);
                table.row(row.kind, moments.text(row.fromMs), to, Units.bytes(row.bytes), row.location);
            }
            table.lines(0).forEach(console.out()::println);
        }
        return !rows.isEmpty();
    }

    private static Map<String, Object> fields(Row row) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("kind", row.kind);
        fields.put("from", Instant.ofEpochMilli(row.fromMs));
        fields.put("to", Instant.ofEpochMilli(row.toMs));
        fields.put("bytes", row.bytes);
        fields.put("folder", row.location);
        return fields;
    }
}
