package io.raftkv.cli.combined;

import io.raftkv.node.SaveTarget;
import io.raftkv.transfer.file.WholeFile;
import io.raftkv.transfer.redis.SavedFiles;
import io.raftkv.transfer.text.FailureText;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.HexFormat;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces the RDB file of a node, and keeps a file that is not the node's last save (docs/adr/0046).
 *
 * <p>Threads: one at a time. Other nodes may save under the same name meanwhile.
 */
record NodeSaveTarget(RedisFiles files, long serverId) implements SaveTarget {
    private static final Logger LOG = LoggerFactory.getLogger(NodeSaveTarget.class);
    private static final String SAVED_BY = "raftkv-saved-by";
    private static final Duration ABANDONED_AFTER = Duration.ofDays(1);
    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

    private String id() {
        return HexFormat.of().toHexDigits(serverId);
    }

    private Path data() {
        return files.settings().data();
    }

    @Override
    public Path file() {
        return files.file();
    }

    @Override
    public Path temporary() {
        return Path.of(file() + "." + id() + ".tmp");
    }

    private Path link() {
        return Path.of(file() + "." + id() + ".link");
    }

    /**
     * Deletes what a kill during a save has left. Must precede the first save. The file of another id may belong to a node that saves now, or
     * to this one before it lost its data folder, so its age decides.
     */
    void deleteLeftovers() {
        String ofAnyNode = Pattern.quote(file().toString()) + "\\.[0-9a-f]{16}\\.tmp";
        Instant abandoned = Clock.systemUTC().instant().minus(ABANDONED_AFTER);
        try {
            Files.deleteIfExists(temporary());
            Files.deleteIfExists(link());
            try (DirectoryStream<Path> drafts = Files.newDirectoryStream(
                    file().getParent(), draft -> draft.toString().matches(ofAnyNode))) {
                for (Path draft : drafts) {
                    if (Files.getLastModifiedTime(draft).toInstant().isBefore(abandoned)) {
                        Files.deleteIfExists(draft);
                    }
                }
            }
        } catch (IOException e) {
            LOG.warn("could not delete the unfinished saves beside {}: {}", file(), FailureText.of(e));
        }
    }

    @Override
    public boolean isKnown() throws IOException {
        return FileRecord.read(data()).hasContent(RedisFiles.fingerprint(file()));
    }

    @Override
    public Map<String, String> facts() throws IOException {
        return Map.of(RedisFiles.REPLACES, FileRecord.read(data()).aof(), SAVED_BY, id());
    }

    @Override
    public void replace() throws IOException {
        FileRecord known = FileRecord.read(data());
        String present = RedisFiles.stamp(file());
        String next = RedisFiles.stamp(temporary());
        known.whileReplacing(present, next).store(data());
        if (!known.hasWritten(present) && Files.exists(file())) {
            if (!Files.isRegularFile(file())) {
                throw new IOException("it is no file; remove it, or change dbfilename");
            }
            boolean isImported = known.has(present);
            if (isImported || !keepAsSaveOfOtherNode()) {
                keepForGood();
            }
        }
        WholeFile.finish(temporary(), file());
        known.afterSave(next).store(data());
    }

    /** Nodes that share the file would fill the disk, so only the newest save of each is kept. Returns false for any other file. */
    private boolean keepAsSaveOfOtherNode() throws IOException {
        String node = fact(file(), SAVED_BY, "[0-9a-f]{16}");
        if (node == null || node.equals(id())) {
            return false;
        }
        Path aside = Path.of(file() + ".of-" + node);
        if (savedAt(aside) > savedAt(file())) {
            return false;
        }
        boolean isFirst = !Files.exists(aside);
        replaceKept(aside);
        if (isFirst) {
            LOG.warn(
                    "another node has saved {}, and its newest file is kept as {}; give each node its own dbfilename",
                    file(),
                    aside);
        }
        return true;
    }

    /** Gives {@code aside} the content of the file in one step, so that a crash leaves the earlier save or the new one. */
    private void replaceKept(Path aside) throws IOException {
        Path link = link();
        Files.deleteIfExists(link); // After a crash. The file still has this content, or a later save has kept it.
        Files.move(linkAs(link) ? link : file(), aside, StandardCopyOption.ATOMIC_MOVE);
        Files.deleteIfExists(link); // A rename does nothing if both names are links to one file.
        WholeFile.syncFolderOf(aside);
    }

    private void keepForGood() throws IOException {
        Path aside = Path.of(file() + ".until-" + TIME.format(Clock.systemUTC().instant()));
        while (!keepAs(aside)) {
            aside = Path.of(aside + "+");
        }
        LOG.warn(
                "{} is not the last save of this node, so it is kept as {}; delete that when you do not need it",
                file(),
                aside);
    }

    /** Returns false if that name is taken. */
    private boolean keepAs(Path aside) throws IOException {
        try {
            if (!linkAs(aside)) {
                Files.move(file(), aside);
            }
        } catch (FileAlreadyExistsException taken) {
            return false;
        }
        WholeFile.syncFolderOf(aside);
        return true;
    }

    /**
     * Gives the file a second name, so that its own name never lacks a file. Returns false if no hard link can be made: FAT and some network
     * file systems have none, and Linux may refuse one to the file of another user. The caller then renames the file, and its name is vacant
     * until the new save takes it.
     */
    private boolean linkAs(Path name) throws IOException {
        try {
            Files.createLink(name, file());
            return true;
        } catch (FileAlreadyExistsException taken) {
            throw taken;
        } catch (FileSystemException | UnsupportedOperationException noLinks) {
            return false;
        }
    }

    private static long savedAt(Path rdb) {
        String seconds = fact(rdb, "ctime", "[0-9]{1,18}");
        return seconds == null ? 0 : Long.parseLong(seconds);
    }

    /** Returns null unless the file is readable, and has such a field of this form. */
    private static @Nullable String fact(Path rdb, String name, String form) {
        try {
            String value = SavedFiles.of(rdb).fact(name);
            return value != null && value.matches(form) ? value : null;
        } catch (IOException | IllegalArgumentException e) {
            LOG.debug("could not read {} of {}: {}", name, rdb, e.toString());
            return null;
        }
    }
}
