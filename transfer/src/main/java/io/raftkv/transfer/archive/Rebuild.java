package io.raftkv.transfer.archive;

import io.raftkv.config.DatabaseSet;
import io.raftkv.kvserver.apply.Ownership;
import io.raftkv.kvserver.apply.Sharing;
import io.raftkv.kvserver.apply.SlotEntries;
import io.raftkv.kvserver.apply.TransactionId;
import io.raftkv.kvserver.command.PlainDatabases;
import io.raftkv.kvserver.command.dump.ShardDump;
import io.raftkv.kvserver.tools.ArchiveStreams;
import io.raftkv.protocol.KeySlot;
import io.raftkv.protocol.SlotOwners;
import io.raftkv.protocol.SlotRange;
import io.raftkv.protocol.SlotSets;
import io.raftkv.raft.Bytes;
import io.raftkv.transfer.file.FileOutput;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Set;

/**
 * Rebuilds the data of a cluster at one time from its archive, in three passes. It has one shard in memory at a time.
 *
 * <ol>
 *   <li>It downloads and checks all objects that the time needs.
 *   <li>It replays each shard up to the window around the time, saves that state, and records the steps in the window. From the steps of all
 *       shards follow the {@link Cuts}.
 *   <li>It replays each shard from the saved state up to its cut, and completes what was on its way between shards.
 * </ol>
 *
 * <p>Threads: one.
 */
public final class Rebuild {
    /** Receives the progress, and the data. */
    public interface Listener {
        /** @param part of the pass, from 0 to 1 */
        default void progress(String pass, double part, long bytes) {}

        /** Receives a sentence about a lost object that other objects replace. */
        default void replaced(String loss) {}

        void piece(Piece piece) throws IOException;
    }

    /**
     * What the pieces lack.
     *
     * @param founders the number of shards with which the cluster was created
     * @param sharedDatabase as clients number it; -1 for none
     * @param coordinator see {@link ArchiveSource#coordinator}; that of the first round after the time
     */
    @SuppressWarnings("ArrayRecordComponent") // Nothing compares results.
    public record Result(int founders, int sharedDatabase, byte[] coordinator) {}

    private final ArchiveStore store;
    private final long timeMs;
    private final Path folder;
    private final Listener listener;
    private final EntryFiles before;
    private final EntryFiles window;

    /** Without the objects that were found lost. */
    private Catalog catalog;

    private Bases bases = new Bases(0, 0, List.of());

    /** The state of each shard at the beginning of the window. */
    private record Start(long index, SlotOwners owners) {}

    private final List<Start> starts = new ArrayList<>();
    private final BitSet slots = new BitSet();
    private int shards;
    private int sharedDatabase = -1;
    private Bytes coordinator = Bytes.EMPTY;
    /** Of the present pass. */
    private long doneBytes;

    /**
     * @param timeMs a cluster time that the catalog covers
     * @param folder an empty one for temporary files, which the caller deletes
     */
    public Rebuild(ArchiveStore store, Catalog catalog, long timeMs, Path folder, Listener listener) {
        this.store = store;
        this.timeMs = timeMs;
        this.folder = folder;
        this.listener = listener;
        this.catalog = catalog;
        this.before = new EntryFiles(folder, "before");
        this.window = new EntryFiles(folder, "window");
    }

    /** @param heapBytes a larger shard is replayed on disk */
    public Result run(long heapBytes) throws IOException {
        try (before;
                window;
                ReplayRoom room = new ReplayRoom(folder.resolve("shards"), heapBytes)) {
            download();
            Cuts cuts = findCuts(room);
            doneBytes = 0;
            for (int shard = 0; shard < shards; shard++) {
                room.run(Ownership.first(shard, bases.founders()), replay -> finish(replay, cuts));
                Files.delete(saved(shard));
                window.delete(shard);
            }
        }
        if (slots.cardinality() < KeySlot.SLOTS) {
            slots.flip(0, KeySlot.SLOTS);
            throw inconsistent("no shard has the hash slots " + SlotSets.text(slots));
        }
        return new Result(bases.founders(), sharedDatabase, coordinator.toArray());
    }

    private Path base(int shard) {
        return folder.resolve("base-" + shard);
    }

    private Path saved(int shard) {
        return folder.resolve("saved-" + shard);
    }

    /** Older snapshots, or the rounds of a second archiver, may replace a lost object. */
    private void download() throws IOException {
        while (true) {
            Catalog.Plan plan = catalog.plan(timeMs);
            try {
                download(plan);
                return;
            } catch (Envelope.Damaged e) {
                catalog = catalog.without(
                        Set.of(Round.parse(e.name) == null ? plan.set().name() : e.name));
                if (!catalog.covers(timeMs)) {
                    throw e;
                }
                listener.replaced(String.valueOf(e.getMessage()));
                before.clear();
                window.clear();
                coordinator = Bytes.EMPTY;
                doneBytes = 0;
            }
        }
    }

    private void download(Catalog.Plan plan) throws IOException {
        bases = plan.set().read(store);
        List<String> names = plan.names(bases);
        long total = 0;
        for (String name : names) {
            if (!catalog.has(name)) {
                throw new Envelope.Damaged(store, name, "is missing");
            }
            total += catalog.bytesOf(name);
        }
        for (int shard = 0; shard < bases.shards().size(); shard++) {
            try (OutputStream out = FileOutput.open(base(shard))) {
                bases.shards().get(shard).copyTo(store, out);
            }
            advance("checking the archive", catalog.bytesOf(names.get(shard)), total);
        }
        download(plan.before(), before, total);
        download(plan.window(), window, total);
    }

    private void download(List<Round> rounds, EntryFiles files, long total) throws IOException {
        for (Round round : rounds) {
            Round.Rest rest = round.read(store, files::add);
            shards = rest.ends().size();
            coordinator = rest.coordinator().isEmpty() ? coordinator : rest.coordinator();
            advance("checking the archive", catalog.bytesOf(round.name()), total);
        }
    }

    private void advance(String pass, long bytes, long total) {
        doneBytes += bytes;
        listener.progress(pass, (double) doneBytes / Math.max(1, total), doneBytes);
    }

    private Cuts findCuts(ReplayRoom room) throws IOException {
        long bytes = 0;
        for (int shard = 0; shard < shards; shard++) {
            bytes += before.bytesOf(shard) + window.bytesOf(shard) + (hasBase(shard) ? Files.size(base(shard)) : 0);
        }
        long total = bytes;
        Cuts cuts = new Cuts(shards);
        for (int shard = 0; shard < shards; shard++) {
            long begin = shard == 0 ? 0 : doneBytes;
            room.run(Ownership.first(shard, bases.founders()), replay -> {
                doneBytes = begin;
                record(replay, cuts, total);
            });
            Files.deleteIfExists(base(shard));
            before.delete(shard);
        }
        cuts.settle();
        return cuts;
    }

    private boolean hasBase(int shard) {
        return shard < bases.shards().size();
    }

    private void record(ShardReplay replay, Cuts cuts, long total) throws IOException {
        int shard = replay.shard();
        if (hasBase(shard)) {
            replay.load(base(shard), bases.shards().get(shard).index());
            advance("replaying", Files.size(base(shard)), total);
        }
        before.forEach(shard, entry -> {
            replay.apply(entry);
            advance("replaying", ArchiveStreams.bytesOf(entry), total);
        });
        replay.save(saved(shard));
        Start start = new Start(replay.index(), replay.log().ownership().owners());
        StepRecorder recorder = new StepRecorder(cuts, replay, timeMs);
        window.forEach(shard, entry -> {
            recorder.apply(entry);
            advance("replaying", ArchiveStreams.bytesOf(entry), total);
        });
        starts.add(start);
    }

    private void finish(ShardReplay replay, Cuts cuts) throws IOException {
        int shard = replay.shard();
        replay.load(saved(shard), starts.get(shard).index());
        window.forEach(shard, entry -> {
            if (entry.info().index() <= cuts.endOf(shard)) {
                replay.apply(entry);
            }
        });
        for (TransactionId id : replay.log().transactions().lockIds()) {
            if (cuts.includes(new Cuts.Commit(id))) {
                replay.complete(id);
            }
        }
        Sharing sharing = replay.log().sharing();
        if (sharing.phase() == Sharing.Phase.SHARED) {
            sharedDatabase = PlainDatabases.forClients(sharing.database());
        }
        try (ShardDump dump = new ShardDump(replay.engine(), replay.log().scripts(), replay.index())) {
            Ownership ownership = replay.log().ownership();
            pass(shard, dump, ShardDump.Databases.OF_CLUSTER, ownership.served());
            Ownership.Batch leaving = ownership.outgoing();
            if (leaving != null && !hasArrived(leaving.slots(), cuts)) {
                BitSet batch = new BitSet();
                batch.set(leaving.slots().first(), leaving.slots().last() + 1);
                pass(shard, dump, new ShardDump.Databases(SlotEntries.OUTGOING, 1, 0), batch);
            }
            pass(shard, dump, ShardDump.Databases.PLAIN, SlotSets.all());
        }
        doneBytes += Files.size(saved(shard));
        listener.progress("saving the keys", (shard + 1.0) / shards, doneBytes);
    }

    private boolean hasArrived(SlotRange batch, Cuts cuts) {
        return cuts.includes(new Cuts.Attach(batch.epoch(), batch.first()))
                || batch.shard() < shards && starts.get(batch.shard()).owners().hasReached(batch);
    }

    private void pass(int shard, ShardDump dump, ShardDump.Databases databases, BitSet ofPiece) throws IOException {
        Piece piece =
                new Piece(shard, dump, new ShardDump.Content(databases, DatabaseSet.NONE, ofPiece, null, true, true));
        if (piece.slots().intersects(slots)) {
            throw inconsistent("shard " + shard + " has hash slots of another shard");
        } else if (!piece.isEmpty()) {
            slots.or(piece.slots());
            listener.piece(piece);
        }
    }

    private static IOException inconsistent(String what) {
        return new IOException("at this time " + what + ", as after a manual recovery; restore another time");
    }
}
