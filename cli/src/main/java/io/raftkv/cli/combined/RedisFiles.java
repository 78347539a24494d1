package io.raftkv.cli.combined;

import io.raftkv.cli.conf.Directive;
import io.raftkv.cli.options.LocalNode;
import io.raftkv.config.ConfigException;
import io.raftkv.node.SavePoints;
import io.raftkv.transfer.redis.SavedFiles;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The files of Redis in {@code dir}: which one a new node imports, and which ones its data lack (docs/adr/0046).
 *
 * <p>Threads: one at a time. All state is in the {@link FileRecord}.
 */
record RedisFiles(NodeSettings settings) {
    private static final Logger LOG = LoggerFactory.getLogger(RedisFiles.class);
    /** The field of a node's RDB file with {@link FileRecord#aof}. */
    static final String REPLACES = "raftkv-replaces-aof";

    private static final int SHOWN_FILES = 5;

    private Path dir() {
        return settings.dir().toAbsolutePath().normalize();
    }

    private String rdbName() {
        return settings.text(NodeOption.DBFILENAME, "dump.rdb");
    }

    private String aofName() {
        return settings.text(NodeOption.APPENDFILENAME, "appendonly.aof");
    }

    private Path manifestName() {
        return Path.of(settings.text(NodeOption.APPENDDIRNAME, "appendonlydir"), aofName() + ".manifest");
    }

    Path file() {
        return dir().resolve(rdbName());
    }

    /** Returns the append-only file or its manifest, unless {@code appendonly} is off; or null. */
    private @Nullable Path aof() throws IOException {
        if (!settings.isYes(NodeOption.APPENDONLY, true)) {
            return null;
        }
        Path manifest = existing(dir().resolve(manifestName()));
        return manifest != null ? manifest : existing(dir().resolve(aofName()));
    }

    /** Returns the points of the {@code save} lines, or null without such a line. The lines add up, and an empty one removes those before it. */
    @Nullable
    SavePoints savePoints() {
        SavePoints all = null;
        for (Directive line : settings.saves()) {
            try {
                SavePoints more = line.check(() -> SavePoints.parse(String.join(" ", line.values())));
                all = all == null || more.isEmpty() ? more : SavePoints.parse(all + " " + more);
            } catch (ConfigException e) { // Release 0.4 starts with any such line.
                LOG.warn("{}, so the line has no effect; use pairs of seconds and changes, or \"\"", e.getMessage());
            }
        }
        return all;
    }

    /** Returns whether a first start has something to import. */
    boolean hasSource() throws IOException {
        return settings.isYes(NodeOption.IMPORT, true) && (existing(file()) != null || aof() != null);
    }

    /** Returns the file to import. Needs {@link #hasSource}. */
    Path source() throws IOException {
        Path rdb = file();
        Path aof = aof();
        if (aof == null || existing(rdb) == null) {
            return aof == null ? rdb : aof;
        }
        String replaced = SavedFiles.of(rdb).fact(REPLACES);
        if (replaced == null) {
            Path parts = aof.equals(dir().resolve(aofName())) ? aof : aof.resolveSibling(".");
            boolean isNewer = lastWrite(parts).compareTo(lastWrite(rdb)) >= 0;
            return settings.isYes(NodeOption.APPENDONLY, isNewer) ? aof : rdb;
        } else if (replaced.isEmpty() || !replaced.equals(fingerprint(aof))) {
            throw new IllegalStateException("a node has saved " + rdb + ", and " + aof
                    + " may have writes that this node never had. Move the file that you do not want out of " + dir()
                    + ", and start again");
        }
        return rdb;
    }

    /** Returns the record for a node that has imported the present files. */
    FileRecord afterImport() throws IOException {
        Path aof = aof();
        return new FileRecord(names(), aof == null ? "" : fingerprint(aof), stamp(file()), List.of());
    }

    private String names() {
        return rdbName() + " and " + manifestName();
    }

    /**
     * Binds the data folder to the names of the files. Redis keeps two configurations with one {@code dir} apart by these names, so they must
     * not share the default folder.
     */
    void claimFolder(boolean hasData) throws IOException {
        FileRecord known = FileRecord.read(settings.data());
        if (known.names().equals(names())) {
            return;
        } else if (hasData && !known.names().isEmpty() && settings.path(NodeOption.DATA) == null) {
            throw new IllegalArgumentException(settings.data() + " belongs to a configuration with the files "
                    + known.names() + ", and this one has " + names()
                    + ". Name another folder by --data. To keep these data under the new names, start once with: --data "
                    + settings.data());
        }
        known.withNames(names()).store(settings.data());
    }

    /** Returns a warning about the files of Redis that the node has neither imported nor written. */
    Optional<String> describeOthers() throws IOException {
        FileRecord known = FileRecord.read(settings.data());
        Set<Path> files = new LinkedHashSet<>(List.of(file(), dir().resolve(manifestName()), dir().resolve(aofName())));
        if (Files.isReadable(dir())) {
            try (DirectoryStream<Path> named = Files.newDirectoryStream(dir(), "*.{rdb,aof}")) {
                named.forEach(files::add);
            }
        }
        List<String> others = new ArrayList<>();
        for (Path file : files) {
            if (Files.isRegularFile(file) && !known.has(stamp(file))) {
                others.add(file.toString());
            }
        }
        if (others.isEmpty()) {
            return Optional.empty();
        }
        String shown = others.stream().limit(SHOWN_FILES).collect(Collectors.joining(", "));
        return Optional.of("not imported: " + shown + (others.size() > SHOWN_FILES ? " and more" : "")
                + ". The node serves its data folder, which has no record of such a file, and a copy of the file is no backup of the node."
                + " Move it away, or first write its keys into the running node by:"
                + " raftkv import --plain --replace --config '"
                + settings.data().resolve(LocalNode.CLIENT_CONFIG) + "' '" + others.get(0) + "'");
    }

    static String stamp(Path file) throws IOException {
        String content = fingerprint(file);
        return content.isEmpty() ? "" : FileRecord.stamp(content, Files.getLastModifiedTime(file));
    }

    /** Returns an empty text for a file that is missing or unreadable, which no record has. */
    static String fingerprint(Path file) {
        try {
            return Files.isRegularFile(file) ? SavedFiles.of(file).fingerprint() : "";
        } catch (IOException | IllegalArgumentException e) {
            LOG.info("could not read {}, so it counts as unknown: {}", file, e.toString());
            return "";
        }
    }

    /** A file in a folder that this user may not read must not count as missing. */
    private static @Nullable Path existing(Path file) throws IOException {
        try {
            return Files.readAttributes(file, BasicFileAttributes.class).isRegularFile() ? file : null;
        } catch (NoSuchFileException e) {
            return null;
        }
    }

    private static FileTime lastWrite(Path fileOrFolder) throws IOException {
        FileTime last = FileTime.fromMillis(0);
        try (Stream<Path> files = Files.walk(fileOrFolder, 1)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                last = Collections.max(List.of(last, Files.getLastModifiedTime(file)));
            }
        }
        return last;
    }
}
