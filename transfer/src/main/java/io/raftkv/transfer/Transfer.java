package io.raftkv.transfer;

import static io.raftkv.transfer.ServerLink.word;

import io.raftkv.kvserver.ScriptTrial;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.rdb.RdbRecord;
import io.raftkv.resp.RespValue;
import io.raftkv.transfer.KeyUploader.Outcome;
import io.raftkv.transfer.WriteOrder.Stage;
import java.io.IOException;
import java.util.Collection;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Brings a source into a cluster in three steps: {@link #check} it, {@link #write} it, and {@link #prove} the result. It may be repeated:
 * keys that exist are kept, or replaced by the same value.
 *
 * <p>Threads: one calls; replies arrive on others.
 */
public final class Transfer implements AutoCloseable {
    private static final int SHOWN_FAILURES = 10;

    private final TransferListener listener;
    private final Source source;
    private final Keyspace target;
    private final Capacity capacity;
    private final Uploader uploader;
    private final Comparison comparison = new Comparison();
    private final Inspection inspection;
    private final Map<Outcome, LongAdder> outcomes = new EnumMap<>(Outcome.class);
    private volatile @Nullable IOException failure;
    private WriteOrder order = WriteOrder.NO_CACHES;
    private String proof = "";

    public Transfer(TransferListener listener, Source source, Keyspace target) throws IOException {
        this.listener = listener;
        this.source = source;
        this.target = target;
        this.capacity = Capacity.of(target.cluster());
        this.uploader = target.uploader();
        this.inspection = new Inspection(capacity, comparison.source(target));
        Stream.of(Outcome.values()).forEach(outcome -> outcomes.put(outcome, new LongAdder()));
    }

    /** Returns the way to the cluster, for further commands. */
    public Uploader uploader() {
        return uploader;
    }

    public Capacity capacity() {
        return capacity;
    }

    /** Reads the whole source, and throws unless the cluster can keep all of it. Returns the databases that have keys. */
    public Set<Integer> check() throws IOException {
        return check(Change.NONE);
    }

    /** Like {@link #check()}, and throws if a value cannot be changed so. */
    public Set<Integer> check(Change change) throws IOException {
        inspection.read(source, change, listener);
        inspection.refuse(source);
        requireRoomFor(inspection.databases());
        return inspection.databases();
    }

    /** Reads a source that was checked once more, and throws if a value cannot be changed so. */
    public void require(Change change) throws IOException {
        try (TransferProgress progress = new TransferProgress(listener, "checking " + source.name())) {
            source.read(capacity.partBytes(), (database, value) -> change.apply(value), progress);
        }
    }

    /** Throws if a source that was checked has one of the {@link OwnKeys}. */
    public void requireNoOwnKey() throws IOException {
        byte[] key = inspection.ownKey();
        if (key != null) {
            throw new IOException(source.name() + " has the key " + ServerLink.shown(key)
                    + ", which the import needs for itself, so nothing was changed; rename it");
        }
    }

    /** Throws if the target has fewer databases. */
    public void requireRoomFor(Set<Integer> databases) {
        target.requireRoomFor(source, databases);
    }

    /** Stores the functions and scripts. The cluster may refuse one, so this comes before any key is written or deleted. */
    public void writeScripts() throws IOException {
        for (byte[] library : inspection.libraries()) {
            RespValue reply = uploader.ask(0, word("FUNCTION"), word("LOAD"), word("REPLACE"), library);
            if (reply.isError()
                    && uploader.ask(0, PayloadCommands.restoreLibrary(library)).isError()) {
                throw refused("library", library, reply.errorMessage());
            }
        }
        for (byte[] script : inspection.scripts()) {
            RespValue reply = uploader.ask(0, word("SCRIPT"), word("LOAD"), script);
            if (reply.isError()) {
                throw refused("script", script, reply.errorMessage());
            }
        }
    }

    /** Returns whether a source that was checked has functions or scripts. */
    public boolean hasScripts() {
        return !inspection.libraries().isEmpty() || !inspection.scripts().isEmpty();
    }

    /**
     * Throws where {@link #writeScripts} would, but loads the texts in this process.
     *
     * @param present the libraries of the cluster
     */
    public void tryScripts(Collection<byte[]> present) throws IOException {
        tryScripts(inspection, capacity, present);
    }

    static void tryScripts(Inspection inspection, Capacity capacity, Collection<byte[]> present) throws IOException {
        ScriptTrial trial = new ScriptTrial(Math.min(capacity.level(), FeatureLevel.NEWEST));
        for (byte[] library :
                Stream.concat(present.stream(), inspection.libraries().stream()).toList()) {
            String error = trial.loadLibrary(library);
            if (error != null) {
                throw refused("library", library, error);
            }
        }
        for (byte[] script : inspection.scripts()) {
            String error = trial.loadScript(script);
            if (error != null) {
                throw refused("script", script, error);
            }
        }
    }

    private static IOException refused(String what, byte[] text, String error) {
        return new IOException(
                "the " + what + " " + ServerLink.shown(text) + " was refused, and no key was changed: " + error);
    }

    /** Changes a value on its way. */
    @FunctionalInterface
    public interface Change {
        Change NONE = value -> value;

        RdbRecord.Value apply(RdbRecord.Value value) throws IOException;
    }

    /** Sets the stages of the following writes. Without this call, all keys are {@link Stage#PROTECTED}. */
    public void setOrder(WriteOrder order) {
        this.order = order;
    }

    /** Writes the keys of a source that was checked, stage by stage. Returns when each has a reply. */
    public void write(boolean replaces, Change change) throws IOException {
        for (Stage stage : Stage.values()) {
            write(stage, replaces, change);
        }
    }

    /** Writes the keys of one stage. Reads the whole source, unless the check has found no such key. */
    public void write(Stage stage, boolean replaces, Change change) throws IOException {
        if (inspection.kinds().stream().noneMatch(kind -> stageOf(kind) == stage)) {
            return;
        }
        boolean isCache = stage == Stage.CACHE;
        KeyUploader keys = new KeyUploader(uploader, capacity.maxValueBytes(), replaces, isCache, this::ended);
        uploader.setEndsAtOom(!isCache);
        try (TransferProgress progress = new TransferProgress(
                listener, (stage == Stage.PROTECTED ? "writing " : "writing the caches of ") + source.name())) {
            source.read(
                    capacity.partBytes(),
                    (database, value) -> {
                        if (stageOf(Inspection.Kind.of(database, value)) == stage) {
                            keys.store(target.databaseFor(database), change.apply(value));
                        }
                    },
                    progress);
            uploader.finish();
        } finally {
            uploader.setEndsAtOom(true);
        }
        if (failure != null) {
            throw failure;
        }
    }

    private Stage stageOf(Inspection.Kind kind) {
        return order.stageOf(target.inPolicies(kind.database()), kind.hasDeadline());
    }

    private synchronized void ended(int database, byte[] key, Outcome outcome, String error) {
        counter(outcome).increment();
        if (outcome == Outcome.FAILED && count(outcome) <= SHOWN_FAILURES) {
            listener.message("key " + ServerLink.shown(key) + " was not imported: " + error);
        } else if (outcome != Outcome.STORED && outcome != Outcome.FAILED) {
            try {
                comparison.excuse(database, key);
            } catch (IOException e) {
                failure = e;
            }
        }
    }

    /**
     * Reads the cluster, and compares it with what {@link #check} has read. Returns whether each key has arrived, or was evicted
     * from a cache.
     *
     * @param deadlines returns the real deadline for a stored one
     */
    public boolean prove(RealDeadlines deadlines) throws IOException {
        if (!hasSucceeded()
                || count(Outcome.STORED) == 0
                        && count(Outcome.KEPT) + count(Outcome.EXPIRED) >= inspection.keyCount()) {
            return hasSucceeded();
        }
        try (TransferProgress progress = new TransferProgress(listener, "comparing")) {
            target.read(comparison.cluster(deadlines), progress, number -> inspection.databases().stream()
                    .anyMatch(used -> target.databaseFor(used) == number));
        } catch (IOException e) {
            if (!lacksRight(e)) {
                throw e;
            }
            proof = "; NOT compared, because this user has no right to RKV.BACKUP";
            return true;
        }
        Comparison.Result result =
                comparison.result(true, source.deadlineErrorMs(), kind -> stageOf(kind) == Stage.CACHE);
        counter(Outcome.STORED).add(-result.evicted());
        counter(Outcome.EVICTED).add(result.evicted());
        result.print(listener::message);
        proof = result.different() == 0
                ? "; compared, no difference"
                : String.format(
                        Locale.ROOT,
                        "; %,d DIFFER from the source; has %s?",
                        result.different(),
                        target.mayEvict() ? "the cluster evicted keys" : "a client written to either side");
        return result.different() == 0;
    }

    /** Returns whether a read of a {@link Keyspace} has failed because the user has no right to it. */
    public static boolean lacksRight(IOException failure) {
        return failure.getCause() instanceof ServerLink.ErrorReply refusal
                && refusal.code().equals("NOPERM");
    }

    /** Returns whether the cluster has refused no key. */
    public boolean hasSucceeded() {
        return count(Outcome.FAILED) == 0;
    }

    private LongAdder counter(Outcome outcome) {
        return Objects.requireNonNull(outcomes.get(outcome));
    }

    private long count(Outcome outcome) {
        return counter(outcome).sum();
    }

    /** Returns one line about the result. */
    public String summary() {
        return String.format(Locale.ROOT, "imported %,d keys", count(Outcome.STORED))
                + describe(Outcome.KEPT, "; kept %,d that existed (--replace replaces them)")
                + describe(Outcome.EXPIRED, "; %,d have expired")
                + describe(Outcome.EVICTED, "; %,d more belong to caches and were evicted")
                + describe(Outcome.FAILED, "; %,d FAILED")
                + proof;
    }

    private String describe(Outcome outcome, String format) {
        return count(outcome) == 0 ? "" : String.format(Locale.ROOT, format, count(outcome));
    }

    @Override
    public void close() throws IOException {
        uploader.close();
        comparison.close();
    }
}
