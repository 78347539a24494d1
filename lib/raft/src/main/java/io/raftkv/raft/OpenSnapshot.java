package io.raftkv.raft;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;

/**
 * A snapshot that is being read, see {@link RaftGroup#openSnapshot}. Its file takes space until it is closed.
 *
 * <p>Threads: one that may wait for the disk.
 *
 * @param last the last entry whose effects the state contains
 * @param state for {@link StateMachine#load}
 */
public record OpenSnapshot(EntryInfo last, InputStream state) implements Closeable {
    @Override
    public void close() throws IOException {
        state.close();
    }
}
