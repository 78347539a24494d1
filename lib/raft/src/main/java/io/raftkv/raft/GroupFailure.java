package io.raftkv.raft;

/**
 * States why a replica stopped by itself. The other groups of its server continue.
 *
 * <p>The stopped replica neither votes nor serves until it is opened again. Its votes and entries are on disk.
 *
 * <p>If the same command fails on all replicas, the group has no leader. An operator can remove the command from the log, see
 * docs/operate/recovery.md.
 *
 * @param index log index of the entry that could not be applied; 0 if the failure concerns no entry
 * @param command position of the command in this entry, from 0
 * @param cause text of the exception
 * @param lacksMemory whether the state machine has thrown {@link StateDoesNotFit}. Then the entry is sound, and must not be removed
 */
public record GroupFailure(long index, int command, String cause, boolean lacksMemory) {
    /** Creates a failure with another cause than a lack of memory. */
    public GroupFailure(long index, int command, String cause) {
        this(index, command, cause, false);
    }

    /** Creates a failure that concerns no entry. */
    public GroupFailure(String cause) {
        this(0, 0, cause);
    }

    /** Returns the failure of a replica whose state does not fit. */
    public static GroupFailure of(StateDoesNotFit cause) {
        return new GroupFailure(0, 0, String.valueOf(cause.getMessage()), true);
    }

    @Override
    public String toString() {
        return index == 0 ? cause : "command " + command + " of entry " + index + " could not be applied: " + cause;
    }
}
