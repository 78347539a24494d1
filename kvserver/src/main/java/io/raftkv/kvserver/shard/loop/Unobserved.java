package io.raftkv.kvserver.shard.loop;

import io.raftkv.raft.Completion;
import io.raftkv.raft.RaftException;
import org.jspecify.annotations.Nullable;

/** For a request to the Raft group whose result does not matter, because its cause repeats it. */
public enum Unobserved implements Completion {
    INSTANCE;

    @Override
    public void succeeded(@Nullable Object nothing) {}

    @Override
    public void failed(RaftException failure) {}
}
