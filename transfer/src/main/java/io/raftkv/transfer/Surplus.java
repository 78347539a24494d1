package io.raftkv.transfer;

import java.io.IOException;
import java.util.List;

/**
 * Finds the keys that a target had before a copy, and that the source lacks. It needs constant memory.
 *
 * <p>Threads: one.
 */
public final class Surplus implements AutoCloseable {
    private static final ValueDigest.Result NO_VALUE = new ValueDigest.Result('-', 0);
    private static final Ledger.Note OLD = new Ledger.Note(0, 0, NO_VALUE);
    private static final Ledger.Note COPIED = new Ledger.Note(1, 0, NO_VALUE);

    private final Ledger ledger = new Ledger();
    private boolean hasOldKeys;

    /** Receives keys. */
    @FunctionalInterface
    public interface Receiver {
        void key(int database, byte[] key) throws IOException;
    }

    /** Notes a key of the target. All these come before the first copied key. */
    public void old(int database, byte[] key) throws IOException {
        hasOldKeys = true;
        ledger.add(database, key, OLD);
    }

    /** Notes a key of the source. */
    public void copied(int database, byte[] key) throws IOException {
        if (hasOldKeys) {
            ledger.add(database, key, COPIED);
        }
    }

    /**
     * Passes each old key that was not copied.
     *
     * @param checkpoint passed for each key of both sides
     */
    public void read(Receiver receiver, Checkpoint checkpoint) throws IOException {
        ledger.read((name, notes) -> {
            checkpoint.pass();
            if (isOnlyOld(notes)) {
                receiver.key(name.database(), name.key().array());
            }
        });
    }

    private static boolean isOnlyOld(List<Ledger.Note> notes) {
        return notes.get(notes.size() - 1).batch() == OLD.batch();
    }

    @Override
    public void close() throws IOException {
        ledger.close();
    }
}
