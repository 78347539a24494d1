package io.raftkv.kvserver.pubsub;

import io.raftkv.config.EventClasses;
import io.raftkv.kvserver.command.PlainDatabases;
import io.raftkv.kvserver.engine.Key;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.function.IntSupplier;

/**
 * Publishes changes of keys as Redis does, to the clients of this server, and to those of all servers if events are shared. The setting
 * {@code notify-keyspace-events} selects the classes of events. Clients without cluster support may be at any server, so they always get the
 * events of all servers.
 *
 * <p>Threads: any.
 */
public final class KeyspaceEvents {
    private final PubSub pubsub;
    private final PeerMessages peers;
    private final IntSupplier sharedDatabase;
    private volatile EventClasses classes = EventClasses.NONE;
    private volatile boolean isShared;
    private volatile boolean hasPlainClients;

    /** @param sharedDatabase see {@link io.raftkv.kvserver.cluster.ShardTable#sharedDatabase} */
    KeyspaceEvents(PubSub pubsub, PeerMessages peers, IntSupplier sharedDatabase) {
        this.sharedDatabase = sharedDatabase;
        this.pubsub = pubsub;
        this.peers = peers;
    }

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    void select(EventClasses newClasses) {
        classes = newClasses;
    }

    void share() {
        isShared = true;
    }

    /** Notes that clients without cluster support may have subscribed at any server. */
    void servePlainClients() {
        hasPlainClients = true;
    }

    EventClasses classes() {
        return classes;
    }

    /** Returns whether there are events to publish. */
    boolean isOn() {
        EventClasses selected = classes;
        return (selected.has('K') || selected.has('E'))
                && (isShared || hasPlainClients || hasSharedDatabase() || pubsub.hasSubscribers());
    }

    /** Returns whether clients without cluster support see the keys of the cluster too. */
    boolean hasSharedDatabase() {
        return sharedDatabase.getAsInt() != 0;
    }

    /** Returns whether events of this class are selected. */
    boolean isOn(char type) {
        return classes.has(type) && isOn();
    }

    /** Publishes an event of a database of the engine if the class of the event is selected. */
    void publish(int database, char type, String event, Key key) {
        EventClasses selected = classes;
        if (!selected.has(type)) {
            return;
        }
        int shared = database == 0 ? sharedDatabase.getAsInt() : 0;
        if (shared != 0) {
            publish(selected, shared, ascii(event), key);
        }
        if (shared != PlainDatabases.inEngine(0)) { // Both kinds of clients have the channels of database 0.
            publish(selected, database, ascii(event), key);
        }
    }

    private void publish(EventClasses selected, int database, byte[] name, Key key) {
        boolean isPlain = database != 0;
        String place = "@" + (isPlain ? PlainDatabases.forClients(database) : 0) + "__:";
        if (selected.has('K')) {
            send(concat(ascii("__keyspace" + place), key.bytes()), name, isPlain);
        }
        if (selected.has('E')) {
            send(concat(ascii("__keyevent" + place), name), key.bytes(), isPlain);
        }
    }

    private void send(byte[] channel, byte[] message, boolean isPlain) {
        if (isPlain || !hasSharedDatabase()) {
            pubsub.publish(null, channel, message);
            if (isShared || isPlain) {
                peers.publish(channel, message);
            }
        } else { // For plain clients, database 0 is a whole one.
            pubsub.publishToClusterClients(channel, message);
            if (isShared) {
                peers.publishToClusterClients(channel, message);
            }
        }
    }

    private static byte[] concat(byte[] first, byte[] second) {
        byte[] both = Arrays.copyOf(first, first.length + second.length);
        System.arraycopy(second, 0, both, first.length, second.length);
        return both;
    }
}
