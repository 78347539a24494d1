package io.raftkv.raft.sim.checks;

import io.raftkv.raft.ApplyElsewhere;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.DurableState;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.ResultCodec;
import io.raftkv.raft.StateMachine;
import io.raftkv.raft.sim.Workload;
import io.raftkv.raft.sim.world.SimThread;
import io.raftkv.raft.sim.world.SimWorld;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.zip.CRC32C;
import java.util.zip.CheckedOutputStream;

/**
 * Wraps the state machine of a workload, and checks that the node keeps the contract of {@link StateMachine}. Equal
 * commands must have equal results and states on all replicas.
 */
public final class CheckedStateMachine implements StateMachine {
    /** Receives the results and the state hashes. */
    public interface Listener {
        void result(long index, int ordinal, Object result);

        void state(long index, int ordinal, long hash);

        /** Called at the start for a state that was on disk. */
        void kept(long index, int ordinal, long hash);
    }

    private static final double LONG_SNAPSHOTS = 0.005;
    /** A state on disk is large. So more crashes occur while one is replaced. */
    private static final double LONG_SNAPSHOTS_OF_DISKS = 0.1;

    private static final String FAILED_LOAD = "the state machine cannot load its state just now";

    private static final Bytes RECORD = Bytes.utf8("checked");

    private final SimThread loop;
    /** The thread that calls the state machine: its executor or the event loop. */
    private final SimThread thread;

    private final StateMachine machine;
    private final DurableState durable;
    private final WorkloadFunctions functions;
    private final double applyNanos;
    private final Listener listener;
    private EntryInfo last = new EntryInfo(0, 0, 0);
    /** The number of applied commands of the {@link #last} entry. */
    private int ordinal;

    private boolean opened;
    private boolean failsNextLoad;
    private boolean failsNextCommand;
    private boolean frozen;
    private boolean cleared;

    /** The functions of the workload for its state machine. */
    private interface WorkloadFunctions {
        long hash();

        int hashEvery();

        Object result(Object applied);
    }

    private CheckedStateMachine(
            SimThread loop,
            SimThread ofExecutor,
            StateMachine machine,
            WorkloadFunctions functions,
            double applyNanos,
            Listener listener) {
        this.loop = loop;
        this.machine = machine;
        this.thread = machine.executor() == null ? loop : ofExecutor;
        this.durable = machine.durableState() == null ? null : new CheckedDurableState(machine.durableState());
        this.functions = functions;
        this.applyNanos = applyNanos;
        this.listener = listener;
    }

    /** @param applyNanos the mean duration of a command */
    public static <M extends StateMachine> CheckedStateMachine of(
            Workload<M, ?> workload, Workload.Host host, SimThread loop, double applyNanos, Listener listener)
            throws IOException {
        M machine = workload.machine(host);
        WorkloadFunctions functions = new WorkloadFunctions() {
            @Override
            public long hash() {
                workload.check(machine);
                return workload.hash(machine);
            }

            @Override
            public int hashEvery() {
                return workload.hashEvery();
            }

            @Override
            public Object result(Object applied) {
                return workload.result(applied);
            }
        };
        return new CheckedStateMachine(loop, (SimThread) host.thread(), machine, functions, applyNanos, listener);
    }

    @Override
    public boolean canApply(Bytes command) {
        return machine.canApply(command);
    }

    @Override
    public ResultCodec resultCodec() {
        return machine.resultCodec();
    }

    @Override
    public void termBegins() {
        onThread("termBegins");
        machine.termBegins();
    }

    @Override
    public Executor executor() {
        return machine.executor();
    }

    @Override
    public DurableState durableState() {
        return durable;
    }

    /** Stores the last command with the state, and checks the state after a restart. */
    private final class CheckedDurableState implements DurableState {
        private final DurableState state;

        CheckedDurableState(DurableState state) {
            this.state = state;
        }

        @Override
        public Map<Bytes, Bytes> records() throws IOException {
            Map<Bytes, Bytes> records = new HashMap<>(state.records());
            Bytes stored = records.remove(RECORD);
            if (stored != null) {
                ByteBuffer in = stored.asByteBuffer();
                last = new EntryInfo(in.getLong(), in.getLong(), in.getLong());
                ordinal = in.getInt();
                listener.kept(last.index(), ordinal, functions.hash());
            }
            return records;
        }

        @Override
        public void commit(Map<Bytes, Bytes> changed) throws IOException {
            if (opened && loop.world.current() != thread) {
                throw loop.world.failure("commit ran on " + loop.world.current() + ", not on " + thread);
            }
            Map<Bytes, Bytes> records = new HashMap<>(changed);
            ByteBuffer record = ByteBuffer.allocate(3 * Long.BYTES + Integer.BYTES);
            record.putLong(last.index()).putLong(last.logTimeMs()).putLong(last.clusterTimeMs());
            records.put(RECORD, Bytes.wrap(record.putInt(ordinal).array()));
            state.commit(records);
        }

        @Override
        public void sync() throws IOException {
            if (opened && (loop.world.current() == loop || loop.world.current() == thread)) {
                throw loop.world.failure("sync ran on " + loop.world.current());
            }
            state.sync();
        }

        @Override
        public void close() {
            state.close();
        }
    }

    public static long hashOfSnapshot(StateMachine machine) {
        try (FrozenState state = machine.freeze()) {
            CheckedOutputStream out = new CheckedOutputStream(OutputStream.nullOutputStream(), new CRC32C());
            state.writeTo(out);
            return out.getChecksum().getValue();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public Object apply(EntryInfo entry, Bytes command) {
        onThread("apply");
        if (failsNextCommand) {
            throw new IllegalStateException("the state machine cannot apply a command");
        }
        if (entry.index() < last.index() || entry.logTimeMs() < last.logTimeMs()) {
            throw loop.world.failure("log time: applied " + entry + " after " + last);
        }
        if (entry.clusterTimeMs() < last.clusterTimeMs()) {
            throw loop.world.failure("cluster time: applied " + entry + " after " + last);
        }
        long index = entry.index();
        ordinal = index == last.index() ? ordinal + 1 : 1;
        last = entry;
        thread.spend(loop.world.exponential(applyNanos));
        Object result;
        try {
            result = machine.apply(entry, command);
        } catch (ApplyElsewhere e) {
            ordinal--;
            throw e;
        }
        listener.result(index, ordinal, functions.result(result));
        if (!frozen && index % functions.hashEvery() == 0) {
            listener.state(index, ordinal, functions.hash());
        }
        return result;
    }

    public StateMachine watched() {
        return machine;
    }

    /** Runs {@code query} on the state machine. */
    public Object read(Function<StateMachine, Object> query) {
        onThread("read");
        return query.apply(machine);
    }

    /**
     * Returns a digest of the state, which is equal on all replicas that have applied the same commands. Returns null
     * while a state is being saved or loaded.
     */
    public String digest() {
        return frozen || cleared ? null : last.index() + "." + ordinal + ":" + Long.toHexString(functions.hash());
    }

    private void onThread(String what) {
        if (cleared && !"replace".equals(what)) {
            throw loop.world.failure(what + " while a state is being loaded");
        }
        if (loop.world.current() != thread) {
            throw loop.world.failure(what + " ran on " + loop.world.current() + ", not on " + thread);
        }
    }

    @Override
    public FrozenState freeze() {
        onThread("freeze");
        if (frozen) {
            throw loop.world.failure("frozen twice");
        }
        frozen = true;
        return new Frozen();
    }

    private final class Frozen implements FrozenState {
        private final FrozenState state = machine.freeze();
        private final EntryInfo frozenAt = last;
        private final int commands = ordinal;
        private boolean written;
        private boolean closed;

        @Override
        public void writeTo(OutputStream out) throws IOException {
            if (written || closed || loop.world.current() == loop) {
                throw loop.world.failure("written " + written + ", closed " + closed + " on " + loop.world.current());
            }
            written = true;
            delaySometimes();
            DataOutputStream data = new DataOutputStream(out);
            data.writeLong(frozenAt.index());
            data.writeLong(frozenAt.logTimeMs());
            data.writeLong(frozenAt.clusterTimeMs());
            data.writeInt(commands);
            data.flush();
            state.writeTo(out);
        }

        @Override
        public void close() {
            onThread("close");
            if (closed) {
                throw loop.world.failure("closed twice");
            }
            closed = true;
            frozen = false;
            state.close();
        }
    }

    /** Sometimes takes long to write or read a state. Other work of the server must not wait for it. */
    private void delaySometimes() {
        SimThread thread = loop.world.current();
        if (thread != null && loop.world.chance(durable == null ? LONG_SNAPSHOTS : LONG_SNAPSHOTS_OF_DISKS)) {
            thread.spend(loop.world.between(1, SimWorld.seconds(2)));
        }
    }

    @Override
    public void clear() {
        if (opened) {
            onThread("clear");
        }
        if (frozen) {
            throw loop.world.failure("cleared while it is frozen");
        }
        machine.clear();
        last = new EntryInfo(0, 0, 0);
        ordinal = 0;
        cleared = opened;
    }

    /** Called when the group is open. From then on, snapshots must not be loaded on the event loop. */
    public void opened() {
        opened = true;
    }

    /** Lets the next {@link #load} fail, as user code may. */
    public void failNextLoad() {
        failsNextLoad = true;
    }

    /** Lets the next command fail, as on a server with too little memory. This replica must stop, and its group must continue. */
    public void failNextCommand() {
        failsNextCommand = true;
    }

    public boolean failsNextCommand() {
        return failsNextCommand;
    }

    public static boolean isFailedLoad(IOException failure) {
        return FAILED_LOAD.equals(failure.getMessage());
    }

    @Override
    public Runnable load(InputStream in) throws IOException {
        if (failsNextLoad && !opened) {
            failsNextLoad = false;
            throw new IOException(FAILED_LOAD);
        }
        if (opened && loop.world.current() == loop) {
            throw loop.world.failure("load ran on the loop");
        }
        delaySometimes();
        DataInputStream data = new DataInputStream(in);
        EntryInfo loaded = new EntryInfo(data.readLong(), data.readLong(), data.readLong());
        int commands = data.readInt();
        Runnable replace = machine.load(in);
        return () -> replace(loaded, commands, replace);
    }

    private void replace(EntryInfo loaded, int commands, Runnable replace) {
        if (opened) {
            onThread("replace");
        }
        replace.run();
        cleared = false;
        last = loaded;
        ordinal = commands;
        if (!frozen) {
            listener.state(last.index(), ordinal, functions.hash());
        }
    }
}
