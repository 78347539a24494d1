package io.raftkv.transfer;

import io.raftkv.config.DatabaseLayout;
import io.raftkv.protocol.KeySlot;
import io.raftkv.protocol.SlotSets;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.BitSet;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Reads some keys of a cluster by their names, with values of any size.
 *
 * <p>Threads: one.
 *
 * @param partBytes the length of the parts of large values
 * @param listener receives the bytes of each request
 */
public record NamedKeys(ClusterServers cluster, int partBytes, ShardCopy.Listener listener) {
    /** For the names in one request. Each server accepts a command of this length. */
    private static final int REQUEST_BYTES = 32 << 10;

    /** Receives the values of the keys that exist, and then the moment of their state. */
    public interface Receiver extends Visitor {
        /** Ends some keys, also those without a value. Their state is that after an entry of the log of this shard. */
        void ended(List<byte[]> keys, int shard, long index) throws IOException;
    }

    /** Reads keys of a whole database, which lies in this shard. */
    public void ofDatabase(int database, int shard, List<byte[]> keys, Receiver receiver) throws IOException {
        for (List<byte[]> some : requests(keys)) {
            ShardCopy.Facts facts = read(shard, Integer.toString(database), null, some, receiver);
            receiver.ended(some, shard, facts.index());
        }
    }

    /** Reads keys of a whole database from each shard that can have it. The receiver gets the end of a key once for each. */
    public void ofDatabase(int database, List<byte[]> keys, Receiver receiver) throws IOException {
        int founders = cluster.routing().map().founders();
        for (int shard : IntStream.of(DatabaseLayout.SPREAD.shardOf(database, founders), 0)
                .distinct()
                .toArray()) {
            ofDatabase(database, shard, keys, receiver);
        }
    }

    /** Reads keys of cluster clients, wherever their hash slots are by now. */
    public void ofCluster(List<byte[]> keys, Receiver receiver) throws IOException {
        for (List<byte[]> some : requests(keys)) {
            BitSet others = SlotSets.all();
            some.forEach(key -> others.clear(KeySlot.of(key)));
            SlotWalk.run(cluster, others, step -> {
                ShardCopy.Facts facts =
                        read(step.shard(), ShardCopy.KEYS, step.slots(), in(step.slots(), some), receiver);
                receiver.ended(in(facts.slots(), some), step.shard(), facts.index());
                return facts.slots();
            });
        }
    }

    private ShardCopy.Facts read(
            int shard, String databases, @Nullable BitSet slots, List<byte[]> keys, Receiver receiver)
            throws IOException {
        String names = keys.stream().map(Base64.getEncoder()::encodeToString).collect(Collectors.joining(","));
        return new ShardCopy(cluster, shard, databases, slots, List.of("ONLY", names))
                .read(partBytes, receiver, listener);
    }

    private static List<byte[]> in(BitSet slots, List<byte[]> keys) {
        return keys.stream().filter(key -> slots.get(KeySlot.of(key))).toList();
    }

    private static List<List<byte[]>> requests(List<byte[]> keys) {
        List<List<byte[]>> requests = new ArrayList<>();
        long bytes = REQUEST_BYTES;
        for (byte[] key : keys) {
            bytes += key.length + 3L;
            if (bytes > REQUEST_BYTES) {
                requests.add(new ArrayList<>());
                bytes = key.length + 3L;
            }
            requests.get(requests.size() - 1).add(key);
        }
        return requests;
    }
}
