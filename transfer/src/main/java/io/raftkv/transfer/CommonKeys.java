package io.raftkv.transfer;

import io.raftkv.rdb.RdbRecord;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * The keys that both a whole database and the cluster clients have.
 *
 * @param some of their names, for a message
 */
public record CommonKeys(long count, List<String> some) {
    private static final int SHOWN = 10;
    private static final Ledger.Note IN_DATABASE = note(0);
    private static final Ledger.Note IN_CLUSTER = note(1);

    private static Ledger.Note note(int side) {
        return new Ledger.Note(side, RdbRecord.NO_DEADLINE, new ValueDigest.Result(' ', 0));
    }

    /** Reads both sides, in constant memory. */
    public static CommonKeys of(PlainDatabase database, TransferListener listener) throws IOException {
        if (!database.target().hasKeys()) {
            return new CommonKeys(0, List.of());
        }
        try (Ledger ledger = new Ledger()) {
            try (TransferProgress progress = new TransferProgress(listener, "listing the keys of the cluster")) {
                database.readTarget(noting(ledger, IN_CLUSTER), progress);
            }
            try (TransferProgress progress = new TransferProgress(listener, "listing " + database.name())) {
                database.read(Source.PART_BYTES, noting(ledger, IN_DATABASE), progress);
            }
            long[] count = {0};
            List<String> some = new ArrayList<>();
            ledger.read((name, notes) -> {
                // The notes of the cluster come first. A side has several after the failure of a server.
                if (notes.get(0).batch() != notes.get(notes.size() - 1).batch() && ++count[0] <= SHOWN) {
                    some.add(ServerLink.shown(name.key().array()));
                }
            });
            return new CommonKeys(count[0], some.stream().sorted().toList());
        }
    }

    private static Visitor noting(Ledger ledger, Ledger.Note side) {
        return (database, value) -> {
            if (value.isFirst() && value.deadlineMs() > System.currentTimeMillis()) {
                ledger.add(0, value.key(), side);
            }
        };
    }
}
