package io.raftkv.kvserver.pubsub;

import io.raftkv.access.MissingRight;
import io.raftkv.kvserver.apply.CallCounts;
import io.raftkv.kvserver.apply.CommandLog;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.KeyEvents;
import io.raftkv.kvserver.command.PlainDatabases;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.View;
import io.raftkv.kvserver.pubsub.TrackedClient.Options;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.resp.RespConnection;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Tells clients which keys of one shard have changed, while this server leads the shard: by keyspace events, and by invalidations of values
 * that clients have read.
 *
 * <p>An invalidation never overtakes a reply with the old value. The loop of the shard sends both in their order, and the connection keeps it
 * ({@link RespConnection#messageBehindReplies}).
 *
 * <p>Threads: the loop of the shard.
 */
final class ShardChanges implements CommandLog.Observer {
    private static final int DROPPED_AT_ONCE = 2_000;

    private final ShardGroup group;
    private final KeyspaceEvents events;
    private final ClientCaches caches;
    private final CommandLog.ScriptListener scripts;
    private final KeyReaders clusterReaders;
    /** Those of all databases of clients without cluster support. As in Redis, an invalidation does not name the database. */
    private final KeyReaders plainReaders;
    /** The keys of the present command that did not exist before. */
    private final Set<Key> absent = new LinkedHashSet<>();
    /** Those of them that the command replaces before they are removed. They need their event now. */
    private final Set<Key> expired = new LinkedHashSet<>();

    /** Of the present command; null if events were off when it began. */
    private KeyEvents.@Nullable Reporter reporter;

    /** Invalidations that are sent after the reply to the write. */
    private final List<Invalidation> due = new ArrayList<>();

    private final ReadsOfWrite reads = new ReadsOfWrite();

    /** Whether the last command has used a whole database of the plain port. */
    private boolean isLastPlain;

    private boolean leads;
    private boolean isRelieving;
    /** The last entry before this replica became the leader. Earlier leaders have reported its effects. */
    private long oldIndex;

    /** The last entry that has replaced a database of clients without cluster support. It may replace several of them. */
    private long replacedIndex;

    @SuppressWarnings("UnnecessaryLambda") // Saves an object for each write.
    private final Runnable afterUntrackedWrite = () -> written(null);

    private record Invalidation(TrackedClient client, Collection<Key> keys) {}

    /** @param options those that the write was sent with. The next command of the pipeline may change them before the invalidations are sent */
    private record Writer(TrackedClient client, Options options) {
        /** Returns the options that name the receiver. The client may have turned tracking off only to change its mode. */
        Options latest() {
            return Objects.requireNonNullElse(client.options(), options);
        }
    }

    ShardChanges(ShardGroup group, KeyspaceEvents events, ClientCaches caches, CommandLog.ScriptListener scripts) {
        this.group = group;
        this.events = events;
        this.caches = caches;
        this.scripts = scripts;
        this.clusterReaders = new KeyReaders(caches);
        this.plainReaders = new KeyReaders(caches);
    }

    /** Starts or stops to receive changes, after the leader has changed. */
    void leaderChanged() {
        boolean led = leads;
        leads = group.leads();
        if (leads && !led) {
            oldIndex = group.group().status().lastIndex();
            group.listenToScripts(new OfNewScripts());
            group.observers().add(this);
            group.onWritten(this::beforeReply); // For good: a write may still succeed after the leadership has ended.
        } else if (led && !leads) {
            group.listenToScripts(null);
            group.observers().remove(this);

            forgetAll();
        }
    }

    /**
     * Returns whether the present entry was not applied by an earlier leader. After a restart of all servers, the leader applies entries again
     * that are days old.
     */
    private boolean isNew() {
        return group.appliedIndex() > oldIndex;
    }

    /** Passes on what the scripts of new entries do. */
    private final class OfNewScripts implements CommandLog.ScriptListener {
        @Override
        public void published(int database, boolean isInShard, byte[] channel, byte[] message) {
            if (isNew()) {
                scripts.published(database, isInShard, channel, message);
            }
        }

        @Override
        public void refused(String user, MissingRight missing) {
            if (isNew()) {
                scripts.refused(user, missing);
            }
        }

        @Override
        public boolean isMonitored() {
            return scripts.isMonitored() && isNew();
        }

        @Override
        public void called(int database, byte[][] args) {
            scripts.called(database, args);
        }

        @Override
        public void counted(CallCounts counts) {
            if (isNew()) {
                scripts.counted(counts);
            }
        }

        @Override
        public CommandLog.ScriptListener forTries() {
            return scripts;
        }
    }

    /** A client may have subscribed a moment ago, on another loop. So no event tells the shard, but each entry asks. */
    @Override
    public boolean isNeeded() {
        return events.isOn() || hasReaders() || caches.hasClients() || !due.isEmpty();
    }

    /** Notes that a client reads keys now. */
    void read(TrackedClient client, int database, Key[] keys) {
        if (!group.leads()) {
            // The read was in time, but later changes are not seen here. The task runs after the reply.
            group.group().loop().execute(() -> client.invalidate(List.of(keys)));
            return;
        } else if (client.isBroadcast()) {
            return; // It gets an invalidation for each change.
        }
        readers(PlainDatabases.isPlain(database)).add(client, keys);
    }

    /** Invalidates the oldest keys while the ledger needs their memory, some thousand in each task of the loop. */
    void relieve() {
        if (isRelieving) {
            return;
        }
        boolean ofCluster = clusterReaders.dropOldest(DROPPED_AT_ONCE);
        isRelieving = plainReaders.dropOldest(DROPPED_AT_ONCE) || ofCluster;
        if (isRelieving) {
            group.group().loop().schedule(0, () -> {
                isRelieving = false;
                relieve();
            });
        }
    }

    private KeyReaders readers(boolean isPlain) {
        return isPlain ? plainReaders : clusterReaders;
    }

    /** Invalidates everything that clients have read from this shard. */
    void forgetAll() {
        forgetAll(false);
        forgetAll(true);
    }

    private void forgetAll(boolean isPlain) {
        Set<TrackedClient> clients = readers(isPlain).removeAll();
        due.stream()
                .map(Invalidation::client)
                .filter(client -> client.isPlain() == isPlain)
                .forEach(clients::add);
        due.removeIf(invalidation -> invalidation.client.isPlain() == isPlain);
        caches.broadcasts().stream().filter(client -> sees(client, isPlain)).forEach(clients::add);
        clients.forEach(client -> client.invalidate(null));
    }

    /** Returns whether a client sees the keys of the plain port in this shard, or else those of the cluster. */
    private boolean sees(TrackedClient client, boolean isPlain) {
        return (client.isPlain() == isPlain || client.isPlain() && events.hasSharedDatabase())
                && client.uses(group.shard());
    }

    /** Notes which keys are absent, or have expired and were not removed yet. */
    @Override
    public void executing(int database, Command command, byte[][] args, long timeMs) {
        absent.clear();
        expired.clear();
        reporter = events.isOn() ? command.events().prepare(group.engine().readAll(database, timeMs), args) : null;
        if (!events.isOn('n') && !events.isOn('x')) {
            return;
        }
        for (int place : command.spec().keys(args)) {
            Key key = Key.of(args[place]);
            if (!group.engine().read(database, timeMs).contains(key)) {
                absent.add(key);
                if (group.engine().read(database, Long.MIN_VALUE).contains(key)) {
                    expired.add(key);
                }
            }
        }
    }

    @Override
    public void executed(int database, Command command, byte[][] args, Set<Key> changed) {
        if (caches.hasClients()) {
            isLastPlain = PlainDatabases.isPlain(database);
            reads.executed(group.appliedIndex(), command, args);
        }
        reads.changed(changed);
        if (reporter != null && !changed.isEmpty() && isNew()) {
            expired.stream().filter(changed::contains).forEach(key -> publish(database, 'x', "expired", key));
            View after = group.engine().readAll(database, group.engine().lastTimeMs());
            KeyEvents.Receiver receiver = (type, event, key) -> publish(database, type, event, key);
            reporter.report(new KeyEvents(changed, absent, after, receiver), args);
        }
        if (!changed.isEmpty() && hasReaders()) {
            Set<Key> keys = new LinkedHashSet<>(changed);
            group.whenKept(
                    keys.stream().mapToLong(key -> key.bytes().length).sum(),
                    () -> invalidate(PlainDatabases.isPlain(database), keys));
        }
    }

    private void publish(int database, char type, String event, Key key) {
        group.whenKept(key.bytes().length, () -> events.publish(database, type, event, key));
    }

    private boolean hasReaders() {
        return caches.hasBroadcasts() || !clusterReaders.isEmpty() || !plainReaders.isEmpty();
    }

    @Override
    public void expired(int database, Set<Key> keys) {
        removed(database, keys, key -> events.publish(database, 'x', "expired", key));
    }

    @Override
    public void fieldsExpired(int database, Set<Key> keys) {
        removed(database, keys, key -> {
            events.publish(database, 'h', "hexpired", key);
            if (!group.engine().read(database, group.engine().lastTimeMs()).contains(key)) {
                events.publish(database, 'g', "del", key);
            }
        });
    }

    @Override
    public void evicted(int database, Set<Key> keys) {
        removed(database, keys, key -> events.publish(database, 'e', "evicted", key));
    }

    /** Invalidates the keys in the caches of clients now, because the target shard does not track those clients. */
    @Override
    public void departed(Set<Key> keys) {
        removed(0, keys, key -> {});
    }

    /** Reports what no client has removed. */
    private void removed(int database, Set<Key> keys, Consumer<Key> publisher) {
        if (isNew()) {
            keys.forEach(publisher);
        }
        reads.changed(keys);
        invalidate(PlainDatabases.isPlain(database), keys);
        send(null); // Now, because the client that sends the next write has not caused this.
    }

    @Override
    public void replaced(int database) {
        reads.allChanged();
        group.whenKept(0, () -> forgetReplaced(database));
    }

    private void forgetReplaced(int database) {
        long index = group.appliedIndex();
        if (PlainDatabases.isPlain(database) && index != replacedIndex) {
            replacedIndex = index;
            forgetAll(true);
        } else if (!PlainDatabases.isPlain(database)) {
            forgetAll(false);
        }
    }

    private void invalidate(boolean isPlain, Set<Key> changed) {
        boolean wasEmpty = due.isEmpty();
        for (Key key : changed) {
            readers(isPlain).remove(key).forEach(client -> due.add(new Invalidation(client, List.of(key))));
        }
        for (TrackedClient client : caches.broadcasts()) {
            if (!sees(client, isPlain)) {
                continue;
            }
            List<Key> keys = changed.stream().filter(client::hasPrefixOf).toList();
            if (!keys.isEmpty()) {
                due.add(new Invalidation(client, keys));
            }
        }
        if (wasEmpty && !due.isEmpty()) {
            group.group().loop().execute(() -> send(null)); // For changes without a client that waits for a reply.
        }
    }

    private Runnable beforeReply(RespConnection connection) {
        TrackedClient client = caches.clientAt(connection);
        Options options = client == null ? null : client.options();
        return client == null || options == null ? afterUntrackedWrite : () -> written(new Writer(client, options));
    }

    /** @param writer null if the client has no cache */
    private void written(@Nullable Writer writer) {
        if (writer != null && (!leads || !reads.isComplete())) {
            writer.client.invalidate(writer.latest(), null);
        } else if (writer != null && !writer.options.isBroadcast()) {
            track(writer.client, reads.all());
        }
        reads.clear();
        send(writer);
    }

    /** Notes what a transaction or script of a client has read. The client may keep none of it that the same write has changed later. */
    private void track(TrackedClient client, List<Key> keys) {
        if (keys.isEmpty()) {
            return;
        }
        readers(isLastPlain)
                .add(client, keys.stream().filter(key -> !reads.isOutdated(key)).toArray(Key[]::new));
        Set<Key> outdated =
                keys.stream().filter(reads::isOutdated).collect(Collectors.toCollection(LinkedHashSet::new));
        due.stream().filter(other -> other.client == client).forEach(other -> other.keys.forEach(outdated::remove));
        outdated.forEach(key -> due.add(new Invalidation(client, List.of(key))));
    }

    private void send(@Nullable Writer writer) {
        if (due.isEmpty()) {
            return;
        }
        Map<TrackedClient, Set<Key>> broadcast = new LinkedHashMap<>();
        for (Invalidation invalidation : due) {
            TrackedClient client = invalidation.client;
            Options options = optionsOf(client, writer);
            if (options != null && options.isBroadcast()) {
                broadcast
                        .computeIfAbsent(client, first -> new LinkedHashSet<>())
                        .addAll(invalidation.keys);
            } else {
                client.invalidate(options, invalidation.keys);
            }
        }
        broadcast.forEach((client, keys) -> client.invalidateByPrefix(optionsOf(client, writer), keys));
        due.clear();
    }

    /** Returns null if the client gets no invalidation for this write. */
    private static @Nullable Options optionsOf(TrackedClient client, @Nullable Writer writer) {
        if (writer == null || !writer.client.equals(client)) {
            return client.options();
        }
        return writer.options.noLoop() ? null : writer.latest();
    }
}
