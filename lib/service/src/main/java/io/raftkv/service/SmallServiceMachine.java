package io.raftkv.service;

import io.raftkv.raft.StateMachine;
import io.raftkv.raft.UnsupportedFormat;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;

/** The state of a service that is copied as a whole for each snapshot. Threads: see {@link ServiceMachine}. */
public interface SmallServiceMachine<C, Q, R> extends ServiceMachine<C, Q, R> {
    /** Writes the whole state. During an upgrade, {@link #saveAs} takes its place. */
    void save(DataOutputStream out) throws IOException;

    /** Replaces the whole state by one that {@link #save} has written, perhaps in an earlier version of the program. Must read all bytes. */
    void restore(DataInputStream in) throws IOException;

    @Override
    default StateMachine.FrozenState freeze() {
        ByteArrayOutputStream state = new ByteArrayOutputStream();
        try {
            save(new DataOutputStream(state));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return new SavedState(state);
    }

    @Override
    default Runnable load(InputStream in) throws IOException {
        byte[] state = in.readAllBytes();
        return () -> {
            try {
                InputStream rest = new ByteArrayInputStream(state);
                restore(new DataInputStream(rest));
                if (rest.available() > 0) {
                    throw new UnsupportedFormat(
                            "restore has left " + rest.available() + " of " + state.length + " bytes unread");
                }
            } catch (IOException e) {
                throw new UncheckedIOException("the state machine could not restore its state: " + e, e);
            }
        };
    }
}
