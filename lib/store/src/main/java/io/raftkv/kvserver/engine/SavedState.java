package io.raftkv.kvserver.engine;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/**
 * A savepoint of a {@link PageEngine}. It holds all pages as a frozen state does, so later changes copy them. To go back, it frees the copies
 * and takes the old roots again.
 *
 * <p>Threads: the loop of the shard.
 */
final class SavedState implements Engine.Savepoint {
    private final Pages pages;
    private final DeletedValues deleted;
    private final KeyspaceTx tx;
    private final Totals totals;
    private final Collection<Database> databases;
    private final List<Database> before;

    /** The trees that were deleted earlier. They wait, because {@link #undo} takes back all that was released meanwhile. */
    private final PlaceList deletedBefore;

    /** @param databases shows later databases too */
    SavedState(Pages pages, DeletedValues deleted, KeyspaceTx tx, Totals totals, Collection<Database> databases) {
        this.pages = pages;
        this.deleted = deleted;
        this.tx = tx;
        this.totals = totals;
        this.databases = databases;
        before = new ArrayList<>(databases.size());
        databases.forEach(database -> before.add(database.copy()));
        deletedBefore = deleted.setAside();
        pages.save();
        tx.count(new NewPages(totals));
    }

    @Override
    public void keep() {
        tx.end();
        tx.count(null);
        pages.keepChanges();
        deleted.takeBack(deletedBefore);
    }

    @Override
    public void undo() {
        tx.abandon();
        tx.count(null);
        for (Database database : databases) {
            deleted.addKeys(database.keys);
            deleted.add(database.deadlines);
            restore(database);
        }
        deleted.freeUnheld();
        pages.undoChanges();
        deleted.takeBack(deletedBefore);
    }

    private void restore(Database database) {
        Database old = before.stream()
                .filter(saved -> saved.number == database.number)
                .findAny()
                .orElseGet(() -> new Database(database.number));
        totals.add(old.size - database.size, old.expiring - database.expiring, old.bytes - database.bytes);
        database.take(old);
        totals.set(database);
    }
}
