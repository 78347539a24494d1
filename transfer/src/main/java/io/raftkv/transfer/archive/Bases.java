package io.raftkv.transfer.archive;

import java.io.IOException;
import java.io.OutputStream;
import java.util.List;
import java.util.stream.Stream;

/**
 * A snapshot of each shard, each in an object of its own. A replay begins there.
 *
 * @param firstRound the number of the first round with entries that the snapshots may lack
 * @param founders the number of shards with which the cluster was created
 * @param shards those that the round before {@code firstRound} has. Later ones are replayed from their first entry
 */
record Bases(long firstRound, int founders, List<Base> shards) {
    Stream<String> names() {
        return shards.stream().map(Base::name);
    }

    /** @param index of the last entry that the snapshot contains */
    record Base(String name, long index) {
        void copyTo(ArchiveStore store, OutputStream out) throws IOException {
            Envelope.read(store, name, in -> in.transferTo(out));
        }
    }
}
