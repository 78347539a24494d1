package io.raftkv.kvserver.sentinel;

import io.netty.channel.EventLoop;
import io.raftkv.config.HostPort;
import io.raftkv.config.ServerConfig;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.cluster.Topology;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Decimal;
import io.raftkv.kvserver.pubsub.SentinelChannel;
import io.raftkv.kvserver.pubsub.Subscriptions;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.protocol.Feature;
import io.raftkv.raft.pace.Rounds;
import io.raftkv.raft.transport.netty.NettyLoop;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.OptionalInt;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What one server knows as a Sentinel. Five times a second it reports to the leader, and receives the {@link Roster}. It announces each new
 * master on {@code +switch-master}.
 *
 * <p>A server without replies for 2.5 s is <em>cut off</em>. It names another server as the master, because Lettuce asks only the first
 * Sentinel that accepts a connection. If the cluster has clients of Sentinel, it also closes its connections, so that they ask again.
 *
 * <p>Threads: any.
 */
public final class Sentinel {
    static final int TICK_MS = 200;

    /** Longer than an election, which clients see only as a pause. */
    private static final int CUT_OFF_TICKS = 13;

    /** A server without a Sentinel port reports as release 0.3 does. */
    private static final int SHORT_REPORT_WORDS = 6;

    private static final Logger LOG = LoggerFactory.getLogger(Sentinel.class);

    /**
     * @param master null if this server knows none that might work
     * @param missingShard one with databases whose leader this server does not reach, or {@link #NONE}
     * @param silentMs the time since the last reply of the leader
     * @param quorum the number of servers that a shard needs
     */
    record View(
            long self,
            Roster roster,
            Roster.@Nullable Server master,
            int missingShard,
            boolean isCutOff,
            long silentMs,
            int quorum) {
        static final int NONE = -1;

        List<Roster.Server> replicas() {
            return master == null ? List.of() : roster.replicasOf(master.id());
        }
    }

    /** The clients without cluster support, except those that listen to this Sentinel. */
    public interface Clients {
        /** Closes their connections at once, and gives up their pending writes. */
        void dismiss();

        /** The same, for those that wait for a reply. */
        void dismissWaiting();

        /** Closes their connections after the due replies. */
        void reconnect();
    }

    private final ShardTable table;
    private final int port;
    private final String name;
    private final int sentinelPort;
    private final Announcements announcements;
    private final Clients clients;

    /** By shard. Only the loop uses them. */
    private final SortedMap<Integer, RosterLink> links = new TreeMap<>();

    /** Completes when this server knows a master, or is cut off. */
    private final CompletableFuture<Void> settled = new CompletableFuture<>();

    private volatile @Nullable Rounds rounds;
    private Roster roster = Roster.NONE;

    /** Null while this server does not lead. */
    private @Nullable RosterKeeper keeper;

    /** The master that the clients of this Sentinel were last told; null before the first one. */
    private @Nullable HostPort announced;

    /** The shard whose leader chooses the master. */
    private int shard;

    private long silentTicks;
    private boolean isUsed;

    /** @param publisher sends a message to the clients that listen to this Sentinel */
    public Sentinel(
            ShardTable table, ServerConfig config, BiConsumer<SentinelChannel, String> publisher, Clients clients) {
        this.table = table;
        this.port = config.plain();
        this.sentinelPort = config.operation().sentinelPort();
        this.name = config.masterName();
        this.announcements = new Announcements(name, publisher);
        this.clients = clients;
    }

    /** Starts the reports. They end with the loop. */
    public void start(EventLoop loop) {

        Rounds started = new Rounds(new NettyLoop(loop), TimeUnit.MILLISECONDS.toNanos(TICK_MS), () -> {
            tick(loop);
            return isAtRest() ? Rounds.REST_NANOS : 0;
        });
        rounds = started;
        table.wakeOnChange(started);
        loop.execute(() -> tick(loop));
        started.start();
    }

    /** Returns whether no silence is to be noticed: this server is the only one of its roster, or takes no part. */
    private synchronized boolean isAtRest() {
        return keeper == null
                ? port == 0
                : roster.master() == table.serverId() && roster.servers().size() == 1;
    }

    private void wake() {
        Rounds started = rounds;
        if (started != null) {
            started.wake();
        }
    }

    /** Returns whether a client waits for the messages of this Sentinel. */
    public static boolean isListener(Subscriptions client) {
        return client.names(Subscriptions.Kind.CHANNEL).contains(SentinelChannel.SWITCH_MASTER.bytes());
    }

    private HostPort address() {
        return table.self().withPort(port);
    }

    /** Returns what this server reports about itself. */
    private Roster.Server self() {
        int offered = Feature.SENTINEL_PORTS.isIn(table.state().level()) ? sentinelPort : 0;
        return new Roster.Server(
                table.serverId(), address(), true, offered, offered != 0 && table.group(shard) != null);
    }

    /** Returns the shards with databases. */
    private Stream<Topology.Shard> shards() {
        List<Topology.Shard> all = table.topology().shards();
        return all.stream().limit(table.shardsWithDatabases());
    }

    /** The first leader of databases that replies chooses the master. Without the coordinator, the table may name leaders that are gone. */
    private synchronized void tick(EventLoop loop) {
        List<Integer> served = shards().filter(one -> one.service() == Topology.Service.SERVED)
                .map(Topology.Shard::number)
                .toList();
        boolean leads = false;
        for (int candidate :
                served.isEmpty() ? shards().limit(1).map(Topology.Shard::number).toList() : served) {
            shard = candidate;
            ShardGroup group = table.group(candidate);
            leads = group != null && group.view().ready();
            if (leads
                    || port != 0
                            && report(links.computeIfAbsent(candidate, first -> new RosterLink(table, first, loop)))) {
                break;
            }
        }
        links.tailMap(leads ? shard : shard + 1).values().forEach(RosterLink::close);
        if (leads) {
            lead();
            return;
        }
        keeper = null;
        if (port != 0 && ++silentTicks == CUT_OFF_TICKS) {
            cutOff();
        } else if (port != 0 && isUsed && roster.master() != 0 && silentTicks % CUT_OFF_TICKS == 0) {
            clients.dismissWaiting(); // Until an election ends, the other Sentinels send clients back here.
            announceCutOff();
        }
    }

    private void lead() {
        keeper = keeper == null ? new RosterKeeper(table.serverId(), roster) : keeper;
        if (port != 0) {
            keeper.report(self(), 0, isUsed);
        }
        received(keeper.tick(server ->
                table.topology().nodes().stream().anyMatch(node -> node.id().equals(Topology.nodeIdOf(server)))));
    }

    /** Returns whether the leader has replied lately. */
    private boolean report(RosterLink link) {
        Roster.Server self = self();
        if (!Feature.SENTINEL.isIn(table.state().level())) {
            Roster alone = new Roster(0, self.id(), false, List.of(self));
            return link.send(new String[] {"RKV.VERSION"}, reply -> received(alone));
        }
        Roster known = roster;
        String[] command = {
            "RKV.SENTINEL",
            Long.toString(self.id()),
            self.address().toString(),
            Long.toString(known.master()),
            isUsed ? "1" : "0",
            Long.toString(known.digest()),
            Integer.toString(self.sentinelPort()),
            self.servesAsReplica() ? "1" : "0"
        };
        String[] sent = self.sentinelPort() == 0 ? Arrays.copyOf(command, SHORT_REPORT_WORDS) : command;
        return link.send(sent, reply -> received(reply.isNull() ? known : Roster.of(reply)));
    }

    /**
     * Executes {@code RKV.SENTINEL id address master isUsed digest [sentinelPort servesAsReplica]}. The reply is the roster, or null if it has
     * this digest.
     */
    public synchronized void forPeer(RespConnection connection, byte[][] args, Reply reply) {
        HostPort address = HostPort.parseOrNull(new String(args[2], StandardCharsets.UTF_8));
        try {
            if (address == null) {
                throw new CommandException("ERR the second argument must be an address");
            } else if (keeper == null) {
                reply.send(table.redirect(shard, 0));
            } else {
                long digest = Decimal.parse(args[5]);
                boolean hasPort = args.length == SHORT_REPORT_WORDS + 2;
                Roster.Server server = new Roster.Server(
                        Decimal.parse(args[1]),
                        address,
                        true,
                        hasPort ? (int) Decimal.parse(args[6]) : 0,
                        hasPort && Decimal.parse(args[7]) != 0);
                keeper.report(server, Decimal.parse(args[3]), Decimal.parse(args[4]) != 0);
                wake();
                reply.send(digest == roster.digest() ? RespValue.nil() : roster.toReply());
            }
        } catch (CommandException e) {
            reply.send(e.reply());
        }
    }

    private synchronized void received(Roster next) {
        if (silentTicks >= CUT_OFF_TICKS && roster.master() != 0) {
            LOG.info("the plain port reaches the leader of its databases again");
        }
        Roster before = shown();
        silentTicks = 0;
        Roster.Server master = next.find(next.master());
        if (master == null) {
            return; // The leader has just started.
        }
        isUsed |= next.isUsed();
        if (isUsed && announced != null && !announced.equals(master.address())) {
            LOG.info("Sentinel: the master is now {}", master.address());
            announcements.masterChanged(announced, master.address(), quorum());
        }
        if (isUsed) {
            announcements.replicasChanged(before, next, master.address());
        }
        boolean wasReplica = isUsed && followed() != null;
        roster = next;
        if (wasReplica && master.id() == table.serverId()) {
            clients.reconnect(); // As a Sentinel of Redis does. StackExchange.Redis asks for the role when it connects.
        }
        announced = master.address();
        settled.complete(null);
    }

    /** Announces no master, because the other Sentinels know better. Clients that ask meanwhile are corrected afterwards. */
    private void cutOff() {
        Roster.Server guess = master();
        announced = guess == null ? address().withPort(0) : guess.address();
        settled.complete(null);
        if (roster.master() != 0) {
            LOG.warn(
                    "the plain port does not reach the leader of its databases; {}",
                    isUsed ? "closing its connections, so that clients of Sentinel go elsewhere" : "its commands wait");
            if (isUsed) {
                clients.dismiss();
                announceCutOff();
            }
        }
    }

    /** The others may have announced a new master while this server still named itself to the clients that then asked. */
    private void announceCutOff() {
        Roster.Server guess = master();
        if (guess != null) {
            announcements.cutOff(address(), guess.address());
        }
    }

    private Roster.@Nullable Server master() {
        if (silentTicks < CUT_OFF_TICKS || roster.master() != table.serverId()) {
            return roster.find(roster.master());
        }
        return roster.servers().stream()
                .filter(server -> server.id() != table.serverId())
                .min(Comparator.comparing(server -> !server.isUp()))
                .orElse(null);
    }

    /** Returns whether the commands of the plain port reach a leader, at least for one database. */
    public synchronized boolean reachesLeader() {
        ShardGroup group = table.group(shard);
        return port != 0
                && roster.master() != 0
                && silentTicks < RosterKeeper.DOWN_TICKS
                && (group == null || group.view().leader() != null);
    }

    /** Returns the server for which clients of the plain port see this one as a replica, or null. */
    public synchronized Topology.@Nullable Node followed() {
        Roster.Server master = master();
        boolean follows = master != null && master.id() != table.serverId() && self().servesAsReplica();
        return master != null && follows ? nodeOf(master.withUp(reachesLeader())) : null;
    }

    /** Returns the replicas that are up, if this server is the master. */
    public synchronized List<Topology.Node> followers() {
        List<Roster.Server> replicas =
                roster.master() == table.serverId() ? roster.replicasOf(roster.master()) : List.of();
        return replicas.stream()
                .filter(Roster.Server::isUp)
                .map(Sentinel::nodeOf)
                .toList();
    }

    private static Topology.Node nodeOf(Roster.Server other) {
        return new Topology.Node(Topology.nodeIdOf(other.id()), other.address(), false, other.isUp());
    }

    /** Returns the line of INFO about the master. */
    public String describeMaster() {
        View view = viewNow();
        Roster.Server master = view.master();
        boolean isUp = master != null && master.isUp() && !view.isCutOff();
        long sentinels = view.roster().servers().stream()
                .filter(one -> one.sentinelPort() != 0)
                .count();
        return String.format(
                Locale.ROOT,
                "name=%s,status=%s,address=%s,slaves=%d,sentinels=%d",
                name,
                isUp ? "ok" : "sdown",
                master == null ? "?:0" : master.address(),
                view.replicas().size(),
                Math.max(1, sentinels));
    }

    /** Returns the configured name of the master. */
    public String name() {
        return name;
    }

    /** Notes that a client has asked for the master with this name. */
    synchronized void asked(String used) {
        isUsed = true;
        announcements.alsoFor(used);
        wake();
    }

    /** Returns the present view. A server that has just started first waits for the leader. */
    CompletableFuture<View> view() {
        return settled.thenApply(nothing -> viewNow());
    }

    private int quorum() {
        return shards().findFirst().map(first -> first.members() / 2 + 1).orElse(1);
    }

    /** Returns the roster as the clients of this Sentinel see it. */
    private Roster shown() {
        return silentTicks >= CUT_OFF_TICKS ? roster.withOnlyDown(table.serverId()) : roster;
    }

    private synchronized View viewNow() {
        OptionalInt leaderless = shards().filter(one -> one.service() != Topology.Service.SERVED)
                .mapToInt(Topology.Shard::number)
                .findFirst();
        int missing = leaderless.orElse(reachesLeader() ? View.NONE : shard);
        boolean isCutOff = silentTicks >= CUT_OFF_TICKS;
        Roster shown = shown();
        Roster.Server master = master();
        return new View(
                table.serverId(),
                shown,
                master == null ? null : shown.find(master.id()),
                missing,
                isCutOff,
                silentTicks * TICK_MS,
                quorum());
    }
}
