package io.raftkv.service;

import io.raftkv.config.HostPort;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.Configuration;
import io.raftkv.raft.GroupFailure;
import io.raftkv.raft.GroupStatus;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.log.AtomicFile;
import io.raftkv.raft.log.LogException;
import io.raftkv.raft.repair.UnsafeRecovery;
import io.raftkv.raft.server.RaftServer;
import io.raftkv.raft.server.ServerFolder;
import io.raftkv.raft.session.SessionExpiry;
import io.raftkv.raft.session.SessionMachine;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The place of this process in a service: the newest roster that it has seen, and its replica. Both are absent until the member
 * founds a service, or receives a roster that contains it.
 *
 * <p>The roster has a file of its own, because the member needs the addresses before it can apply its log.
 *
 * <p>Threads: any. All changes run on one thread, which may wait for the disk.
 */
final class LocalMember {
    static final long GROUP = 1;

    private static final Logger LOG = LoggerFactory.getLogger(LocalMember.class);
    private static final String MEMBERS = "members";
    /** Has the first roster until the replica of the founder is durable. A restart then completes the founding. */
    private static final String FOUNDING = "founding";

    private final ServerFolder folder;
    private final Path upload;
    private final ServiceState<?, ?, ?> state;
    private final SessionMachine sessions;
    private final Executor files;
    private final Routes routes = new Routes();
    private final long process = new SecureRandom().nextLong() | 1;
    /** Completes when the member has left, has failed, or is closed. */
    private final CompletableFuture<@Nullable Void> ended;

    private volatile Runnable onChange = () -> {};
    private volatile @Nullable RaftServer server;
    private volatile @Nullable Roster roster;
    private volatile @Nullable RaftGroup group;
    private volatile @Nullable String failure;
    private volatile long generation;

    LocalMember(
            ServerFolder folder,
            Path path,
            ServiceState<?, ?, ?> state,
            Executor files,
            CompletableFuture<@Nullable Void> ended) {
        this.folder = folder;
        this.upload = path.resolve("upload");
        this.state = state;
        this.sessions = new SessionMachine(state, ServiceState.REPLIES);
        this.files = files;
        this.ended = ended;
    }

    /**
     * Opens what the folder has. Blocks.
     *
     * @param listener called on any thread after each new roster and leader
     */
    void start(RaftServer started, Runnable listener) throws IOException {
        server = started;
        onChange = listener;
        roster = read(MEMBERS);
        Roster first = roster == null ? read(FOUNDING) : null;
        state.onRoster(this::learn);
        if (first != null) {
            completeFounding(first);
        } else if (roster != null || started.node().holds(GROUP)) {
            open();
        }
        deleteLeftovers();
    }

    long id() {
        return folder.serverId();
    }

    /** Returns the file for the snapshot of a founding. */
    Path upload() {
        return upload;
    }

    @Nullable
    Roster roster() {
        return roster;
    }

    @Nullable
    RaftGroup group() {
        return group;
    }

    Routes routes() {
        return routes;
    }

    /** Returns a number that each recovery from a lost majority raises. */
    long generation() {
        return generation;
    }

    RaftServer server() {
        return Objects.requireNonNull(server);
    }

    /** Returns the replica, or refuses the request. */
    RaftGroup replica() {
        RaftGroup open = group;
        if (open == null) {
            throw new Wire.Refusal(Wire.NOT_LEADER, "this member belongs to no service yet");
        }
        HostPort original = routes.original();
        if (original != null) {
            throw new Wire.Refusal(Wire.NOT_LEADER, "this process " + Report.copyOf(original));
        }
        return open;
    }

    /** Returns the applied roster, or null until the founding of this service is applied. */
    @Nullable
    Roster applied() {
        Roster applied = state.roster();
        return applied != null && isOf(applied) ? applied : null;
    }

    /** Returns where the Raft messages for a member go; null for nowhere. */
    @Nullable
    InetSocketAddress raftAddressOf(long id) {
        HostPort address = addressOf(id);
        return address == null ? null : InetSocketAddress.createUnresolved(address.host(), address.port());
    }

    /** Returns whether a member may get Raft messages from this process. */
    boolean maySendTo(long id) {
        Roster.Member member = listed(id);
        return takesPart() && (member == null || !routes.mustMeet(member));
    }

    /** Returns whether this process may call other members, see {@link Routes}. */
    boolean takesPart() {
        Roster.Member self = listed(id());
        return self == null || routes.actsAs(self);
    }

    /** Returns the address of the leader, or null if it is unknown. */
    @Nullable
    HostPort leaderAddress() {
        RaftGroup replica = group;
        ReplicaId leader = replica == null ? null : replica.leader();
        return leader == null ? null : addressOf(leader.server());
    }

    @Nullable
    HostPort addressOf(long id) {
        Roster.Member member = listed(id);
        return member == null ? null : routes.to(member);
    }

    private Roster.@Nullable Member listed(long id) {
        Roster known = roster;
        return known == null ? null : known.find(id);
    }

    /** Takes the roster of another member. Returns whether it will replace the present one. Threads: the loop. */
    boolean hear(Roster theirs) {
        RaftGroup replica = group;
        boolean isTaken = isNews(theirs)
                && (replica == null || theirs.canFollow(replica.status().configuration()));
        if (isTaken) {
            learn(theirs);
        }
        return isTaken;
    }

    /** Adopts a roster if it is newer, or if it adds this member. */
    private void learn(Roster next) {
        if (isNews(next)) {
            try {
                files.execute(() -> adopt(next));
            } catch (RejectedExecutionException closed) {
                LOG.debug("the member is closed, and ignores version {} of the members", next.version());
            }
        }
    }

    private boolean isNews(Roster next) {
        Roster known = roster;
        return known == null ? next.find(id()) != null : next.isNewerThan(known);
    }

    private void adopt(Roster next) {
        try {
            if (isNews(next) && !ended.isCompletedExceptionally()) {
                write(MEMBERS, next);
                roster = next;
                LOG.info("the members of {} are {}", state.name(), next.addresses());
                if (group == null) {
                    open();
                }
                onChange.run();
            }
        } catch (Throwable e) {
            fail(e.toString(), e);
        }
    }

    /**
     * Founds a service with this member as the only voter. It adds the others when it leads.
     *
     * @param uploadedBytes the size of the {@link #upload} with the first state; 0 for an empty state
     * @return false if this member belongs to another service already
     */
    CompletableFuture<Boolean> found(Roster first, long uploadedBytes) {
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        return isOf(first) || (group == null && tryToFound(first, uploadedBytes));
                    } catch (IOException e) {
                        throw new CompletionException(e);
                    }
                },
                files);
    }

    private boolean isOf(Roster service) {
        Roster present = roster;
        return present != null && present.serviceId() == service.serviceId();
    }

    private boolean tryToFound(Roster first, long uploadedBytes) throws IOException {
        if (failure != null) {
            throw new IOException(failure);
        } else if (uploadedBytes == 0) {
            Files.deleteIfExists(upload);
        } else if (!Files.exists(upload) || Files.size(upload) != uploadedBytes) {
            throw new IOException("the upload of the snapshot is incomplete; repeat it");
        }
        write(FOUNDING, first);
        try {
            completeFounding(first);
        } catch (Throwable e) {
            if (state.wasLoaded() || group != null) {
                fail("the founding has failed, and may have changed the state in memory: " + e, e);
            }
            throw e;
        }
        return true;
    }

    private void completeFounding(Roster first) throws IOException {
        try {
            if (server().node().holds(GROUP)) {
                opened(server().reopenGroup(GROUP, sessions));
            } else if (Files.exists(upload)) {
                opened(server().foundGroup(GROUP, sessions, upload));
            } else {
                opened(server().foundGroup(GROUP, sessions));
            }
        } catch (Throwable e) {
            if (!server().node().holds(GROUP)) {
                deleteLeftovers();
            }
            throw e;
        }
        server().node().sync();
        write(MEMBERS, first);
        deleteLeftovers();
        roster = first;
        LOG.info("founded {} with the members {}", state.name(), first.addresses());
        onChange.run();
    }

    private void deleteLeftovers() throws IOException {
        folder.disk().delete(FOUNDING);
        folder.disk().forceDirectory("");
        Files.deleteIfExists(upload);
    }

    private void open() throws IOException {
        opened(
                server().node().holds(GROUP)
                        ? server().reopenGroup(GROUP, sessions)
                        : server().joinGroup(GROUP, 1, sessions));
    }

    private void opened(RaftGroup replica) {
        state.logVersions().opened(replica);
        group = replica;
        SessionExpiry.start(replica, sessions, SessionExpiry.DEFAULT_TTL_MS);
        replica.setListener(new RaftGroup.GroupListener() {
            @Override
            public void leaderChanged(@Nullable ReplicaId leader, long term, boolean ready) {
                generation = UnsafeRecovery.generationOf(term);
                onChange.run();
            }

            @Override
            public void removed(long configurationIndex) {
                ended.complete(null);
            }

            @Override
            public void failed(GroupFailure why) {
                fail(why.toString(), null);
            }
        });
    }

    void fail(String why, @Nullable Throwable cause) {
        failure = why;
        if (ended.completeExceptionally(
                new IOException("this member of " + state.name() + " has stopped: " + why, cause))) {
            LOG.error("this member of {} has stopped: {}", state.name(), why);
        }
    }

    private @Nullable Roster read(String name) throws IOException {
        try {
            return new AtomicFile(folder.disk(), name)
                    .read()
                    .map(bytes -> Roster.ofBytes(bytes.toArray()))
                    .orElse(null);
        } catch (LogException damaged) {
            LOG.warn("ignoring a file, which the log or the other members replace: {}", damaged.getMessage());
            return null;
        }
    }

    private void write(String name, Roster content) throws IOException {
        new AtomicFile(folder.disk(), name).write(Bytes.wrap(content.toBytes()));
    }

    /** Threads: the loop. */
    Report report() {
        RaftGroup replica = group;
        GroupStatus status = replica == null ? null : replica.status();
        return new Report(
                state.name(),
                id(),
                process,
                status == null ? 0 : UnsafeRecovery.generationOf(status.term()),
                stateOf(replica),
                status == null ? 0 : status.lastApplied(),
                state.versions(),
                status == null ? 0 : state.logVersions().oldest(status),
                Objects.requireNonNullElse(problemOf(status), ""),
                leaderAddress(),
                roster);
    }

    private @Nullable String problemOf(@Nullable GroupStatus status) {
        HostPort original = routes.original();
        if (failure != null) {
            return failure;
        } else if (original != null) {
            return "it " + Report.copyOf(original);
        } else if (status == null) {
            return "it belongs to no service yet; found one, or add it";
        } else if (status.whyNoLeader() != null) {
            return status.whyNoLeader();
        } else if (status.isRecovering()) {
            return "its folder has lost data; it votes again when it has recovered from the other voters";
        }
        return state.whyNoSnapshot();
    }

    private MemberStatus.State stateOf(@Nullable RaftGroup replica) {
        Roster.Member self = listed(id());
        if (failure != null) {
            return MemberStatus.State.STOPPED;
        } else if (replica == null || self == null || routes.original() != null) {
            return MemberStatus.State.WAITING;
        } else if (replica.isLeader()) {
            return MemberStatus.State.LEADER;
        }
        Configuration configuration = replica.status().configuration();
        return switch (self.part()) {
            case VOTER -> self.votesIn(configuration) ? MemberStatus.State.FOLLOWER : MemberStatus.State.JOINING;
            case READONLY ->
                configuration.learners().contains(self.replicaIn(configuration))
                        ? MemberStatus.State.READ_ONLY
                        : MemberStatus.State.JOINING;
            case REMOVED -> MemberStatus.State.REMOVED;
        };
    }
}
