package io.raftkv.raft;

import java.util.List;

/**
 * An entry of the log, see {@link RaftGroup#readLog}.
 *
 * @param term with the index, it identifies the entry also after a manual recovery of the group
 * @param commands those that {@link StateMachine#apply} has received, in their order. Empty for the entries of Raft itself
 */
public record CommittedEntry(EntryInfo info, long term, List<Bytes> commands) {
    public CommittedEntry {
        commands = List.copyOf(commands);
    }
}
