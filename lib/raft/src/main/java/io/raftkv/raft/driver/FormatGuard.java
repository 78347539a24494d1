package io.raftkv.raft.driver;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.DurableState;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.ResultCodec;
import io.raftkv.raft.StateMachine;
import io.raftkv.raft.UnsupportedFormat;
import io.raftkv.raft.replica.UserCode;
import io.raftkv.raft.session.SessionMachine;
import io.raftkv.raft.session.SessionReply;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PushbackInputStream;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Wraps each state machine, and keeps it from running on a log that another kind of state machine has written.
 *
 * <p>The guard stores the {@link Features} of the group, and stops the replica at one that the state machine does not support.
 *
 * <p>A group without features does not name its format. A {@link SessionMachine} skips the commands that it cannot read, and logs of
 * releases may contain such commands between others. But if it can read no command at all, the log was written without sessions. That
 * is known only at the end of the committed log, so the driver asks {@link #whyForeign} there.
 *
 * <p>Threads: those of {@link StateMachine}, unless stated otherwise.
 */
final class FormatGuard implements StateMachine {
    private static final Logger LOG = LoggerFactory.getLogger(FormatGuard.class);
    private static final Bytes RECORD = Bytes.utf8("features");

    private final long groupId;
    private final StateMachine machine;
    private final UserCode.Frequent hints;
    private final @Nullable DurableState durable;

    private Features features = Features.NONE;
    private boolean areFeaturesStored = true;
    /** Whether the state machine has read a command or a state of this group. */
    private volatile boolean isProven;
    /** The first entry with a skipped command; 0 if there is none. */
    private volatile long firstSkipped;

    private long skipped;

    FormatGuard(long groupId, StateMachine machine) {
        this.groupId = groupId;
        this.machine = machine;
        this.hints = new UserCode.Frequent(machine);
        DurableState state = machine.durableState();
        this.durable = state == null ? null : new StateWithFeatures(state);
    }

    StateMachine guarded() {
        return machine;
    }

    /** Returns whether older entries may still show that the log is foreign. A new command would hide that. Threads: any. */
    boolean isUndecided() {
        return !isProven && machine instanceof SessionMachine;
    }

    /** Returns why the commands so far are those of another state machine, or null. Threads: any. */
    @Nullable
    String whyForeign() {
        return isProven || firstSkipped == 0
                ? null
                : "the commands from entry " + firstSkipped + " on were written without sessions, and a SessionMachine"
                        + " would skip them all; open the group with its former state machine, or wrap that with"
                        + " SessionMachine.addedTo";
    }

    @Override
    public @Nullable Object apply(EntryInfo entry, Bytes command) {
        String feature = Features.nameIn(command);
        if (feature != null) {
            enable(feature);
            return null;
        }
        Object result = machine.apply(entry, command);
        if (result instanceof SessionReply reply && reply.status() == SessionReply.Status.MALFORMED) {
            skipped(entry.index());
        } else if (!isProven) {
            isProven = true;
        }
        return result;
    }

    @Override
    public void termBegins() {
        machine.termBegins();
    }

    @Override
    public void lookAhead(List<Bytes> commands) {
        // The state machine knows neither the command for a feature, nor the format of the commands behind it.
        int end = 0;
        while (end < commands.size() && Features.nameIn(commands.get(end)) == null) {
            end++;
        }
        List<Bytes> known = commands.subList(0, end);
        hints.run(() -> machine.lookAhead(known));
    }

    private void skipped(long index) {
        if (++skipped == 1) {
            firstSkipped = index;
        }
        if (Long.bitCount(skipped) == 1) {
            LOG.warn(
                    "group {}: entry {} has a command that is no SessionCommand; it is not executed ({} so far)",
                    groupId,
                    index,
                    skipped);
        }
    }

    private void enable(String feature) {
        if (!machine.supports(feature)) {
            throw new IllegalStateException(unsupported(feature));
        }
        change(features.with(feature));
    }

    private String unsupported(String feature) {
        return "the group has enabled the feature \"" + feature
                + "\", which this state machine does not support; start a version of the program that does";
    }

    private void change(Features next) {
        if (!next.equals(features)) {
            features = next;
            areFeaturesStored = false;
            machine.featuresChanged(next.names());
        }
    }

    @Override
    public boolean canApply(Bytes command) {
        String feature = Features.nameIn(command);
        return feature == null ? machine.canApply(command) : machine.supports(feature);
    }

    @Override
    public FrozenState freeze() {
        String foreign = whyForeign();
        if (foreign != null) {
            throw new IllegalStateException(foreign);
        }
        return new Frozen(features, machine.freeze());
    }

    private record Frozen(Features features, FrozenState state) implements FrozenState {
        @Override
        public void writeTo(OutputStream out) throws IOException {
            out.write(features.encode());
            state.writeTo(out);
        }

        @Override
        public void close() {
            state.close();
        }
    }

    @Override
    public void clear() {
        change(Features.NONE);
        machine.clear();
    }

    @Override
    public Runnable load(InputStream source) throws IOException {
        PushbackInputStream in = new PushbackInputStream(source, Features.MARK_BYTES);
        Features loaded = supported(Features.read(in));
        Runnable swap = machine.load(in);
        return () -> {
            change(loaded);
            swap.run();
            isProven = true;
        };
    }

    private Features supported(Features found) throws UnsupportedFormat {
        for (String feature : found.names()) {
            if (!machine.supports(feature)) {
                throw new UnsupportedFormat(unsupported(feature));
            }
        }
        return found;
    }

    @Override
    public @Nullable ResultCodec resultCodec() {
        return machine.resultCodec();
    }

    @Override
    public @Nullable Executor executor() {
        return machine.executor();
    }

    @Override
    public @Nullable DurableState durableState() {
        return durable;
    }

    private final class StateWithFeatures implements DurableState {
        private final DurableState state;

        StateWithFeatures(DurableState state) {
            this.state = state;
        }

        @Override
        public Map<Bytes, Bytes> records() throws IOException {
            Map<Bytes, Bytes> records = state.records();
            InputStream stored = new ByteArrayInputStream(
                    records.getOrDefault(RECORD, Bytes.EMPTY).toArray());
            change(supported(Features.read(new PushbackInputStream(stored, Features.MARK_BYTES))));
            isProven |= !records.isEmpty();
            return records;
        }

        @Override
        public void commit(Map<Bytes, Bytes> changed) throws IOException {
            if (whyForeign() != null) {
                // The state would claim to contain the skipped commands.
                return;
            }
            Map<Bytes, Bytes> records = changed;
            if (!areFeaturesStored) {
                records = new HashMap<>(changed);
                records.put(RECORD, Bytes.wrap(features.encode()));
            }
            state.commit(records);
            areFeaturesStored = true;
        }

        @Override
        public void sync() throws IOException {
            state.sync();
        }

        @Override
        public void close() {
            state.close();
        }
    }
}
