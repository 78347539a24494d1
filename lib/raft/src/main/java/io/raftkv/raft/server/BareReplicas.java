package io.raftkv.raft.server;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.StateMachine;
import io.raftkv.raft.UnsupportedFormat;
import io.raftkv.raft.log.AtomicFile;
import io.raftkv.raft.log.Disk;
import io.raftkv.raft.session.SessionMachine;
import java.io.IOException;
import java.util.HexFormat;

/**
 * Notes which replicas were created without a {@link SessionMachine}. Their logs cannot show that for sure, because a bare command may look
 * like one of a session.
 *
 * <p>Threads: any that may wait for the disk; one for each group.
 */
final class BareReplicas {
    private final Disk disk;

    BareReplicas(Disk disk) {
        this.disk = disk;
    }

    /**
     * Call this before a replica is opened.
     *
     * @param isNew whether the folder has no replica of the group
     * @throws UnsupportedFormat if the state machine has sessions from the beginning, and the replica has not
     */
    void check(long groupId, boolean isNew, StateMachine machine) throws IOException {
        String name = "without-sessions-" + HexFormat.of().toHexDigits(groupId);
        boolean hasSessions = machine instanceof SessionMachine && !machine.supports(SessionMachine.FEATURE);
        if (isNew && !hasSessions) {
            new AtomicFile(disk, name).write(Bytes.EMPTY);
        } else if (hasSessions && disk.exists(name)) {
            if (!isNew) {
                throw new UnsupportedFormat(
                        "the replica of group " + groupId + " was created without sessions, as the file " + name
                                + " says; open it with its former state machine, or wrap that with SessionMachine.addedTo."
                                + " Delete the file only if the group has always had sessions");
            }
            disk.delete(name);
            disk.forceDirectory("");
        }
    }
}
