package io.raftkv.admin;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Objects;

/**
 * The version and the commit of a build. This class is internal.
 *
 * <p>Threads: immutable.
 *
 * @param version such as {@code 1.2.3}; {@code development} for classes outside of a jar
 * @param commit eight digits, followed by {@code -dirty} if the sources had changes; or {@value #UNKNOWN}
 */
public record BuildInfo(String version, String commit) {
    /** Stands for a commit that a build has not recorded. */
    public static final String UNKNOWN = "unknown";

    /** Only the jar of {@code cli} has this file. No module uses that jar, so a new commit compiles nothing again. */
    private static final String COMMIT_FILE = "/META-INF/raftkv/commit";

    /** The build that this process runs. */
    public static final BuildInfo OWN = new BuildInfo(
            Objects.requireNonNullElse(BuildInfo.class.getPackage().getImplementationVersion(), "development"),
            readCommit());

    private static String readCommit() {
        try (InputStream file = BuildInfo.class.getResourceAsStream(COMMIT_FILE)) {
            return file == null ? UNKNOWN : new String(file.readAllBytes(), StandardCharsets.UTF_8).strip();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read " + COMMIT_FILE + " from the class path", e);
        }
    }

    /** Returns a text such as {@code 1.2.3, commit 0a1b2c3d}. */
    @Override
    public String toString() {
        return version + ", commit " + commit;
    }
}
