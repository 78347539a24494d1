package io.raftkv.coordinator.service;

import io.raftkv.coordinator.state.Command;
import io.raftkv.coordinator.state.StateSize;
import io.raftkv.ledger.Account;
import io.raftkv.ledger.Ledger;
import org.jspecify.annotations.Nullable;

/**
 * Counts the replicated state in the ledger, and admits the commands that add to it. The limits of the state allow more than a small heap
 * holds. Memory is a local fact, so the node that receives a command decides before the proposal.
 *
 * <p>Threads: the group's loop.
 */
final class StateMemory {
    private final Account state;

    /** The estimate of the state that the account contains. The rest of the account belongs to later commands. */
    private long counted;

    /** See {@link StateSize#historyRoom}. */
    private long historyRoom;

    /** The bytes of the commands that have ended since the last count. */
    private long ended;

    StateMemory(Ledger ledger) {
        state = ledger.open("state", Account.Kind.LASTING, 0);
    }

    /** Brings the account up to date. To be called soon after each change of the state. */
    void count(StateSize size) {
        long now = size.heapBytes();
        state.add(now - counted - ended);
        ended = 0;
        counted = now;
        historyRoom = size.historyRoom();
    }

    /**
     * Reserves what a command adds. After a result of null, the caller must call {@link #commandEnded}.
     *
     * @param bytes see {@link StateSize#addedBy}
     * @return the error for the client, if there is no room
     */
    @Nullable
    String admit(Command command, long bytes) {
        if (bytes == 0) {
            return null;
        }
        // A node that loads a snapshot holds the state three times: the old one, the bytes, and the new one. An account
        // leaves as much in the pool as it takes, which covers one copy. Elections may use the room of the other one.
        boolean elects =
                command instanceof Command.JoinQueue join && join.role().isElection();
        long needed = bytes + historyRoom + (elects ? 0 : state.usedBytes());
        if (!state.hasRoomFor(needed)) {
            return "OOM the coordinator has no room for more state and its snapshots: " + state.refusal(needed);
        }
        state.add(bytes);
        return null;
    }

    /** The bytes stay in the account until the next count finds them in the state. */
    void commandEnded(long bytes) {
        ended += bytes;
    }
}
