package io.raftkv.testkit;

import java.nio.file.Path;
import java.util.List;

/**
 * Lists the releases whose data and programs the tests keep. See system-tests/RELEASES.md.
 *
 * <p>Threads: any.
 */
public final class Releases {
    /** For {@code @MethodSource}: a test runs once for each commit. */
    public static final String EACH = "io.raftkv.testkit.Releases#commits";

    /** The release with the first format. It has records of its own kind, so {@link #commits} leaves it out. */
    public static final String FIRST = "2e5ee30";

    /** The oldest first. */
    private static final List<Release> RECORDED =
            List.of(new Release("303bbb09", 3), new Release("f8173ef0", 4), new Release("15e494da", 5));

    private record Release(String commit, int level) {}

    private Releases() {}

    /** Returns the released commits, the oldest first. */
    public static List<String> commits() {
        return RECORDED.stream().map(Release::commit).toList();
    }

    /** Returns the highest feature level of a release. */
    public static int level(String commit) {
        return RECORDED.get(commits().indexOf(commit)).level();
    }

    /** Returns the commit of the newest release. */
    public static String newest() {
        return commits().get(commits().size() - 1);
    }

    /** Returns a file that a release has written, in the module whose tests run. */
    public static Path file(String commit, String name) {
        return Path.of("src", "test", "released", commit, name).toAbsolutePath();
    }
}
