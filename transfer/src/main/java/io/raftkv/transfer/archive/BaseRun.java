package io.raftkv.transfer.archive;

import io.raftkv.kvserver.tools.ArchiveStreams;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * Saves the snapshots of all shards, one after the other. An {@link Archiver} creates it, and receives its result.
 *
 * <p>Threads: one at a time.
 */
public final class BaseRun {
    private final long firstRound;
    /** Where the round before ends, by shard. */
    private final List<Position> ends;

    private final List<Bases.Base> saved = new ArrayList<>();
    private int founders;

    BaseRun(long firstRound, List<Position> ends) {
        this.firstRound = firstRound;
        this.ends = ends;
    }

    long firstRound() {
        return firstRound;
    }

    public boolean isDone() {
        return saved.size() == ends.size();
    }

    /** Saves the snapshot of the next shard from the first server that has one. May be repeated after a failure. */
    public void step(ArchiveSource cluster, ArchiveStore store) throws IOException {
        founders = cluster.founders();
        IOException failure = new IOException("it has no servers");
        for (ArchiveSource.Replica replica : cluster.replicas(saved.size())) {
            try (DataInputStream state = new DataInputStream(replica.state())) {
                save(state, store);
                return;
            } catch (InterruptedIOException e) {
                throw e;
            } catch (IOException e) {
                failure = e;
            }
        }
        throw new IOException(
                "could not save a snapshot of shard " + saved.size() + ": " + failure.getMessage(), failure);
    }

    private void save(DataInputStream state, ArchiveStore store) throws IOException {
        long index = ArchiveStreams.beginState(state);
        long least = ends.get(saved.size()).index();
        if (index < least) {
            throw new IOException("its replica has not applied entry " + least + " yet");
        }
        String stem = String.format(Locale.ROOT, "base-%010d-%d", firstRound, saved.size());
        saved.add(new Bases.Base(Envelope.add(store, stem, state::transferTo), index));
    }

    Bases result() {
        return new Bases(firstRound, founders, List.copyOf(saved));
    }
}
