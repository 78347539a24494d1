package io.raftkv.kvserver.migration;

import io.raftkv.kvserver.engine.Key;
import io.raftkv.protocol.Change;
import io.raftkv.protocol.ChangePage;
import io.raftkv.raft.sim.world.SimWorld;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;

/** Reads the change feed at random servers and ports. Sometimes it crashes, and continues with the last cursor that it has stored. */
final class SimulatedReader {

    /** In place of the value of a key that is gone. */
    static final String GONE = "null";

    private final SimulatedCluster cluster;
    private final SimWorld world;
    private final List<Change> changes = new ArrayList<>();
    private String cursor;

    private String storedCursor;
    private int storedChanges;

    private SimulatedConnection connection;
    private boolean isLastCall;
    private boolean hasEnded;

    SimulatedReader(SimulatedCluster cluster, String cursor) {
        this.cluster = cluster;
        this.world = cluster.world;
        this.cursor = cursor;
        this.storedCursor = cursor;
        read();
    }

    private void read() {
        if (connection == null || connection.isLost() || world.chance(0.1)) {
            connection = cluster.server(cluster.anyServer()).connect(world.chance(0.5));
        }
        boolean mayEnd = isLastCall;
        String count = " COUNT " + (1 << world.random.nextInt(8));
        String block = world.chance(0.5) ? "" : " BLOCK " + world.between(1, 200);
        connection.send("RKV.CHANGES " + cursor + count + block, reply -> received(reply, mayEnd));
    }

    private void received(RespValue reply, boolean mayEnd) {
        if (!reply.isError()) {
            ChangePage page = ChangePage.of(reply);
            changes.addAll(page.changes());
            hasEnded = mayEnd && page.changes().isEmpty();
            if (cursor.equals(ChangePage.NOW) || world.chance(0.3)) {
                storedCursor = page.cursor();
                storedChanges = changes.size();
            }
            cursor = page.cursor();
        } else if (!cluster.hasFaults || !List.of("UNKNOWN", "TRYAGAIN").contains(Caller.codeOf(reply))) {
            throw world.failure("a reader has received " + reply);
        }
        if (!isLastCall && world.chance(0.03)) {
            cursor = storedCursor;
            changes.subList(storedChanges, changes.size()).clear();
        }
        if (!hasEnded) {
            boolean rests = !isLastCall && world.chance(0.03);
            world.after(world.exponential(SimWorld.millis(rests ? 600 : 3)), this::read);
        }
    }

    /** Reads until a page is empty. */
    void catchUp() {
        isLastCall = true;
        cluster.await("a reader does not reach the end", () -> hasEnded);
    }

    List<Change> changes() {
        return changes;
    }

    /** Returns the values that a key has had, in the order of their arrival. */
    List<String> valuesOf(String key) {
        int slot = Key.of(key).hashSlot();
        return changes.stream()
                .filter(change -> key.equals(change.keyText()) || change.slots().get(slot))
                .map(change -> change.value().isNull() ? GONE : change.value().asText())
                .toList();
    }
}
