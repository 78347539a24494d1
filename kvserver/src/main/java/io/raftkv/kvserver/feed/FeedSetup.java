package io.raftkv.kvserver.feed;

import io.raftkv.kvserver.apply.Readers;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.plain.FeedWork;
import io.raftkv.kvserver.plain.ShardClient;
import io.raftkv.resp.RespValue;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Brings new settings of the feed to all shards. Only their logs store the settings, so an interrupted change is completed by repeating it.
 *
 * <p>Threads: the loop of the connection.
 */
final class FeedSetup {

    private final Leaders leaders;
    private final long caller;
    private final int level;
    private final Consumer<RespValue> result;

    /**
     * @param caller differs between the connections of all servers
     * @param level the feature level of the cluster
     * @param result receives the status afterwards, or an error
     */
    FeedSetup(Leaders leaders, long caller, int level, Consumer<RespValue> result) {
        this.caller = caller;
        this.level = level;
        this.leaders = leaders;
        this.result = result;
    }

    /**
     * @param options null to stop the feed
     * @param shared the number of the shared database, or -1
     */
    void change(@Nullable FeedOptions options, int shared) {
        FeedSurvey.take(leaders, survey -> change(survey, options, shared), result);
    }

    private void change(FeedSurvey survey, @Nullable FeedOptions options, int shared) {
        Readers.Feed present = survey.newest();
        // With the time, two clusters have different ids. The digits behind it separate two changes at the same moment.
        long unique = TimeUnit.MILLISECONDS.toNanos(survey.timeMs()) + Math.floorMod(caller, 1_000_000);
        long version = Math.max(present.version() + 1, unique);
        try {
            if (options != null) {
                spread(
                        survey,
                        new Readers.Feed(
                                version,
                                options.applyTo(present.settings(), version, survey.heapShare(), shared, level)));
            } else {
                spread(survey, present.settings() == null ? present : new Readers.Feed(version, null));
            }
        } catch (CommandException e) {
            result.accept(e.reply());
        }
    }

    /** Asks again at the end, because a split may have given the old settings to a new shard. */
    private void spread(FeedSurvey survey, Readers.Feed feed) {
        List<Integer> behind = survey.behind(feed);
        if (behind.isEmpty()) {
            result.accept(survey.status().toReply());
            return;
        }
        leaders.sendToAll(behind, shard -> new FeedWork.Configure(feed), ShardClient.TIMEOUT_MS, results -> {
            if (!Leaders.fails(results, result)) {
                FeedSurvey.take(leaders, next -> spread(next, feed), result);
            }
        });
    }
}
