package io.raftkv.transfer.redis;

import static io.raftkv.transfer.ServerLink.word;

import io.raftkv.config.DatabaseLayout;
import io.raftkv.protocol.Feature;
import io.raftkv.protocol.KeySlot;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.RespValue;
import io.raftkv.transfer.Capacity;
import io.raftkv.transfer.ClusterServers;
import io.raftkv.transfer.Keyspace;
import io.raftkv.transfer.OwnKeys;
import io.raftkv.transfer.ServerLink;
import io.raftkv.transfer.Uploader;
import io.raftkv.transfer.redis.Lanes.Lane;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Executes the writes of one server in the cluster, each one once, also if they are added again after a restart.
 *
 * <p>The writes travel in {@link Lanes}, which wait for each other only for the few commands that use several databases.
 *
 * <p>Threads: one.
 */
final class Replay {

    private static final int MAX_BYTES = 1 << 20;
    /** What a word costs besides its bytes. */
    private static final int WORD_BYTES = 24;

    private final ImportMarker marker;
    private final Keyspace target;
    private final Uploader uploader;
    private final Capacity capacity;
    private final String source;
    private final boolean isOnlySource;
    private final Lanes lanes;

    /** {@link ClusterServers#NONE_SHARED} also if the target is the cluster port. */
    private final int sharedDatabase;

    private final SharedReplay shared;

    private long waitingBytes;
    private long writes;

    /** @param source the name of the server, which may be one of several */
    Replay(ImportMarker marker, Capacity capacity, String source, boolean isOnlySource) throws IOException {
        this.marker = marker;
        this.target = marker.target();
        this.uploader = marker.uploader();
        this.capacity = capacity;
        this.source = source;
        this.isOnlySource = isOnlySource;
        this.lanes = new Lanes(uploader, source);
        this.sharedDatabase = target.isPlain() ? target.cluster().sharedDatabase() : ClusterServers.NONE_SHARED;
        this.shared = new SharedReplay(sharedDatabase, marker, lanes, source);
    }

    /** Throws if the cluster is too old, or if it might evict keys between two writes. */
    static void requireFit(Keyspace target, Capacity capacity) throws IOException {
        if (!Feature.TRANSFERS.isIn(capacity.level())) {
            throw new IOException("this import " + capacity.needsLevel());
        } else if (target.mayEvict()) {
            throw new IOException(
                    "an eviction policy could remove some of " + target.name()
                            + " during this import. Until its end: CONFIG SET maxmemory-policy noeviction maxmemory-policy-overrides none");
        }
    }

    /** Returns the number of writes that were added. */
    long writes() {
        return writes;
    }

    /** Throws if the cluster cannot execute a write. */
    void check(StreamCommand command) throws IOException {
        String problem = command.isAboutScripts() ? null : problemOf(command);
        if (problem != null) {
            throw new IOException(source + " has " + command + ", which " + problem);
        }
    }

    /** Returns why no target with these limits can execute a write, or null. */
    static @Nullable String problemOf(StreamCommand command, Capacity capacity) {
        CommandSpec spec = command.spec();
        List<Integer> others = command.otherDatabases();
        if (spec == null || spec.group().equals("scripting")) {
            return "RaftKV cannot replay";
        } else if (command.database() >= DatabaseLayout.COUNT
                || others.stream().anyMatch(other -> other >= DatabaseLayout.COUNT)) {
            return "has no place: the databases are 0 to " + (DatabaseLayout.COUNT - 1);
        } else if (!capacity.allows(command.bytes())) {
            return "is longer than the " + capacity.maxValueBytes()
                    + " bytes that the servers accept (maxValueBytes, at most 1/32 of their heap)";
        }
        List<byte[]> keys = command.keys();
        if (keys.stream().anyMatch(key -> key.length > capacity.maxKeyBytes())) {
            return "has a key that is longer than " + capacity.maxKeyBytes() + " bytes (maxKeyBytes)";
        }
        return keys.stream().anyMatch(OwnKeys::contain) ? "uses a key that the import needs for itself" : null;
    }

    private @Nullable String problemOf(StreamCommand command) {
        String problem = problemOf(command, capacity);
        if (problem != null) {
            return problem;
        }
        List<byte[]> keys = command.keys();
        List<Integer> others = command.otherDatabases();
        if (keys.isEmpty() && !isOnlySource) {
            return "concerns only the keys of this node. Delete the folder of the import, and start again with --replace";
        } else if (!target.hasDatabases()
                && (keys.isEmpty() || !others.isEmpty() || !isOnlySource && command.database() != 0)) {
            return "needs all databases; use --plain";
        } else if (others.contains(sharedDatabase)
                || target.databaseFor(command.database()) == sharedDatabase
                        && SharedReplay.refusalOf(command) != null) {
            return "a shared database refuses. Import into a cluster where it is whole, and share it afterwards";
        }
        return target.isPlain() || keys.stream().map(KeySlot::of).distinct().count() == 1
                ? null
                : "has keys of several hash slots; use --plain";
    }

    /** Adds a write. It is executed by the next {@link #flush} at the latest. */
    void add(StreamCommand command) throws IOException {
        check(command);
        writes++;
        if (command.isAboutScripts()) {
            changeScripts(command);
            return;
        } else if (command.isRepetition()) {
            return;
        }
        long bytes = command.bytes() + (long) WORD_BYTES * command.words().length;
        boolean usesOthers = !command.otherDatabases().isEmpty();
        if (usesOthers || waitingBytes + bytes > Math.min(MAX_BYTES, capacity.maxValueBytes())) {
            flush();
        }
        waitingBytes += bytes;
        switch (command.name()) {
            case "flushall" -> {
                for (int database = 0; database < DatabaseLayout.COUNT; database++) {
                    clear(database, command.offset());
                }
            }
            case "flushdb" -> clear(command.database(), command.offset());
            case "swapdb" -> swap(command);
            default -> queue(command);
        }
        if (usesOthers) {
            flush();
        }
    }

    private void clear(int database, long offset) throws IOException {
        if (database == sharedDatabase) {
            shared.clear(offset);
            return;
        }
        lanes.add(Lane.whole(database), offset, word("FLUSHDB"));
        if (database == marker.database()) {
            lanes.add(Lane.whole(database), offset, ServerLink.bytes(marker.command(ImportMarker.Phase.REPLAYING)));
        }
    }

    /** The keys of the lanes change places too, so they must be equal before. */
    private void swap(StreamCommand command) throws IOException {
        command.otherDatabases()
                .forEach(database -> lanes.add(
                        Lane.whole(database), command.offset() - 1, ServerLink.bytes("EXISTS", OwnKeys.NAME)));
        flush();
        if (marker.database() == sharedDatabase) {
            lanes.add(Lane.whole(command.otherDatabases().get(0)), command.offset(), command.words());
            return;
        }
        Lane lane = Lane.whole(marker.database());
        lanes.add(lane, command.offset(), ServerLink.bytes("DEL", OwnKeys.NAME));
        lanes.add(lane, command.offset(), command.words());
        lanes.add(lane, command.offset(), ServerLink.bytes(marker.command(ImportMarker.Phase.REPLAYING)));
    }

    private void queue(StreamCommand command) throws IOException {
        int database = target.databaseFor(command.database());
        byte[][] words = ShiftedDeadlines.shifted(command.withoutLimit(), System.currentTimeMillis());
        if (database == sharedDatabase) {
            shared.add(command, words);
        } else {
            lanes.add(
                    target.isPlain()
                            ? Lane.whole(database)
                            : new Lane(0, KeySlot.of(command.keys().get(0))),
                    command.offset(),
                    words);
        }
    }

    /** Returns when the cluster has executed all writes. */
    void flush() throws IOException {
        lanes.flush();
        waitingBytes = 0;
    }

    /** These have no offset. Repeated in their order, they end with the same state. */
    private void changeScripts(StreamCommand command) throws IOException {
        byte[][] words = command.words();
        String subcommand = words.length > 2 && command.name().equals("function") ? StreamCommand.option(words[1]) : "";
        if (subcommand.equals("LOAD")) {
            words = new byte[][] {words[0], words[1], word("REPLACE"), words[words.length - 1]};
        } else if (subcommand.equals("RESTORE")
                && !StreamCommand.option(words[words.length - 1]).equals("FLUSH")) {
            words = new byte[][] {words[0], words[1], words[2], word("REPLACE")};
        }
        RespValue reply = uploader.ask(0, words);
        if (reply.isError() && !reply.errorMessage().equals("ERR Library not found")) {
            throw new IOException(
                    source + " has " + command + ", which the cluster has refused: " + reply.errorMessage());
        }
    }

    /** Deletes the keys of all lanes. */
    static void deleteMarkers(Keyspace target, Uploader uploader) throws IOException {
        int bySlot = target.isPlain() ? target.cluster().sharedDatabase() : 0;
        boolean hasSlots = bySlot != ClusterServers.NONE_SHARED && target.databaseFor(bySlot) == bySlot;
        for (int slot = 0; hasSlots && slot < KeySlot.SLOTS; slot++) {
            uploader.require(bySlot, word("DEL"), new Lane(bySlot, slot).key());
        }
        for (int database = 0; target.isPlain() && database < DatabaseLayout.COUNT; database++) {
            uploader.require(
                    target.databaseFor(database),
                    word("DEL"),
                    Lane.whole(database).key());
        }
        uploader.finish();
    }
}
