package io.raftkv.kvserver.pubsub;

import io.raftkv.config.EventClasses;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.View;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.kvserver.shard.request.ShardRead;
import io.raftkv.ledger.Account;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.EventLoop;
import io.raftkv.raft.pace.Rounds;
import io.raftkv.resp.RespValue;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Tells the clients of this server about changes in all shards that it leads: subscribers of keyspace events, and clients with caches. Shards
 * report their changes only while a client needs them.
 *
 * <p>Threads: any.
 */
public final class ChangeNotifier {
    private static final long RELIEF_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private final ShardTable table;
    private final PubSub pubsub;
    private final ScriptEffects scripts;
    private final KeyspaceEvents events;
    private final ClientCaches caches;
    /** By Raft group, because a shard can leave this server and return. */
    private final Map<ShardGroup, ShardChanges> shards = new ConcurrentHashMap<>();

    public ChangeNotifier(
            ShardTable table, Account tracking, PubSub pubsub, PeerMessages peers, ScriptEffects scripts) {
        this.table = table;
        this.caches = new ClientCaches(tracking);
        this.pubsub = pubsub;

        this.scripts = scripts;
        this.events = new KeyspaceEvents(pubsub, peers, table::sharedDatabase);
        table.onLeaderChange(this::leaderChanged);
        table.onSlotsChange(group -> leaveSlots(table, pubsub));
        table.onRemoval(group -> group.execute(() -> left(group)));
        // Shards may have elected this server before.
        table.groups().forEach(group -> group.execute(() -> of(group).leaderChanged()));
    }

    private ShardChanges of(ShardGroup group) {
        return shards.computeIfAbsent(group, added -> new ShardChanges(added, events, caches, scripts));
    }

    private void leaderChanged(ShardGroup group) {
        if (!group.leads()) {
            leaveSlots(table, pubsub);
        }
        of(group).leaderChanged();
        if (!group.leads() && table.group(group.shard()) != group) {
            left(group); // A replica may report its last change after its removal.
        }
    }

    /** Ends the subscriptions to the channels of shards that this server does not lead. A subscription follows its slot to another led shard. */
    public static void leaveSlots(ShardTable table, PubSub pubsub) {
        pubsub.leaveSlots(slot -> {
            ShardGroup group = table.groupOf(slot);
            return group == null || !group.leads();
        });
    }

    /** The shard has left this server. Threads: the loop of the shard. */
    private void left(ShardGroup group) {
        leaveSlots(table, pubsub);
        ShardChanges changes = shards.remove(group);
        if (changes != null) {
            changes.forgetAll();
        }
    }

    /** Drops tracked keys whenever the ledger needs their memory, also in shards that no client reads now. Ends with the loop. */
    public void startRelief(EventLoop loop) {
        Rounds rounds = new Rounds(loop, RELIEF_NANOS, this::relieve);
        caches.onFirstKey(rounds::wake);
        rounds.start();
    }

    private long relieve() {
        if (caches.isFull()) {
            shards.forEach((group, changes) -> group.execute(changes::relieve));
        }
        return caches.items() > 0 ? RELIEF_NANOS : Rounds.REST_NANOS;
    }

    /** Notes that clients without cluster support may have subscribed to events at any server. */
    public void servePlainClients() {
        events.servePlainClients();
    }

    /** Returns the setting {@code notify-keyspace-events}. */
    public EventClasses eventClasses() {
        return events.classes();
    }

    /** Changes the setting {@code notify-keyspace-events}. */
    public void setEventClasses(EventClasses classes) {
        events.select(classes);
    }

    /** Publishes keyspace events also to the clients of all other servers. */
    public void shareEvents() {
        events.share();
    }

    /** Returns the number of keys that clients have read and that have not changed since, summed over the clients. */
    public long rememberedKeys() {
        return caches.items();
    }

    /** Sets {@code tracking-table-max-keys}. */
    public void setMaxTrackedKeys(int keys) {
        caches.setMaxKeys(keys);
    }

    /** Like {@link #rememberedKeys}, with each key once. */
    public long trackedKeys() {
        return caches.keys();
    }

    /** Returns the number of different prefixes of all clients with BCAST. */
    public long trackedPrefixes() {
        return caches.broadcasts().stream()
                .map(TrackedClient::options)
                .filter(Objects::nonNull)
                .flatMap(options -> options.prefixes().stream())
                .map(Bytes::wrap)
                .distinct()
                .count();
    }

    /** Turns tracking on for a client, or off if {@code options} is null. */
    public void track(TrackedClient client, TrackedClient.@Nullable Options options) {
        client.setOptions(options);
        caches.update(client);
    }

    /** Returns the cache of a client without cluster support, with its present options; or null if tracking is off. */
    public @Nullable PlainCache cacheOf(TrackedClient client) {
        TrackedClient.Options options = client.options();
        return options == null ? null : new PlainCache(this, client, options);
    }

    /** Forgets a client whose connection was closed. */
    public void close(TrackedClient client) {
        caches.remove(client);
        client.close();
    }

    /**
     * Returns a read that also notes what the client has read, and reports missing keys. Returns {@code read} if that is not needed.
     *
     * @param client null if the client has no cache
     */
    public ShardRead observed(@Nullable TrackedClient client, Key[] keys, ShardRead read) {
        TrackedClient reader = client != null && client.mayKeep() ? client : null;
        if (keys.length == 0 || reader == null && !events.isOn('m')) {
            return read;
        }
        Supplier<@Nullable ShardChanges> shard = () -> changesOf(table.groupOf(keys[0].hashSlot()));
        ShardRead noted = reader == null ? read : new NotedRead(reader, shard, keys, read);
        return events.isOn('m') ? reportingMisses(shard, keys, noted) : noted;
    }

    /** Returns a read of any keys of one shard that also notes what the client has read. */
    ShardRead observed(TrackedClient client, int shard, Key[] keys, ShardRead read) {
        return new NotedRead(client, () -> changesOf(table.group(shard)), keys, read);
    }

    /** Returns the changes of a shard if the caller runs on its loop, or null. */
    private @Nullable ShardChanges changesOf(@Nullable ShardGroup group) {
        return group != null && group.group().loop().inLoop() ? of(group) : null;
    }

    private ShardRead reportingMisses(Supplier<@Nullable ShardChanges> shard, Key[] keys, ShardRead read) {
        return new ShardRead() {
            @Override
            public RespValue read(View view) {
                if (shard.get() != null) {
                    for (Key key : keys) {
                        if (!view.contains(key)) {
                            events.publish(0, 'm', "keymiss", key);
                        }
                    }
                }
                return read.read(view);
            }

            @Override
            public long replyBytes(View view) {
                return read.replyBytes(view);
            }

            @Override
            public void repliedFromFrozenState() {
                read.repliedFromFrozenState();
            }
        };
    }
}
