package io.raftkv.kvserver.apply;

import io.raftkv.kvserver.apply.TransactionPart.Terms;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.Queued;
import io.raftkv.kvserver.command.RequestSize;
import io.raftkv.kvserver.engine.Key;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The transactions across shards that have not ended in one shard: its locks, and the commits of which it is the home. This is replicated state.
 *
 * <p>Threads: the loop of the shard, except {@link #counts}.
 */
public final class OpenTransactions {
    private static final int RECORD_BYTES = 256;
    private static final int EFFECT_BYTES = 64;

    /**
     * A write of a trial.
     *
     * @param place see {@link CommandLog#place}
     */
    record Effect(int place, boolean isInScript, Queued call) {
        long heapBytes() {
            return EFFECT_BYTES + RequestSize.of(call.args()).heapBytes();
        }
    }

    /**
     * The memory of a lock.
     *
     * @param effectBytes what its effects have now
     * @param growthBytes what they will add to the data
     * @param peakBytes what the commit needs beyond both while it runs; 0 if any write may take so much
     */
    record Size(long effectBytes, long growthBytes, long peakBytes) {
        long lastingBytes() {
            return effectBytes + growthBytes;
        }
    }

    /**
     * @param index of the entry with the trial
     * @param timeMs the cluster time of that entry
     */
    record Lock(Terms terms, long index, long timeMs, Footprint footprint, List<Effect> effects, Size size) {}

    private record Commit(Terms terms, long timeMs) {}

    /**
     * @param lockedKeys a locked slot counts as one key
     * @param commits those that other shards may still have to execute
     * @param oldestMs the cluster time of the oldest lock; {@link Long#MAX_VALUE} without any
     */
    public record Counts(int locks, int lockedKeys, int commits, long oldestMs) {
        static final Counts NONE = new Counts(0, 0, 0, Long.MAX_VALUE);
    }

    /** Receives the steps that take effect, while their entries are applied. */
    public interface Listener {
        Listener NONE = new Listener() {};

        default void locked(Terms terms) {}

        /** The home has executed its part. */
        default void committed(Terms terms) {}

        /** Another shard has executed its part, and has ended its lock. */
        default void completed(Terms terms) {}
    }

    private Listener listener = Listener.NONE;

    /** The oldest is first. */
    private final Map<TransactionId, Lock> locks = new LinkedHashMap<>();

    private final Map<TransactionId, Commit> commits = new LinkedHashMap<>();
    private final Footprints locked = new Footprints();
    private int lockedKeys;
    private long heapBytes;
    private long growthBytes;
    private long peakBytes;
    private volatile Counts counts = Counts.NONE;

    /** Returns what is locked. Callers must not change it. */
    public Footprints locked() {
        return locked;
    }

    /** Threads: any. */
    public Counts counts() {
        return counts;
    }

    public long heapBytes() {
        return heapBytes;
    }

    /** Returns what the commits of all locks will add to the data. */
    public long growthBytes() {
        return growthBytes;
    }

    /** Returns the highest working memory of a single commit. */
    public long peakBytes() {
        return peakBytes;
    }

    public void listen(Listener next) {
        listener = next;
    }

    public Set<TransactionId> lockIds() {
        return new LinkedHashSet<>(locks.keySet());
    }

    public Set<TransactionId> commitIds() {
        return new LinkedHashSet<>(commits.keySet());
    }

    public boolean hasCommitted(TransactionId id) {
        return commits.containsKey(id);
    }

    /** Returns the transactions that have outlasted their patience at a cluster time. */
    public List<Terms> overdue(long nowMs) {
        return Stream.concat(
                        locks.values().stream()
                                .filter(lock -> nowMs - lock.timeMs > lock.terms.patienceMs())
                                .map(Lock::terms),
                        commits.values().stream()
                                .filter(commit -> nowMs - commit.timeMs > commit.terms.patienceMs())
                                .map(Commit::terms))
                .toList();
    }

    boolean isEmpty() {
        return locks.isEmpty() && commits.isEmpty();
    }

    @Nullable
    Lock lockOf(TransactionId id) {
        return locks.get(id);
    }

    void lock(Lock lock) {
        locks.put(lock.terms.id(), lock);
        locked.add(lock.footprint);
        count(lock, 1);
        listener.locked(lock.terms);
    }

    void unlock(Lock lock, boolean isCommitted) {
        locks.remove(lock.terms.id());
        locked.remove(lock.footprint);
        count(lock, -1);
        if (isCommitted) {
            listener.completed(lock.terms);
        }
    }

    private void count(Lock lock, int sign) {
        lockedKeys +=
                sign * (lock.footprint.keys().size() + lock.footprint.slots().cardinality());
        growthBytes += sign * lock.size.growthBytes;
        if (lock.size.peakBytes > 0) {
            peakBytes = locks.values().stream()
                    .mapToLong(each -> each.size.peakBytes)
                    .max()
                    .orElse(0);
        }
        changed(sign * (RECORD_BYTES + lock.size.effectBytes + lock.footprint.heapBytes()));
    }

    void commit(Terms terms, long timeMs) {
        changed(commits.put(terms.id(), new Commit(terms, timeMs)) == null ? RECORD_BYTES : 0);
        listener.committed(terms);
    }

    void forget(TransactionId id) {
        changed(commits.remove(id) == null ? 0 : -RECORD_BYTES);
    }

    private void changed(long bytes) {
        heapBytes += bytes;
        long oldestMs =
                locks.isEmpty() ? Long.MAX_VALUE : locks.values().iterator().next().timeMs;
        counts = new Counts(locks.size(), lockedKeys, commits.size(), oldestMs);
    }

    /** Writes a state. Threads: any. */
    interface Output {
        void writeTo(DataOutputStream out) throws IOException;
    }

    /** Returns the present state, in the form of docs/internals/format.md. */
    Output freeze(boolean withPeaks) {
        List<Lock> frozenLocks = List.copyOf(locks.values());
        List<Commit> frozenCommits = List.copyOf(commits.values());
        return out -> {
            out.writeInt(frozenLocks.size());
            for (Lock lock : frozenLocks) {
                write(out, lock, withPeaks);
            }
            out.writeInt(frozenCommits.size());
            for (Commit commit : frozenCommits) {
                write(out, commit.terms.toBytes());
                out.writeLong(commit.timeMs);
            }
        };
    }

    private static void write(DataOutputStream out, Lock lock, boolean withPeak) throws IOException {
        write(out, lock.terms.toBytes());
        out.writeLong(lock.index);
        out.writeLong(lock.timeMs);
        out.writeLong(lock.size.lastingBytes());
        if (withPeak) {
            out.writeLong(lock.size.peakBytes);
        }
        out.writeBoolean(lock.footprint.isWhole());
        write(out, lock.footprint.slots().toByteArray());
        out.writeInt(lock.footprint.keys().size());
        for (Key key : lock.footprint.keys()) {
            write(out, key.bytes());
        }
        out.writeInt(lock.effects.size());
        for (Effect effect : lock.effects) {
            out.writeInt(effect.place);
            out.writeBoolean(effect.isInScript);
            out.writeInt(effect.call.command().number());
            out.writeInt(effect.call.args().length - 1);
            for (int i = 1; i < effect.call.args().length; i++) {
                write(out, effect.call.args()[i]);
            }
        }
    }

    private static void write(DataOutputStream out, byte[] bytes) throws IOException {
        out.writeInt(bytes.length);
        out.write(bytes);
    }

    /** Reads the state of {@link #freeze}. Threads: any. */
    static OpenTransactions read(DataInputStream in, boolean withPeaks) throws IOException {
        OpenTransactions open = new OpenTransactions();
        for (int left = in.readInt(); left > 0; left--) {
            open.lock(readLock(in, withPeaks));
        }
        for (int left = in.readInt(); left > 0; left--) {
            open.commit(Terms.read(readBytes(in)), in.readLong());
        }
        return open;
    }

    private static Lock readLock(DataInputStream in, boolean withPeak) throws IOException {
        Terms terms = Terms.read(readBytes(in));
        long index = in.readLong();
        long timeMs = in.readLong();
        long bytes = in.readLong();
        long peak = withPeak ? in.readLong() : 0;
        boolean isWhole = in.readBoolean();
        BitSet slots = BitSet.valueOf(readBytes(in));
        List<Key> keys = new ArrayList<>();
        for (int left = in.readInt(); left > 0; left--) {
            keys.add(Key.of(readBytes(in)));
        }
        List<Effect> effects = new ArrayList<>();
        for (int left = in.readInt(); left > 0; left--) {
            effects.add(new Effect(in.readInt(), in.readBoolean(), readCall(in)));
        }
        long ofEffects =
                Math.min(bytes, effects.stream().mapToLong(Effect::heapBytes).sum());
        Size size = new Size(ofEffects, bytes - ofEffects, peak);
        return new Lock(terms, index, timeMs, new Footprint(keys, slots, isWhole), effects, size);
    }

    private static Queued readCall(DataInputStream in) throws IOException {
        int number = in.readInt();
        Command command = DataCommands.find(number);
        if (command == null) {
            throw new IOException("a lock has the unknown command " + number);
        }
        List<byte[]> args = new ArrayList<>(List.of(new byte[0]));
        for (int left = in.readInt(); left > 0; left--) {
            args.add(readBytes(in));
        }
        return new Queued(0, command, args.toArray(byte[][]::new));
    }

    private static byte[] readBytes(DataInputStream in) throws IOException {
        int length = in.readInt();
        byte[] bytes = in.readNBytes(Math.max(0, length));
        if (bytes.length != length) {
            throw new IOException("a field of " + length + " bytes in a lock ends too early");
        }
        return bytes;
    }
}
