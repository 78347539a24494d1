package io.raftkv.raft.server;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.StateMachine;
import io.raftkv.raft.UnsupportedFormat;
import io.raftkv.raft.driver.RaftNode;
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
    private BareReplicas() {}

    /**
     * Call this before a replica is opened.
     *
     * @throws UnsupportedFormat if the state machine has sessions from the beginning, and the replica has not
     */
    static void check(RaftNode node, long groupId, StateMachine machine) throws IOException {
        Disk disk = node.options().disk();
        String name = "without-sessions-" + HexFormat.of().toHexDigits(groupId);
        boolean hasSessions = machine instanceof SessionMachine && !machine.supports(SessionMachine.FEATURE);
        if (!hasSessions && !node.holds(groupId)) {
            new AtomicFile(disk, name).write(Bytes.EMPTY);
        } else if (hasSessions && disk.exists(name)) {
            if (node.holds(groupId)) {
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
