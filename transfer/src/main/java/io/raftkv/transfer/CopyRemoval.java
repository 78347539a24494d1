package io.raftkv.transfer;

import static io.raftkv.transfer.ServerLink.word;

import io.raftkv.protocol.KeySlot;
import io.raftkv.protocol.SlotSets;
import io.raftkv.rdb.RdbRecord;
import io.raftkv.resp.RespValue;
import io.raftkv.transfer.Ledger.Name;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * Deletes keys of cluster clients if they equal those of a source. Each batch is watched, read, and deleted by a transaction. So a write
 * between the comparison and the deletion is never lost.
 *
 * <p>Threads: one calls; replies arrive on others.
 */
final class CopyRemoval implements AutoCloseable {
    private static final int BATCH_KEYS = 2_000;
    /** Of the names. A command may be so long with each {@code maxValueBytes}. */
    private static final int BATCH_BYTES = 24 << 10;

    private final ClusterServers cluster;
    private final Comparison comparison;
    private final Set<Name> large;
    private final Checkpoint checkpoint;
    private final Uploader uploader;
    private final TransferListener.Progress progress;
    private final List<Copy> batch = new ArrayList<>();
    private int batchBytes;
    private long removed;

    private record Copy(Name key, Ledger.Note source) {}

    /** @param large the keys whose values are too large for DUMP, and were copied in parts */
    CopyRemoval(
            TransferListener listener, Keyspace target, Comparison comparison, Set<Name> large, Checkpoint checkpoint)
            throws IOException {
        this.cluster = target.cluster();
        this.comparison = comparison;
        this.large = large;
        this.checkpoint = checkpoint;
        this.uploader = target.uploader();
        this.progress = listener.progress();
    }

    static Name nameOf(byte[] key) {
        return new Name(0, ByteBuffer.wrap(key));
    }

    private static byte[] bytesOf(Name name) {
        return name.key().array();
    }

    /** Deletes a key now or later, unless it differs from the source. */
    void add(Name key, Ledger.Note source) throws IOException {
        batch.add(new Copy(key, source));
        batchBytes += bytesOf(key).length;
        if (batch.size() == BATCH_KEYS || batchBytes >= BATCH_BYTES) {
            flush();
        }
    }

    /** Deletes the rest, and the parts of incomplete values. Returns the number of deleted keys. */
    long finish() throws IOException {
        flush();
        for (Name key : large) {
            uploader.require(0, word("UNLINK"), OwnKeys.forPartsOf(bytesOf(key)));
        }
        uploader.finish();
        return removed;
    }

    private void flush() throws IOException {
        if (batch.isEmpty()) {
            return;
        }
        cluster.ask(link -> {
            link.call("RKV.ACROSS");
            remove(link, batch);
            return link;
        });
        batch.clear();
        batchBytes = 0;
        progress.show(String.format(Locale.ROOT, "removing the copies: %,d keys", removed));
    }

    /** A key that changes or expires ends the transaction of all. Halving the batch finds it, and it stays. */
    private void remove(ServerLink link, List<Copy> copies) throws IOException {
        link.call(command("WATCH", copies));
        List<Copy> unchanged = unchanged(copies);
        if (unchanged.isEmpty()) {
            link.call("UNWATCH");
            return;
        }
        checkpoint.pass();
        link.call("MULTI");
        link.call(command("UNLINK", unchanged));
        RespValue result = link.call("EXEC");
        if (!result.isNull()) {
            removed += link.checked(result.asList().get(0)).asLong();
        } else if (copies.size() > 1) {
            int half = (unchanged.size() + 1) / 2;
            remove(link, unchanged.subList(0, half));
            if (half < unchanged.size()) {
                remove(link, unchanged.subList(half, unchanged.size()));
            }
        }
    }

    private static byte[][] command(String name, List<Copy> copies) {
        return Stream.concat(Stream.of(word(name)), copies.stream().map(copy -> bytesOf(copy.key)))
                .toArray(byte[][]::new);
    }

    private List<Copy> unchanged(List<Copy> copies) throws IOException {
        Map<Name, Copy> inParts = new HashMap<>();
        Map<Copy, CompletableFuture<Dumped>> dumps = new HashMap<>();
        for (Copy copy : copies) {
            if (large.contains(copy.key)) {
                inParts.put(copy.key, copy);
            } else {
                dumps.put(copy, dump(copy));
            }
        }
        uploader.finish();
        List<Copy> unchanged = new ArrayList<>();
        dumps.forEach((copy, dump) -> {
            switch (dump.join()) {
                case EQUAL -> unchanged.add(copy);
                case REFUSED -> inParts.put(copy.key, copy);
                case OTHER -> {}
            }
        });
        unchanged.addAll(readInParts(inParts));
        return unchanged;
    }

    private enum Dumped {
        EQUAL,
        /** The key is absent, or differs. */
        OTHER,
        REFUSED
    }

    /** Compares the value when it arrives, so that the values of a batch are never in memory together. */
    private CompletableFuture<Dumped> dump(Copy copy) throws IOException {
        byte[] key = bytesOf(copy.key);
        CompletableFuture<RespValue> deadline = uploader.send(0, word("PEXPIRETIME"), key);
        return uploader.send(0, word("DUMP"), key).thenCombine(deadline, (value, time) -> {
            if (value.isError() || time.isError()) {
                return Dumped.REFUSED;
            }
            if (!(value instanceof RespValue.Bulk payload)) {
                return Dumped.OTHER;
            }
            long deadlineMs = time.asLong() < 0 ? RdbRecord.NO_DEADLINE : time.asLong();
            ValueDigest digest = comparison.newDigest();
            try {
                Inspection.add(new RdbRecord.Value(key, deadlineMs, payload.bytes(), true, true), digest);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            return comparison.matches(copy.source, deadlineMs, digest) ? Dumped.EQUAL : Dumped.OTHER;
        });
    }

    /** Reads the hash slots of some keys as a backup does, and returns the unchanged ones. */
    private List<Copy> readInParts(Map<Name, Copy> copies) throws IOException {
        BitSet otherSlots = SlotSets.all();
        copies.keySet().forEach(key -> otherSlots.clear(KeySlot.of(bytesOf(key))));
        Map<Name, Copy> unchanged = new HashMap<>();
        ValueDigest[] digest = {comparison.newDigest()};
        Visitor visitor = (database, value) -> {
            Copy copy = copies.get(nameOf(value.key()));
            if (copy != null) {
                digest[0] = value.isFirst() ? comparison.newDigest() : digest[0];
                Inspection.add(value, digest[0]);
                if (value.isLast() && comparison.matches(copy.source, value.deadlineMs(), digest[0])) {
                    unchanged.put(copy.key, copy);
                }
            }
        };
        SlotWalk.run(cluster, otherSlots, step -> new ShardCopy(
                        cluster, step.shard(), ShardCopy.KEYS, step.slots(), List.of())
                .read(visitor, (records, part) -> {})
                .slots());
        return List.copyOf(unchanged.values());
    }

    @Override
    public void close() {
        progress.close();
        uploader.close();
    }
}
