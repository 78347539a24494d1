package io.raftkv.kvserver.feed;

import io.raftkv.kvserver.command.feed.FeedQuery;
import io.raftkv.protocol.ChangePage;
import io.raftkv.resp.RespValue;

/** The errors for a reader that meets a shard without its feed. */
final class FeedErrors {

    static final RespValue OFF =
            RespValue.error(ChangePage.NO_FEED + " the change feed is off; start it with: raftkv ctl feed on");

    static final RespValue INCOMPLETE = RespValue.error(
            "TRYAGAIN the settings of the change feed have not reached all shards; if that lasts, repeat: raftkv ctl feed on");

    static final RespValue OTHER_FEED = FeedQuery.compacted(
                    "the cursor belongs to another cluster, or the feed was started again")
            .reply();

    private FeedErrors() {}
}
