package io.raftkv.kvserver.shard;

import io.raftkv.kvserver.shard.state.ShardStateMachine;
import io.raftkv.kvserver.shard.state.StoredState;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.DurableState;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.session.BoundedResults;
import java.io.IOException;
import java.io.InputStream;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * A shard on disk in the simulator, where no thread can wait for another one. So {@link #sync} makes the checkpoint itself. Other checkpoints
 * end while further commands are executed, as those of a busy shard.
 */
final class InlineSync implements BoundedResults, DurableState {
    /** The number of commits after which a checkpoint begins. */
    private static final int COMMITS = 30;

    private final ShardStateMachine state;
    private final StoredState stored;
    private final SimulatedPageWriter writer;
    private int commits;

    InlineSync(ShardStateMachine state, SimulatedPageWriter writer) {
        this.state = state;
        this.stored = (StoredState) state.durableState();
        this.writer = writer;
    }

    @Override
    public DurableState durableState() {
        return this;
    }

    @Override
    public void sync() throws IOException {
        CompletableFuture<Void> checkpoint = stored.checkpoint();
        writer.finish();
        StoredState.await(checkpoint);
    }

    @Override
    public Map<Bytes, Bytes> records() {
        return stored.records();
    }

    @Override
    public void commit(Map<Bytes, Bytes> changed) throws IOException {
        stored.commit(changed);
        if (++commits % COMMITS == 0) {
            stored.checkpoint();
        }
    }

    @Override
    public void close() {
        writer.close();
        stored.close();
    }

    @Override
    public void termBegins() {
        state.termBegins();
    }

    @Override
    public Executor executor() {
        return state.executor();
    }

    @Override
    public Object apply(EntryInfo entry, Bytes command) {
        return state.apply(entry, command);
    }

    @Override
    public boolean boundsResultOf(Bytes command) {
        return state.boundsResultOf(command);
    }

    @Override
    public boolean boundsResults() {
        return state.boundsResults();
    }

    @Override
    public Object applyWithin(EntryInfo entry, Bytes command, long maxBytes) {
        return state.applyWithin(entry, command, maxBytes);
    }

    @Override
    public FrozenState freeze() {
        return state.freeze();
    }

    @Override
    public void clear() {
        state.clear();
    }

    @Override
    public Runnable load(InputStream in) throws IOException {
        return state.load(in);
    }
}
