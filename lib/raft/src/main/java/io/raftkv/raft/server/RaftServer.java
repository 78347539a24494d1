package io.raftkv.raft.server;

import io.raftkv.raft.Configuration;
import io.raftkv.raft.EventLoop;
import io.raftkv.raft.GroupStatus;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.StateMachine;
import io.raftkv.raft.driver.RaftNode;
import io.raftkv.raft.replica.MachineRunner;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs this server's replicas of Raft groups, for programs that embed Raft:
 *
 * <pre>{@code
 * RaftServer server = RaftServer.builder()
 *         .clusterId("counters")             // servers of other clusters are refused
 *         .serverId(id)                      // which of the peers this server is
 *         .dataFolder(folder)                // created if missing; used by one server only
 *         .peer(1, addresses.get(0))         // as host:port
 *         .peer(2, addresses.get(1))
 *         .peer(3, addresses.get(2))
 *         .start();
 * RaftGroup group = isFirstStart ? server.foundGroup(1, counter) : server.reopenGroup(1, counter);
 * }</pre>
 *
 * <p>An acknowledged command is synced to the disks of a majority. All threads are daemons, so the program must keep the
 * process alive.
 *
 * <p><b>A lost data folder.</b> The folder holds the votes and the entries that this server has acknowledged. Without them,
 * the server could vote twice in a term, and acknowledged commands could be lost. So a server with a new folder under an old id
 * stops as soon as a peer reports the other folder. There are two ways to continue:
 *
 * <ul>
 *   <li>Give the machine a new id, open its replicas with {@link #joinGroup}, and replace the old server with {@link
 *       RaftGroup#changeMembers}.
 *   <li>Set {@link RaftServerBuilder#replacesLostFolder}.
 * </ul>
 *
 * <p>Peers also detect a folder that was restored from an older copy. Its replicas recover from their peers
 * (docs/operate/recovery.md).
 *
 * <p>Life cycle: {@link RaftServerBuilder#start}, then {@link #foundGroup}, {@link #joinGroup} or {@link #reopenGroup} for each
 * group, then {@link #close}. If the disk
 * fails, the server stops all groups and calls {@link RaftServerBuilder#onFailure}. Close the server then, and start it again
 * when the cause is repaired. An exception in the code of one group stops only this group, see {@link
 * io.raftkv.raft.GroupFailure}.
 *
 * <p>Threads: any. {@link #openGroup} and {@link #drain} block, so do not call them on the loop of a group.
 */
public final class RaftServer implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RaftServer.class);

    /** The servers of this process that are not closed. {@link #close} must not block their event loops. */
    private static final Set<RaftServer> OPEN = ConcurrentHashMap.newKeySet();

    private final long id;
    private final int port;
    private final Peers peers;
    /** The initial configuration of groups that this server founds; null if it is not among its peers. */
    private final @Nullable Configuration initial;

    private final RaftNode node;
    private final ServerCloser closer;
    private volatile boolean isDrained;

    RaftServer(long id, int port, Peers peers, @Nullable Configuration initial, RaftNode node, Resources resources) {
        this.id = id;
        this.port = port;
        this.peers = peers;
        this.initial = initial;
        this.node = node;
        this.closer = new ServerCloser(() -> drainAndClose(resources));
        OPEN.add(this);
    }

    /** Returns a builder with the default settings. */
    public static RaftServerBuilder builder() {
        return new RaftServerBuilder();
    }

    /** Returns the id of this server, never 0. */
    public long id() {
        return id;
    }

    /** Returns the port on which this server listens for peers; 0 if it does not listen itself. */
    public int port() {
        return port;
    }

    /**
     * Founds a group. The servers given to {@link RaftServerBuilder#peer} are its first voters. Call this method once on each of
     * them, with the same peers. Later starts call {@link #reopenGroup}.
     *
     * @throws IllegalStateException if the folder has the group, or if this server is not among its peers
     */
    public RaftGroup foundGroup(long groupId, StateMachine machine) throws IOException {
        return openGroup(groupId, 1, founders(groupId), machine);
    }

    /**
     * Like {@link #foundGroup(long, StateMachine)}, with the state in a file from {@link #exportSnapshot}. All first voters need the
     * same file, and the group keeps its id.
     *
     * @throws IOException if the file is damaged, or {@code machine} cannot load it; the call may be repeated
     */
    public RaftGroup foundGroup(long groupId, StateMachine machine, Path snapshot) throws IOException {
        Configuration founders = founders(groupId);
        checkWrapper(groupId, machine);
        return node.foundGroup(groupId, new ReplicaId(id, 1), founders, machine, snapshot);
    }

    private void checkWrapper(long groupId, StateMachine machine) throws IOException {
        // Another process may use the folder of a closed server. The node refuses the call then.
        if (OPEN.contains(this)) {
            BareReplicas.check(node, groupId, machine);
        }
    }

    private Configuration founders(long groupId) throws IOException {
        if (node.holds(groupId)) {
            throw new IllegalStateException("server " + id + " has group " + groupId + " already; call reopenGroup");
        } else if (initial == null) {
            throw new IllegalStateException(
                    "server " + id + " is not among its peers, so it cannot found group " + groupId);
        }
        return initial;
    }

    /**
     * Opens the replica in the data folder. Never founds a group, so servers with empty folders cannot begin a second history.
     *
     * @throws IOException if the folder has no replica of the group, or cannot be read
     */
    public RaftGroup reopenGroup(long groupId, StateMachine machine) throws IOException {
        if (!node.holds(groupId)) {
            throw new IOException("the folder of server " + id + " has no replica of group " + groupId
                    + "; start the server with its own folder, or call foundGroup or joinGroup");
        }
        return openGroup(groupId, Math.max(1, node.incarnationOnDisk(groupId)), null, machine);
    }

    /**
     * Takes a snapshot of this replica and returns its file, for a backup or for {@link #foundGroup(long, StateMachine, Path)}. It
     * contains each command that this replica has applied before the call. The caller closes the stream.
     *
     * @throws IllegalStateException on an event loop, which would wait for itself
     */
    public InputStream exportSnapshot(long groupId) throws IOException {
        if (isOwnThread()) {
            throw new IllegalStateException("a thread of the server cannot wait for a snapshot");
        }
        return node.exportSnapshot(groupId);
    }

    /**
     * Reopens this server's replica of a group, or founds the group if the folder has none. So a majority of servers with empty
     * folders founds it again; {@link #foundGroup(long, StateMachine)} and {@link #reopenGroup} exclude that. All first voters need the
     * same peers. A replica stops if one of its voters has begun another group. To add a server, use {@link #joinGroup}.
     *
     * <p>After a restart, this method opens every replica in the data folder, also one that joined later.
     *
     * <p>A failed call may be repeated.
     *
     * @param groupId any number, the same on all servers
     * @param machine a new one for each group; it is loaded from the newest snapshot and the log
     * @throws IOException if the files of the group cannot be read; the message names the file
     * @throws IllegalStateException if the group was already opened since the server started, or if this server is not among
     *     the first voters
     */
    public RaftGroup openGroup(long groupId, StateMachine machine) throws IOException {
        long incarnation = node.incarnationOnDisk(groupId);
        if (incarnation > 1) {
            // The server was removed and added again, so it is not a first voter.
            return joinGroup(groupId, incarnation, machine);
        }
        if (incarnation == 0 && initial == null) {
            throw new IllegalStateException("server " + id + " has no replica of group " + groupId
                    + " and is not listed among its peers; use joinGroup if the group exists on other servers, or list this"
                    + " server among the peers of all servers if they start the group together");
        }
        RaftGroup group = openGroup(groupId, Math.max(1, incarnation), initial, machine);
        warnOfStrangers(group.status());
        return group;
    }

    private void warnOfStrangers(GroupStatus status) {
        Configuration own = status.configuration();
        Set<Long> strangers = peers.ids();
        own.members().forEach(member -> strangers.remove(member.server()));
        if (initial != null && own.origin() != 0 && own.origin() != initial.origin() && !strangers.isEmpty()) {
            LOG.warn(
                    "group {}: the peers {} are not among its members {}. A longer list of peers adds no member, and servers with"
                            + " empty folders may found a second group; add them with joinGroup and changeMembers",
                    status.groupId(),
                    strangers,
                    own.members());
        }
    }

    /**
     * Opens this server's replica of a group whose first voters the caller knows, instead of those given to
     * {@link RaftServerBuilder#peer}:
     *
     * <pre>{@code
     * Configuration initial = Configuration.of(List.of(new ReplicaId(4, 1), new ReplicaId(5, 1), new ReplicaId(6, 1)));
     * RaftGroup group = server.openGroup(7, 1, initial, machine);
     * }</pre>
     *
     * @param incarnation of the replica; {@link RaftNode#incarnationOnDisk} returns the incarnation in the data folder
     * @param initial the first configuration of the group, the same on all its first voters. Ignored if the data folder
     *     holds the group. Null for a replica that is not one of the first voters
     * @throws IOException as {@link #openGroup(long, StateMachine)}
     */
    public RaftGroup openGroup(long groupId, long incarnation, @Nullable Configuration initial, StateMachine machine)
            throws IOException {
        checkWrapper(groupId, machine);
        return node.openGroup(groupId, new ReplicaId(id, incarnation), initial, machine);
    }

    /**
     * Opens an empty replica of a group that exists on other servers. The replica becomes a member when the leader adds it:
     * call {@code changeMembers} there, with {@code new ReplicaId(server.id(), incarnation)} among the voters.
     *
     * @param incarnation 1 if this server was never a member of the group; one more each time it is added again
     * @throws IOException as {@link #openGroup(long, StateMachine)}
     */
    public RaftGroup joinGroup(long groupId, long incarnation, StateMachine machine) throws IOException {
        return openGroup(groupId, incarnation, Configuration.EMPTY, machine);
    }

    /**
     * Stops this server's replica of a group. Its data stays on disk. The group can be opened again after a restart. Does not
     * wait: the pending requests fail in a later task of the group's loop.
     */
    public void closeGroup(long groupId) {
        node.closeGroup(groupId);
    }

    /**
     * Sets the address of a server that has joined later or has moved, as {@code host:port}. Addresses are not stored, so set it
     * again after each start.
     */
    public void peer(long server, String address) {
        peers.put(server, address);
    }

    /** Returns the node below, for figures, for deleting replicas and for {@link RaftNode#sync}. This server closes it. */
    public RaftNode node() {
        return node;
    }

    /**
     * Transfers the leadership of all groups that this server leads, and waits until other servers lead them. No group of
     * this server becomes leader meanwhile. {@link #close} does the same within one election time-out. Call this method first
     * if the transfer may take longer, or if the program has other things to close in between.
     *
     * @param timeoutMs positive
     * @return how many groups this server still leads, because no other voter could take over in time; 0 if the wait was
     *     interrupted
     * @throws IllegalStateException on an event loop, which would wait for itself
     */
    public int drain(int timeoutMs) {
        if (isOnLoop()) {
            throw new IllegalStateException(
                    "an event loop cannot wait for the drain; use node().drain, which does not block");
        }
        isDrained = true;
        try {
            return node.drain(timeoutMs).toCompletableFuture().get(2L * timeoutMs, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException | TimeoutException e) {
            LOG.warn(
                    "server {}: could not transfer its leaderships ({}); its groups will elect new leaders",
                    id,
                    e.toString());
        }
        return 0;
    }

    /**
     * Transfers the leadership of the groups, see {@link #drain}. Then closes all groups, fails their pending requests, ends the
     * threads and unlocks the data folder. Idempotent. An interrupt has no effect.
     *
     * <p>Waits until that is done, for one minute at most. On an event loop of any server, inside a callback, and on the
     * thread of the executor of a state machine, it returns at once, and the server closes afterwards. Call it again on another thread
     * to wait.
     */
    @Override
    public void close() throws IOException {
        closer.begin();
        if (!isOwnThread() && OPEN.stream().noneMatch(RaftServer::isOwnThread)) {
            closer.await(node::waitsForCaller);
        }
    }

    private void drainAndClose(Resources resources) throws IOException {
        try {
            if (!isDrained) {
                drain(node.options().raft().electionMaxMs);
            }
        } finally {
            try {
                resources.close();
            } finally {
                OPEN.remove(this);
            }
        }
    }

    /** Returns whether the server may need the calling thread. */
    private boolean isOwnThread() {
        return isOnLoop() || WorkerThread.isCurrent() || MachineRunner.isInsideCall() || node.isMachineThread();
    }

    private boolean isOnLoop() {
        return node.options().loops().stream().anyMatch(EventLoop::inLoop);
    }
}
