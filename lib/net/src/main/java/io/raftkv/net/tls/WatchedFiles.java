package io.raftkv.net.tls;

import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A value that is read from files, and read again when they change. If the new content cannot be used, the old value stays.
 *
 * <p>One thread of the process checks all files every {@value #CHECK_SECONDS} seconds. New content is used when two checks in
 * a row have found the same, because another program may still be writing, or may replace one file after the other.
 *
 * <p>Threads: any.
 */
final class WatchedFiles<T> {
    private static final Logger LOG = LoggerFactory.getLogger(WatchedFiles.class);
    private static final int CHECK_SECONDS = 2;

    /** Creates the value from the files, in the order of {@link #open}. */
    @FunctionalInterface
    interface Reader<T> {
        T read(List<PemFile> files) throws IOException;
    }

    private record Loaded<T>(List<PemFile> files, T value) {}

    private final List<Path> paths;
    private final Reader<T> reader;
    private volatile Loaded<T> loaded;
    private volatile boolean hasReloadFailed;
    // Guarded by this. Hashes, because the files contain secrets.
    private String judged;
    private String lastSeen;

    private WatchedFiles(List<Path> paths, Reader<T> reader) throws IOException {
        this.paths = List.copyOf(paths);
        this.reader = reader;
        Content content = Content.of(paths);
        this.loaded = content.parse(paths, reader);
        this.judged = content.hash();
        this.lastSeen = judged;
    }

    /** @throws IOException if a file cannot be read or used; the message names the file */
    static <T> WatchedFiles<T> open(List<Path> paths, Reader<T> reader) throws IOException {
        WatchedFiles<T> files = new WatchedFiles<>(paths, reader);
        watch(new WeakReference<>(files));
        return files;
    }

    T value() {
        return loaded.value();
    }

    /** Returns the content from which the value was created. */
    List<PemFile> files() {
        return loaded.files();
    }

    /** Returns whether the value comes from an earlier content, because the present one cannot be used. */
    boolean hasReloadFailed() {
        return hasReloadFailed;
    }

    /** The thread that checks the files. It ends when there are none. */
    private static final class Checker {
        static final ScheduledThreadPoolExecutor THREAD = thread();

        private static ScheduledThreadPoolExecutor thread() {
            var thread = new ScheduledThreadPoolExecutor(1, new DefaultThreadFactory("raftkv-tls-files", true));
            thread.setKeepAliveTime(2L * CHECK_SECONDS, TimeUnit.SECONDS);
            thread.allowCoreThreadTimeOut(true);
            return thread;
        }
    }

    private static void watch(WeakReference<WatchedFiles<?>> reference) {
        Checker.THREAD.schedule(
                () -> {
                    WatchedFiles<?> files = reference.get();
                    if (files != null) {
                        files.check();
                        watch(reference);
                    }
                },
                CHECK_SECONDS,
                TimeUnit.SECONDS);
    }

    /** Compares the files with the last check, and reads them if they have changed. */
    synchronized void check() {
        Content found = Content.of(paths);
        boolean isStable = found.hash().equals(lastSeen);
        lastSeen = found.hash();
        if (!isStable || found.hash().equals(judged)) {
            return;
        }
        judged = found.hash();
        try {
            loaded = found.parse(paths, reader);
            hasReloadFailed = false;
            LOG.info("{} changed; new connections use the new content", paths);
        } catch (IOException | RuntimeException e) {
            hasReloadFailed = true;
            LOG.error(
                    "{}; the previous content of {} stays in use; correct the files before the next start",
                    e.getMessage(),
                    paths);
        }
    }

    /** The files at one time, or the reason why they could not be read. The hash identifies them. */
    private record Content(List<byte[]> files, @Nullable IOException failure, String hash) {
        static Content of(List<Path> paths) {
            MessageDigest digest = sha256();
            List<byte[]> files = new ArrayList<>();
            try {
                for (Path path : paths) {
                    byte[] file = Files.readAllBytes(path);
                    files.add(file);
                    digest.update(sha256().digest(file));
                }
                return new Content(files, null, HexFormat.of().formatHex(digest.digest()));
            } catch (NoSuchFileException e) {
                return failed("there is no file " + e.getFile(), e);
            } catch (AccessDeniedException e) {
                return failed(
                        "the user " + System.getProperty("user.name") + " may not read " + e.getFile()
                                + "; check its owner and permissions",
                        e);
            } catch (IOException e) {
                return failed("cannot read " + paths + ": " + e, e);
            }
        }

        private static Content failed(String text, IOException cause) {
            return new Content(List.of(), new IOException(text, cause), text);
        }

        private static MessageDigest sha256() {
            try {
                return MessageDigest.getInstance("SHA-256");
            } catch (NoSuchAlgorithmException e) {
                throw new IllegalStateException("every Java has SHA-256", e);
            }
        }

        <T> Loaded<T> parse(List<Path> paths, Reader<T> reader) throws IOException {
            if (failure != null) {
                throw failure;
            }
            List<PemFile> parsed = new ArrayList<>();
            for (int i = 0; i < files.size(); i++) {
                parsed.add(PemFile.parse(paths.get(i), files.get(i)));
            }
            return new Loaded<>(parsed, reader.read(parsed));
        }
    }
}
