package io.raftkv.service;

import io.raftkv.raft.StateMachine;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;

/** A state that was copied into memory for a snapshot. Threads: one at a time. */
record SavedState(ByteArrayOutputStream bytes) implements StateMachine.FrozenState {
    @Override
    public void writeTo(OutputStream out) throws IOException {
        bytes.writeTo(out);
    }

    @Override
    public void close() {}
}
