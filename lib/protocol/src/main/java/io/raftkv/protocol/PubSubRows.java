package io.raftkv.protocol;

import static io.raftkv.protocol.KeyUse.NO_KEY;
import static io.raftkv.protocol.Sharing.SHARED;
import static io.raftkv.protocol.Sharing.SUBSCRIPTION;

import io.raftkv.resp.CommandSpec;
import java.util.List;
import java.util.Set;

/** The commands for messages between clients. */
final class PubSubRows {
    private static final Set<String> FLAGS = Set.of("pubsub", "noscript", "loading", "stale");
    private static final Set<String> PUBLISH_FLAGS = Set.of("pubsub", "loading", "stale", "fast");

    private PubSubRows() {}

    static List<KvRow> all() {
        return new CommandRows("pubsub")
                .add(row("subscribe", -2, FLAGS, "Receives the messages of channels."), SUBSCRIPTION)
                .add(row("unsubscribe", -1, FLAGS, "Ends subscriptions to channels, or to all."), SUBSCRIPTION)
                .add(
                        row("psubscribe", -2, FLAGS, "Receives the messages of all channels that match a pattern."),
                        SUBSCRIPTION)
                .add(row("punsubscribe", -1, FLAGS, "Ends subscriptions to patterns, or to all."), SUBSCRIPTION)
                .add(row("publish", 3, PUBLISH_FLAGS, "Sends a message to the subscribers at all servers."), SHARED)
                .differs("In scripts, the reply is 0, because replicas do not know the subscribers.")
                .add(row("pubsub", -2, Set.of(), "Returns channels and numbers of subscribers at this server."), SHARED)
                .add(
                        shardRow("ssubscribe", -2, -1, FLAGS, "Receives the messages of channels of one slot."),
                        SUBSCRIPTION)
                .uses(NO_KEY)
                .add(
                        shardRow("sunsubscribe", -1, -1, FLAGS, "Ends subscriptions to channels of a slot, or to all."),
                        SUBSCRIPTION)
                .uses(NO_KEY)
                .add(
                        shardRow(
                                "spublish",
                                3,
                                1,
                                PUBLISH_FLAGS,
                                "Sends a message to the subscribers at the leader of the slot."),
                        SHARED)
                .uses(NO_KEY)
                .all();
    }

    private static CommandSpec row(String name, int arity, Set<String> flags, String summary) {
        return new CommandSpec(name, arity, flags, 0, 0, 0, summary, "pubsub", "2.0.0");
    }

    /** The channels select the server, as keys do. */
    private static CommandSpec shardRow(String name, int arity, int lastKey, Set<String> flags, String summary) {
        return new CommandSpec(name, arity, flags, 1, lastKey, 1, summary, "pubsub", "7.0.0");
    }
}
