package io.raftkv.cli.backup;

import io.raftkv.cli.options.ClusterOptions;
import io.raftkv.transfer.backup.FollowRun;
import io.raftkv.transfer.backup.Moments;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of {@code raftkv backup --follow}. */
final class FollowOptions {
    private static final Duration LONGEST = Duration.ofDays(36_500);

    @Option(
            names = "--follow",
            description =
                    "Archive all writes until the command is stopped, for restore --at. Repeat it to continue the archive.")
    boolean follows;

    @Option(
            names = "--interval",
            paramLabel = "TIME",
            description = "With --follow: store the new writes so often. Default: 10s.")
    private @Nullable String interval;

    @Option(
            names = "--snapshot-every",
            paramLabel = "TIME",
            description =
                    "With --follow: store all data so often. A restore replays the writes since then. Default: 1d.")
    private @Nullable String snapshotEvery;

    @Option(
            names = "--retain",
            paramLabel = "TIME",
            description = "With --follow: delete what only older times need. Default: 7d.")
    private @Nullable String retain;

    FollowRun.Schedule schedule() {
        return new FollowRun.Schedule(
                ClusterOptions.duration(
                        "--interval", Objects.requireNonNullElse(interval, "10s"), Duration.ofMillis(100)),
                longTime("--snapshot-every", Objects.requireNonNullElse(snapshotEvery, "1d")),
                longTime("--retain", Objects.requireNonNullElse(retain, "7d")));
    }

    /** Requires a unit, because {@code --retain 7} would delete all but seven seconds. */
    private static Duration longTime(String option, String text) {
        Duration time = Moments.duration(text);
        if (time == null || time.compareTo(Duration.ofSeconds(1)) < 0 || time.compareTo(LONGEST) > 0) {
            throw new IllegalArgumentException(option + ": '" + text
                    + "' is no time from 1s to 36500d; write it with its unit, such as 12h or 30d");
        }
        return time;
    }

    /** Throws if an option would have no effect. */
    void check() {
        if (!follows && (interval != null || snapshotEvery != null || retain != null)) {
            throw new IllegalArgumentException("--interval, --snapshot-every and --retain need --follow");
        }
    }
}
