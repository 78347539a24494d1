package io.raftkv.transfer.redis;

import io.raftkv.transfer.Keyspace;
import io.raftkv.transfer.RealDeadlines;
import io.raftkv.transfer.Transfer;
import io.raftkv.transfer.TransferListener;
import io.raftkv.transfer.WriteOrder;
import java.io.IOException;
import java.util.Map;
import java.util.Set;

/**
 * Imports a source that does not change meanwhile. The methods return whether each key has arrived.
 *
 * <p>Threads: one.
 */
public record ImportRun(TransferListener listener, Keyspace target, boolean replaces, boolean compares) {
    public boolean fromFiles(SavedFiles saved) throws IOException {
        try (Transfer transfer = new Transfer(listener, saved.snapshot(), target)) {
            Set<Integer> used =
                    transfer.check(saved.commands().isEmpty() ? Transfer.Change.NONE : ShiftedDeadlines::shifted);
            if (!saved.commands().isEmpty()) {
                new AppendOnlyImport(listener, saved, transfer, target).run(used, replaces, compares);
                return true;
            }
            transfer.writeScripts();
            return writeKeys(transfer);
        }
    }

    /** Reads the keys of a running Redis one by one. */
    public boolean byScan(RedisSource.Nodes source) throws IOException {
        try (Transfer transfer =
                new Transfer(listener, new RedisScan(source, target.cluster().loops()), target)) {
            transfer.check();
            transfer.writeScripts();
            if (replaces) {
                target.clear(transfer.uploader());
            }
            return writeKeys(transfer);
        }
    }

    private boolean writeKeys(Transfer transfer) throws IOException {
        transfer.setOrder(WriteOrder.of(target.cluster(), Map.of()));
        transfer.write(replaces, Transfer.Change.NONE);
        boolean isSound = compares ? transfer.prove(RealDeadlines.SAME) : transfer.hasSucceeded();
        listener.result(transfer.summary());
        return isSound;
    }
}
