package io.raftkv.raft.sim.faults;

/** The faults that {@link FaultInjector} selects from. */
public enum Fault {
    CRASH_ONE,
    CRASH_LEADER,
    CRASH_MINORITY,
    CRASH_MAJORITY,
    CRASH_ALL,
    ISOLATE_LEADER,
    ISOLATE_ONE,
    /** The servers are divided into two sides that do not reach each other. */
    PARTITION,
    /** Some links of a server lose all messages in one direction. */
    ONE_WAY,
    /** Two sides do not reach each other, and one server reaches both. */
    BRIDGE,
    /** The links of a server fail and recover several times. */
    FLAP,
    /** All links lose and repeat some messages. */
    LOSS,
    /** The connections of a server break, and messages in flight are lost. */
    RESET,
    /** Messages on some links are delayed for seconds. */
    CLOG,
    PAUSE,
    SLOW_DISK,
    /** A single sync takes seconds. */
    STALL_DISK,
    /** The wall clock of a server jumps by up to an hour. */
    WALL_CLOCK,
    /** The leader transfers its leadership. */
    TRANSFER,
    /** A server is drained and stopped. */
    SHUT_DOWN,
    /** A voter on whose promise the leader relies restarts or becomes unreachable. */
    BREAK_PROMISE,
    /** Responses of an earlier term arrive when the same leader leads again. */
    LATE_RESPONSES,
    CHANGE_MEMBERS,
    ABORT_CHANGE,
    /** Bits flip on the disk of a stopped server. */
    DISK_DAMAGE,
    /** An older copy of a disk is restored. */
    DISK_ROLLBACK,
    /** A disk operation fails with an I/O error. */
    DISK_ERROR,
    FULL_DISK
}
