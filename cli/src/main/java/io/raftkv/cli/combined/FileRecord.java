package io.raftkv.cli.combined;

import io.raftkv.transfer.file.WholeFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * What a data folder remembers about the files of Redis.
 *
 * <p>Threads: immutable.
 *
 * @param names of the files in the configuration; empty before the first start
 * @param aof the fingerprint of the append-only file that the data of the node replace, or empty
 * @param imported the stamp of the RDB file at the import; empty after the first save
 * @param written the stamp of the last saved file. While that is replaced, also that of the next one
 */
record FileRecord(String names, String aof, String imported, List<String> written) {
    private static final String NAME = "redis-files";
    private static final Pattern FORM =
            Pattern.compile(NAME + " 1\naof (\\S*)\nimported (\\S*)\nwritten (\\S*)\nnames (.*)\n", Pattern.DOTALL);

    static FileRecord read(Path data) throws IOException {
        Path file = data.resolve(NAME);
        if (!Files.exists(file)) {
            return new FileRecord("", "", "", List.of());
        }
        Matcher fields = FORM.matcher(new String(Files.readAllBytes(file), StandardCharsets.UTF_8));
        if (!fields.matches()) {
            throw new IOException(file + " is damaged, or of a newer release; delete it, which loses no data");
        }
        return new FileRecord(
                fields.group(4),
                fields.group(1),
                fields.group(2),
                List.of(fields.group(3).split(",")));
    }

    void store(Path data) throws IOException {
        WholeFile.write(
                data.resolve(NAME),
                NAME + " 1\naof " + aof + "\nimported " + imported + "\nwritten " + String.join(",", written)
                        + "\nnames " + names + "\n");
    }

    FileRecord withNames(String next) {
        return new FileRecord(next, aof, imported, written);
    }

    FileRecord whileReplacing(String present, String next) {
        return new FileRecord(names, aof, imported, hasWritten(present) ? List.of(present, next) : List.of(next));
    }

    FileRecord afterSave(String stamp) {
        return new FileRecord(names, aof, "", List.of(stamp));
    }

    /** Returns the fingerprint with the time of the last change. An operator who copies the last save back expects its data. */
    static String stamp(String fingerprint, FileTime changed) {
        return fingerprint + "@" + changed.toMillis();
    }

    boolean hasWritten(String stamp) {
        return !stamp.isEmpty() && written.contains(stamp);
    }

    boolean has(String stamp) {
        return hasWritten(stamp) || !stamp.isEmpty() && (stamp.equals(imported) || stamp.startsWith(aof + "@"));
    }

    /** Returns whether the RDB file had this content, at whatever time. */
    boolean hasContent(String fingerprint) {
        return Stream.concat(Stream.of(imported), written.stream())
                .anyMatch(stamp -> stamp.startsWith(fingerprint + "@"));
    }
}
