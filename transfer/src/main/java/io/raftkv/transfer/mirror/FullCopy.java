package io.raftkv.transfer.mirror;

import io.raftkv.rdb.RdbRecord;
import io.raftkv.transfer.Checkpoint;
import io.raftkv.transfer.Surplus;
import io.raftkv.transfer.TransferListener;
import io.raftkv.transfer.TransferProgress;
import io.raftkv.transfer.Visitor;
import io.raftkv.transfer.text.Units;
import java.io.IOException;
import java.util.Locale;

/**
 * Copies all keys over those of the target, and deletes the surplus ones last. So the target never lacks a key that both sides have had.
 *
 * <p>Threads: one.
 */
final class FullCopy implements Visitor, AutoCloseable {
    private final TransferListener listener;
    private final Pairing pairing;
    private final KeyWriter writer;
    private final Surplus surplus = new Surplus();

    private long keys;
    private long bytes;
    private long deleted;

    FullCopy(TransferListener listener, Pairing pairing, KeyWriter writer) {
        this.listener = listener;
        this.pairing = pairing;
        this.writer = writer;
    }

    /** The first step. */
    void listOldKeys(Target target) throws IOException {
        Marker marker = new Marker(target);
        for (int database : target.usedDatabases()) {
            target.scan(database, "*", (number, key) -> {
                if (!marker.is(new KeyName(number, key))) {
                    surplus.old(number, key);
                }
            });
        }
    }

    /** The second step. */
    void overwrite(Checkpoint between) throws IOException {
        try (TransferProgress progress = new TransferProgress(listener, "copying")) {
            pairing.source().read(writer.partBytes(), this, (records, part) -> {
                bytes += records.length;
                progress.show(part, bytes);
                between.pass();
            });
        }
    }

    @Override
    public void mark() {
        writer.expectValues();
    }

    @Override
    public void value(int database, RdbRecord.Value value) throws IOException {
        writer.put(pairing.databaseFor(database), value);
        if (value.isLast()) {
            surplus.copied(pairing.databaseFor(database), value.key());
            keys++;
        }
    }

    @Override
    public void withdraw() throws IOException {
        writer.abandon(); // The feed has the deletion of each key that the next server lacks.
    }

    /** The last step. */
    void deleteSurplus(Checkpoint between) throws IOException {
        surplus.read(
                (database, key) -> {
                    writer.delete(new KeyName(database, key));
                    deleted++;
                },
                between);
    }

    String summary() {
        return String.format(Locale.ROOT, "copied %,d keys (%s)", keys, Units.bytes(bytes))
                + (deleted == 0 ? "" : String.format(Locale.ROOT, ", and deleted %,d others", deleted));
    }

    @Override
    public void close() throws IOException {
        surplus.close();
    }
}
