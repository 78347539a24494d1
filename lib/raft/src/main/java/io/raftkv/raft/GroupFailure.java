package io.raftkv.raft;

/**
 * States why a replica stopped by itself. The other groups of its server continue.
 *
 * <p>The stopped replica neither votes nor serves until its server is restarted. Its votes and entries are on disk.
 *
 * <p>If the same command fails on all replicas, the group has no leader. An operator can remove the command from the log, see
 * docs/recovery.md.
 *
 * @param index log index of the entry that could not be applied; 0 if the failure concerns no entry
 * @param command position of the command in this entry, from 0
 * @param cause text of the exception
 */
public record GroupFailure(long index, int command, String cause) {
    /** Creates a failure that concerns no entry. */
    public GroupFailure(String cause) {
        this(0, 0, cause);
    }

    @Override
    public String toString() {
        return index == 0 ? cause : "command " + command + " of entry " + index + " could not be applied: " + cause;
    }
}
