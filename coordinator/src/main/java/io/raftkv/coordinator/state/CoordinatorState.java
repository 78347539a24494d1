package io.raftkv.coordinator.state;

import io.raftkv.coordinator.wire.WireException;
import io.raftkv.coordinator.wire.WireWriter;
import io.raftkv.protocol.Feature;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.protocol.FeatureLevels;
import io.raftkv.protocol.FollowedState;
import io.raftkv.protocol.FollowedState.Part;
import io.raftkv.protocol.Plan;
import io.raftkv.protocol.SettingValues;
import io.raftkv.protocol.ShardRouting;
import io.raftkv.protocol.UserLines;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.ResultCodec;
import io.raftkv.raft.StateMachine;
import io.raftkv.resp.RespValue;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.function.Function;
import java.util.function.IntToLongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The coordinator's replicated state machine. Results are {@link RespValue}s. A refused command changes nothing, and its result is an
 * error whose first word is the code.
 *
 * <p>Threads: the group's event loop, except for the methods that {@link StateMachine} calls on background threads.
 */
public final class CoordinatorState implements StateMachine {
    private final int shards;
    private final int leaseMs;
    private final int ownLevel;
    private final Observer observer;
    private StateData data;
    private Runnable onChange = () -> {};
    /** A copy for other threads. */
    private volatile long lastBackupMs;

    /** Receives changes, after the command or snapshot has been applied. Threads: the group's event loop. */
    public interface Observer {
        Observer NONE = service -> {};

        /** Called when {@code service} has new events. */
        void eventsAdded(String service);

        /** Called when the {@linkplain CoordinatorState#coordinatorMembers coordinator's nodes} have changed. */
        default void membersChanged() {}

        /** Called when the {@linkplain CoordinatorState#users users} have changed. */
        default void usersChanged(UserLines users) {}

        /** Called when a command has thrown an exception, which is a defect. The client receives an error. */
        default void commandFailed(RuntimeException why) {}
    }

    /** @param shards the number of shards with which the cluster was created */
    public CoordinatorState(int shards, Observer observer) {
        this(shards, 0, List.of(), observer);
    }

    /**
     * @param shards the number of shards with which the cluster was created
     * @param leaseMs see {@link io.raftkv.protocol.Genesis#leaseMs}; the same on all nodes, also after each restart
     * @param founders the first nodes of the coordinator; the same list on all nodes, also after each restart
     */
    public CoordinatorState(int shards, int leaseMs, Collection<Node> founders, Observer observer) {
        this(shards, leaseMs, founders, FeatureLevel.own(), observer);
    }

    /** @param ownLevel the feature level of this process */
    CoordinatorState(int shards, int leaseMs, Collection<Node> founders, int ownLevel, Observer observer) {
        if (shards < 1 || shards > Limits.MAX_SHARDS) {
            throw new IllegalArgumentException("shards must be 1.." + Limits.MAX_SHARDS + ", not " + shards);
        }
        this.shards = shards;
        this.leaseMs = leaseMs;
        this.ownLevel = ownLevel;
        this.observer = observer;
        data = new StateData(ShardRegistry.initial(shards), CoordinatorMembers.of(founders));
        checkLevel(data.level);
    }

    /** Sets what runs after each command and each loaded snapshot. */
    public void onChange(Runnable listener) {
        onChange = listener;
    }

    /** Stops this replica if the cluster has a higher level than this process: later commands could not be read. */
    private void checkLevel(int level) {
        if (level > ownLevel) {
            throw new IllegalStateException(FeatureLevel.tooLow("this coordinator node", ownLevel, level));
        }
    }

    @Override
    public RespValue apply(EntryInfo entry, Bytes bytes) {
        Command command = CommandCodec.decode(bytes, ownLevel);
        CommandApplier applier = bytes.byteAt(0) == CommandCodec.CONVERTED
                ? new OldRules(data)
                : new CommandApplier(data, leaseMs, entry.clusterTimeMs());
        RespValue result;
        try {
            result = applier.apply(command);
        } catch (Refusal refusal) {
            result = RespValue.error(refusal.text());
        } catch (RuntimeException e) {
            // All nodes throw the same exception, again after each restart. If it left this method, the cluster would
            // be lost.
            observer.commandFailed(e);
            result = RespValue.error(
                    "ERR internal error (" + e.getClass().getSimpleName() + "); see the coordinator's log");
        }
        checkLevel(data.level);
        lastBackupMs = data.lastBackupMs;
        applier.finish(observer);
        onChange.run();
        return result;
    }

    @Override
    public boolean canApply(Bytes command) {
        try {
            return CommandCodec.decode(command, ownLevel).feature().isIn(data.level);
        } catch (WireException | Refusal e) {
            return false;
        }
    }

    @Override
    public ResultCodec resultCodec() {
        return ReplyCodec.INSTANCE;
    }

    /** Returns the open sessions, ordered by id. */
    public Collection<ServiceSession> sessions() {
        return Collections.unmodifiableCollection(data.sessions.values());
    }

    public @Nullable ServiceSession session(long id) {
        return data.sessions.get(id);
    }

    /** Returns whether the session has ended. This replica may not have applied the end yet. */
    public boolean hasEnded(long id) {
        return id < data.nextSession && !data.sessions.containsKey(id);
    }

    /** Returns the coordinator's nodes. Do not keep the object: loading a snapshot replaces it. */
    public CoordinatorMembers coordinatorMembers() {
        return data.members;
    }

    public int shards() {
        return shards;
    }

    /** Returns the {@link FeatureLevel} of the cluster. */
    public int level() {
        return data.level;
    }

    /** Returns the levels of the cluster and its processes. */
    public FeatureLevels levels() {
        return data.levels();
    }

    /** Returns the settings that all KV servers share. */
    public SettingValues settings() {
        return data.settings;
    }

    /** Returns when the last complete backup began, in ms since 1970; 0 if there was none. Threads: any. */
    public long lastBackupMs() {
        return lastBackupMs;
    }

    /** Returns the KV servers and their shards. */
    public Inventory inventory() {
        return data.inventory();
    }

    /** Returns whether there are processes of {@code raftkv node}, and no group. */
    public boolean awaitsFirstGroup() {
        return !data.nodes.isEmpty() && data.shards.current().groups().isEmpty();
    }

    /**
     * Returns the processes of {@code raftkv node}.
     *
     * @param reached returns a version of the map whose servers a shard has reached, as its leader reports; 0 for none
     */
    public RespValue nodes(IntToLongFunction reached) {
        return NodeRegistry.list(inventory(), data.members, address -> data.shards.mayMoveTo(address, reached));
    }

    /** Returns the KV servers and their shards as a command would leave them, with no server up. Changes nothing. */
    public Inventory inventoryAfter(Command command) {
        StateData trial = data.copy();
        try {
            new CommandApplier(trial, leaseMs, 0).apply(command);
            return trial.inventory();
        } catch (Refusal refusal) {
            return inventory();
        }
    }

    /** Returns estimates of the memory of this state. Do not keep the object. */
    public StateSize size() {
        return new StateSize(data);
    }

    /** Returns the last actions of the planner, the oldest first. */
    public List<Plan.Done> plannerActions() {
        return data.planner.done();
    }

    /** Returns when a dead server was last replaced, in ms since 1970; 0 for never. */
    public long lastReplacementMs() {
        return data.planner.lastReplacementMs;
    }

    /** Returns the users of the cluster. */
    public UserLines users() {
        return data.users;
    }

    /** Returns the events of {@code service} after {@code seq}, or null if some of them have been dropped. */
    public @Nullable List<Event> eventsAfter(String service, long seq) {
        Service found = data.services.get(service);
        if (found == null) {
            return List.of();
        }
        return found.events().reachesBackTo(seq) ? found.events().after(seq) : null;
    }

    /** Returns the replies about services that have versions and the numbers of events. Do not keep the object. */
    public ServiceLists lists() {
        return new ServiceLists(data, this::alive);
    }

    /** Returns the text of each slot of a service; null where there is none. */
    public RespValue slots(String service) {
        Service found = data.services.get(service);
        return found == null ? RespValue.array() : found.slots.texts();
    }

    /** Returns the addresses of the members of a service, by index. */
    public RespValue alive(String service) {
        List<RespValue> addresses =
                members(service, session -> RespValue.bulk(session.address().toArray()));
        // After a quick restart, the old and the new session of a member have the same address.
        return RespValue.array(
                Feature.SERVICES.isIn(data.level) ? List.copyOf(new LinkedHashSet<>(addresses)) : addresses);
    }

    /** Returns a row for each member of a service. */
    public RespValue members(String service) {
        return RespValue.array(members(service, session -> memberRow(service, session)));
    }

    private List<RespValue> members(String service, Function<ServiceSession, RespValue> row) {
        return data.sessions.values().stream()
                .filter(session -> session.member() != null && session.service().equals(service))
                .sorted(Comparator.comparingInt(CoordinatorState::index).thenComparingLong(ServiceSession::id))
                .map(row)
                .toList();
    }

    private RespValue memberRow(String service, ServiceSession session) {
        Service found = data.services.get(service);
        boolean leads = found != null && found.isLedBy(session.id());
        return RespValue.array(
                RespValue.integer(session.id()),
                RespValue.integer(index(session)),
                RespValue.bulk(session.address().toArray()),
                RespValue.integer(leads ? 1 : 0),
                RespValue.integer(found == null ? 0 : found.epoch()));
    }

    private static int index(ServiceSession session) {
        ServiceSession.Member member = session.member();
        return member == null ? -1 : member.index();
    }

    /** Returns a version of the shard map; the newest one if {@code version} is negative. */
    public RespValue map(long version) {
        return orError(() -> data.shards.query(version).toReply());
    }

    /**
     * Returns the shard map and the slots of a service, for clients that look for the leaders of shards.
     *
     * @param isStale whether newer changes may be missing, because no leader confirmed the read
     */
    public RespValue routing(String service, boolean isStale) {
        return ShardRouting.reply(isStale, data.shards.current(), slots(service), data.level);
    }

    /** Returns those parts of the {@link FollowedState} whose versions are not the known ones. */
    public RespValue changes(String service, List<Long> known) {
        ShardRegistry registry = data.shards;
        long lastEvent = lists().lastEvent(service);
        return FollowedState.reply(
                known,
                List.of(
                        new Part(registry.current().version(), registry.current()::toReply),
                        new Part(registry.genesisVersion(), registry::genesisReply),
                        new Part(registry.placementsVersion(), registry::placementsReply),
                        new Part(registry.serversVersion(), registry::serversReply),
                        new Part(lastEvent, () -> slots(service)),
                        new Part(lastEvent, () -> alive(service)),
                        new Part(data.level, () -> RespValue.integer(data.level))));
    }

    /** Returns the server that is bound to each address. */
    public RespValue servers() {
        return data.shards.serversReply();
    }

    /** Returns where the opened shards are, as far as their leaders have reported it. */
    public RespValue placements() {
        return data.shards.placementsReply();
    }

    /** Returns the first voters of one shard, or of all opened shards. */
    public RespValue genesis(@Nullable Integer shard) {
        return orError(() -> shard == null ? data.shards.genesisReply() : data.shards.genesisReply(shard));
    }

    /**
     * Returns OK if a session can continue after the last event that its client has received, or an error with the
     * reason.
     */
    public RespValue resumable(String service, long id, long lastSeenSeq) {
        ServiceSession session = data.sessions.get(id);
        if (session == null || !session.service().equals(service)) {
            return RespValue.error(Refusal.sessionExpired(id).text());
        }
        if (eventsAfter(service, lastSeenSeq) == null) {
            return RespValue.error("SESSIONEXPIRED events after " + lastSeenSeq
                    + " are no longer kept, so some would be missed; open a new session");
        }
        return RespValue.ok();
    }

    private static RespValue orError(Supplier<RespValue> reply) {
        try {
            return reply.get();
        } catch (Refusal refusal) {
            return RespValue.error(refusal.text());
        }
    }

    /** Copies all mutable objects. There are a few thousand, and immutable ones are shared. */
    @Override
    public FrozenState freeze() {
        StateData frozen = data.copy();
        return new FrozenState() {
            @Override
            public void writeTo(OutputStream out) throws IOException {
                OutputStream buffered = new BufferedOutputStream(out);
                try {
                    frozen.write(new WireWriter(buffered));
                    buffered.flush();
                } catch (UncheckedIOException e) {
                    throw e.getCause();
                }
            }

            @Override
            public void close() {}
        };
    }

    @Override
    public Runnable load(InputStream in) throws IOException {
        StateData read;
        try {
            read = StateData.decode(in.readAllBytes());
        } catch (WireException e) {
            throw new IOException("the snapshot cannot be read: " + e.getMessage(), e);
        }
        if (read.shards.current().founders() != shards) {
            throw new IOException("the snapshot is of a cluster with "
                    + read.shards.current().founders() + " shards, this one has " + shards);
        }
        checkLevel(read.level);
        return () -> {
            data = read;
            lastBackupMs = read.lastBackupMs;
            List.copyOf(read.services.keySet()).forEach(observer::eventsAdded);
            observer.membersChanged();
            observer.usersChanged(read.users);
            onChange.run();
        };
    }
}
