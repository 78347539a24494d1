package io.raftkv.coordinator.service;

import io.raftkv.access.AclCommands;
import io.raftkv.access.ProcessSecurity;
import io.raftkv.access.User;
import io.raftkv.access.UserGate;
import io.raftkv.config.PlacementSettings;
import io.raftkv.coordinator.firstformat.OldForms;
import io.raftkv.coordinator.service.EventSubscriptions.Subscriber;
import io.raftkv.coordinator.state.Command;
import io.raftkv.coordinator.state.CoordinatorState;
import io.raftkv.coordinator.state.Refusal;
import io.raftkv.protocol.CoordinatorCommands;
import io.raftkv.protocol.KvCommands;
import io.raftkv.protocol.Plan;
import io.raftkv.protocol.ServerReport;
import io.raftkv.protocol.ShardRouting;
import io.raftkv.resp.CommandGate;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.CommandTable;
import io.raftkv.resp.ConnectionCommands;
import io.raftkv.resp.OpenConnections;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespHandler;
import io.raftkv.resp.RespValue;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements the {@link CoordinatorCommands}. Arguments are parsed on the event loop of the connection; the commands run on the
 * loop of the Raft group.
 *
 * <p>Threads: any.
 */
public final class ClientCommands implements RespHandler {
    /** The commands that a node serves even if it is not a member. */
    private static final Set<String> SERVED_BY_ANY = Set.of("coord.info", "coord.metrics", "coord.watch", "info");

    private static final RespValue NO_ROOM =
            RespValue.error("BUSY other large replies fill the memory of this node; retry in 100 ms");

    private static final Logger LOG = LoggerFactory.getLogger(ClientCommands.class);

    private final ClientService service;
    private final int defaultTimeoutMs;
    private final UserChanges userChanges;
    private final UserGate gate;
    /** By connection. */
    private final Map<Long, Topics> topics = new ConcurrentHashMap<>();

    private final CommandTable table = new CommandTable();
    private final Map<String, Operation> operations = new LinkedHashMap<>();

    /** Parses the arguments, and returns the task for the group's loop. */
    private interface Operation {
        Task prepare(RespConnection connection, Args args);
    }

    /** Runs on the group's loop, and calls {@code done} once. */
    private interface Task {
        void run(@Nullable RequestId id, Consumer<RespValue> done);
    }

    /**
     * @param defaultTimeoutMs the time-out of sessions whose clients request none
     * @param security the users whom this node accepts, and its peer key
     * @param aclGate refuses ACL while {@code rename-command} disables it. No other command of Redis at this port changes the cluster
     */
    public ClientCommands(
            ClientService service,
            NodeReports reports,
            int defaultTimeoutMs,
            ProcessSecurity security,
            CommandGate aclGate) {
        this.service = service;
        this.defaultTimeoutMs = defaultTimeoutMs;
        userChanges = new UserChanges(service.loop(), service.requests, security.users(), security.hasPeerKey());
        gate = new UserGate(security.control(userChanges));
        ConnectionCommands connections =
                new ConnectionCommands(Map.of("server", "raftkv-coordinator", "mode", "standalone"));
        gate.authenticate(connections);
        gate.onChange(this::rightsChanged);
        gate.withoutUsers(this::rejection); // Only members receive the users.
        table.register(connections);
        table.register(new AclCommands(gate, table).table());
        sessions();
        services();
        shards();
        servers(reports);
        nodes();
        planner();
        users();
        settings();
        backups();
        add("coord.info", (c, args) -> (id, done) -> done.accept(reports.info().toReply()));
        add(
                "info",
                (c, args) ->
                        (id, done) -> done.accept(RespValue.bulk(reports.info().toText())));
        add(
                "coord.metrics",
                (c, args) -> (id, done) -> reports.metrics()
                        .handle((text, failure) -> failure == null
                                ? RespValue.bulk(text)
                                : RespValue.error("ERR cannot collect the metrics: " + failure.getCause()))
                        .thenAccept(reply -> service.loop().execute(() -> done.accept(reply))));
        table.register(row("req"), this::request);
        table.guard(spec -> spec.name().startsWith("acl") ? aclGate.before(gate.of(spec)) : gate.of(spec));
    }

    /** Sends no more events to a client whose user has lost the right to them. */
    private void rightsChanged(RespConnection connection) {
        boolean mayHaveSession = maySend(connection, row("session.open"));
        boolean mayWatch = maySend(connection, row("coord.watch"));
        service.loop().execute(() -> {
            if (!mayHaveSession) {
                service.events.remove(connection.id());
            }
            if (!mayWatch) {
                service.nodeList.remove(connection.id());
            }
        });
    }

    private static boolean maySend(RespConnection connection, CommandSpec command) {
        User user = (User) connection.user();
        return connection.isMember() || (user != null && user.maySend(command));
    }

    private void sessions() {
        ofService("session.open", this::openSession);
        ofService("session.resume", this::resumeSession);
        add("session.watch", (connection, args) -> {
            topicsOf(connection).add(args.word(1));
            return (id, done) -> done.accept(RespValue.ok());
        });
        ofSession("session.ping", (c, args) -> {
            long session = args.number(1);
            args.number(2);
            return (id, done) -> service.heartbeats.add(session, done);
        });
        ofSession("session.close", writing(args -> new Command.CloseSession(args.number(1))));
        ofSession("member.leave", writing(args -> new Command.LeaveMember(args.number(1))));
        ofSession("queue.join", writing(Parsers::joinQueue));
        ofSession("queue.leave", writing(args -> new Command.LeaveQueue(args.number(1), args.number(2))));
        ofSession("member.join", writing(Parsers::joinMember));
        ofSession("elect", writing(args -> new Command.Elect(args.number(1), args.integer(2))));
    }

    private void services() {
        ofService("setslot", writing(Parsers::setSlot));
        read("slots", args -> named(args, CoordinatorState::slots));
        read("alive", args -> named(args, CoordinatorState::alive));
        read("members", args -> named(args, CoordinatorState::members));
        ofService("slot.put", writing(Parsers::putSlot));
        ofService("slot.del", writing(Parsers::deleteSlot));
        read("slot.get", args -> {
            int index = Parsers.slotIndex(args);
            return named(args, (state, name) -> state.lists().slot(name, index));
        });
        read("slot.list", Parsers::listSlots);
        read("member.list", Parsers::listMembers);
        read("leader.list", args -> named(args, (state, name) -> state.lists().leaders(name)));
        read("lock.list", args -> named(args, (state, name) -> state.lists().locks(name)));
        read("queue.list", Parsers::listClaims);
        ofService("period.begin", writing(Parsers::beginPeriod));
        ofService("period.end", writing(Parsers::endPeriod));
        read("service.list", args -> state -> state.lists().services());
        write("service.remove", args -> new Command.RemoveService(args.text(1)));
    }

    private void shards() {
        read("query", Parsers::map);
        add("routing", (connection, args) -> {
            String name = args.text(1);
            return (id, done) -> service.requests.readOrStale(
                    state -> state.routing(name, false), state -> state.routing(name, true), done);
        });
        move("join", Parsers::join);
        move("leave", Parsers::leave);
        move("shard.move", args -> new Command.MoveShard(args.integer(1), args.integer(2)));
        write("shard.unpin", args -> new Command.UnpinShard(args.integer(1)));
        write("shard.split", args -> new Command.SplitShard(args.integer(1), args.integer(2)));
        write("shard.merge", args -> new Command.MergeShard(args.integer(1), args.integer(2)));
        write("shard.cancel", args -> new Command.CancelMigration(args.integer(1)));
        write(
                "migrated",
                args -> new Command.EndMigration(
                        args.number(1),
                        args.integer(2) != 0,
                        IntStream.range(3, args.size()).mapToObj(args::integer).toList()));
    }

    private void servers(NodeReports reports) {
        bind("server.bind", Parsers::bindServer, reports);
        bind("node.bind", args -> new Command.BindNode(Parsers.bindServer(args)), reports);
        write("node.retire", Parsers::retire);
        add("node.list", (connection, args) -> (id, done) -> service.listNodes(done));
        read("server.list", args -> CoordinatorState::servers);
        read("genesis", Parsers::genesis);
        write("activate", args -> new Command.Activate(args.integer(1)));
        write("placed", Parsers::placed);
        read("placement", args -> CoordinatorState::placements);
        read("state", args -> {
            List<Long> known =
                    IntStream.range(2, args.size()).mapToObj(args::number).toList();
            return named(args, (state, name) -> state.changes(name, known));
        });
        move("server.replace", args -> new Command.ReplaceServer(args.text(1)));
        read("level", args -> state -> RespValue.integer(state.level()));
        read("upgrade", args -> state -> state.levels().toReply());
        write("upgrade.finish", args -> new Command.RaiseLevel());
    }

    /** Adds a write whose reply is the key of the cluster. */
    private void bind(String name, Function<Args, Command> parser, NodeReports reports) {
        add(name, (connection, args) -> {
            Command bind = parser.apply(args);
            return (id, done) -> service.requests.write(
                    id,
                    bind,
                    result -> done.accept(
                            result.isError()
                                    ? result
                                    : RespValue.bulk(reports.info().clusterKey())));
        });
    }

    private void planner() {
        write(
                "server.describe",
                args -> new Command.DescribeServer(
                        args.hex(1), new PlacementSettings(args.text(2), args.integer(3) != 0)));
        add("server.report", (connection, args) -> {
            ServerReport report = Parsers.report(args);
            return (id, done) -> service.report(report, done);
        });
        add("plan", (connection, args) -> {
            boolean maySeeKeys = maySend(connection, KvCommands.get("rkv.hotkeys"));
            return (id, done) -> service.plan(plan -> done.accept(
                    maySeeKeys || plan.isError()
                            ? plan
                            : Plan.of(plan).withoutKeys().toReply()));
        });
        write("plan.set", Parsers::plannerSetting);
    }

    private void nodes() {
        add("coord.nodes", (c, args) -> (id, done) -> service.describeNodes(done));
        add("coord.watch", (c, args) -> (id, done) -> done.accept(service.nodeList.add(c)));
        change("coord.add", args -> args.node(1), args -> "");
        change("coord.remove", args -> "", args -> args.node(1));
        change("coord.replace", args -> args.node(2), args -> args.node(1));
    }

    private void settings() {
        read("settings", args -> state -> state.settings().toReply());
        write("settings.set", args -> {
            if (args.size() % 2 == 0) {
                throw new Refusal("ERR syntax: SETTINGS.SET name value [name value ...]");
            }
            SortedMap<String, String> values = new TreeMap<>();
            for (int i = 1; i < args.size(); i += 2) {
                values.put(args.text(i), args.text(i + 1));
            }
            return new Command.ChangeSettings(values);
        });
        write("settings.edit", Parsers::editSettings);
    }

    private void backups() {
        read("backup.state", args -> state -> state.lists().forBackup());
        write("backup.done", args -> new Command.NoteBackup(args.number(1)));
        write("backup.counters", Parsers::counters);
    }

    private void users() {
        read("users", args -> {
            long version = args.number(1);
            return state -> state.users().version() == version
                    ? RespValue.nil()
                    : state.users().toReply();
        });
        add("user.set", (connection, args) -> {
            List<String> rules = args.texts(3);
            return (id, done) -> userChanges.set(id, args.text(1), args.text(2), rules, done);
        });
        write("user.delete", args -> new Command.DeleteUsers(args.texts(1)));
    }

    private void change(String name, Function<Args, String> joins, Function<Args, String> leaves) {
        add(name, (connection, args) -> {
            String joining = joins.apply(args);
            String leaving = leaves.apply(args);
            return (id, done) -> service.changeNodes(id, joining, leaving, done);
        });
    }

    /** Adds a command that changes the service which its first argument names. */
    private void ofService(String name, Operation operation) {
        add(name, (connection, args) -> {
            if (args.text(1).equals(ShardRouting.SERVICE) && !KvServiceGuard.mayChange(connection)) {
                throw KvServiceGuard.refusal();
            }
            return operation.prepare(connection, args);
        });
    }

    /** Adds a command that changes the service of the session which its first argument names. */
    private void ofSession(String name, Operation operation) {
        add(name, (connection, args) -> {
            Task task = operation.prepare(connection, args);
            long session = args.number(1);
            boolean mayChange = KvServiceGuard.mayChange(connection);
            return (id, done) -> {
                if (!mayChange && service.isOfServers(session)) {
                    throw KvServiceGuard.refusal();
                }
                task.run(id, done);
            };
        });
    }

    private void write(String name, Function<Args, Command> parser) {
        add(name, writing(parser));
    }

    /** Adds a write that may send shards to other servers. */
    private void move(String name, Function<Args, Command> parser) {
        add(name, (connection, args) -> {
            Command command = parser.apply(args);
            return (id, done) -> service.moveShards(id, command, done);
        });
    }

    private Operation writing(Function<Args, Command> parser) {
        return (connection, args) -> {
            Command command = parser.apply(args);
            return (id, done) -> service.requests.write(id, command, done);
        };
    }

    /** Returns a query about the service that the first argument names. */
    private static Function<CoordinatorState, RespValue> named(
            Args args, BiFunction<CoordinatorState, String, RespValue> query) {
        String name = args.text(1);
        return state -> query.apply(state, name);
    }

    private void read(String name, Function<Args, Function<CoordinatorState, RespValue>> parser) {
        add(name, (connection, args) -> {
            Function<CoordinatorState, RespValue> query = parser.apply(args);
            return (id, done) -> service.requests.read(query, done);
        });
    }

    private void add(String name, Operation operation) {
        operations.put(name, operation);
        table.register(row(name), (connection, args, reply) -> run(operation, connection, new Args(args), null, reply));
    }

    private static CommandSpec row(String name) {
        return Objects.requireNonNull(CoordinatorCommands.find(name), name);
    }

    /** {@code REQ client seq ackedBelow command...}. */
    private void request(RespConnection connection, byte[][] raw, Reply reply) {
        Args args = new Args(raw);
        byte[][] inner = args.from(4);
        Operation operation = operations.get(args.text(4).toLowerCase(Locale.ROOT));
        CommandSpec spec = table.find(inner[0]);
        if (operation == null || spec == null) {
            reply.error(CommandTable.unknown(inner));
        } else if (!spec.accepts(inner.length)) {
            reply.error(CommandTable.wrongArity(spec.name()));
        } else {
            try {
                RequestId id = new RequestId(args.hex(1), args.number(2), args.number(3));
                checkRight(connection, inner);
                run(operation, connection, new Args(inner), id, reply);
            } catch (Refusal refusal) {
                reply.error(refusal.text());
            }
        }
    }

    private void checkRight(RespConnection connection, byte[][] args) {
        String refusal = table.refusal(connection, args);
        if (refusal != null) {
            throw new Refusal(refusal);
        }
    }

    /** Returns the error of a node that is no member, or null. */
    private @Nullable String rejection() {
        String why = service.rejection();
        return why == null ? null : "NOLEADER " + why;
    }

    private void run(Operation operation, RespConnection connection, Args args, @Nullable RequestId id, Reply reply) {
        String rejection = rejection();
        if (rejection != null && !SERVED_BY_ANY.contains(args.text(0).toLowerCase(Locale.ROOT))) {
            reply.error(rejection);
            return;
        }
        try {
            Task task = operation.prepare(connection, args);
            boolean isWrite = CoordinatorCommands.isWrite(args.text(0));
            Task bounded = isWrite ? task : withinMemory(task, reply);
            service.loop().execute(() -> perform(bounded, id, reply));
        } catch (Refusal refusal) {
            reply.error(refusal.text());
        }
    }

    /**
     * Refuses a read while the memory for clients has no room for its result. It must not wait: the replies to the heartbeats of its
     * connection would wait behind it.
     */
    private static Task withinMemory(Task read, Reply reply) {
        return (id, done) -> read.run(id, result -> {
            // The slots of one service can be larger than that memory. Such a reply counts fully as soon as it is
            // written.
            long bytes = Math.min(result.heapBytes(), reply.connection().maxReplyBytes());
            done.accept(reply.reserveNow(bytes) ? result : NO_ROOM);
        });
    }

    /** Runs a task, and replies if it throws. */
    private static void perform(Task task, @Nullable RequestId id, Reply reply) {
        try {
            task.run(id, reply::send);
        } catch (Refusal refusal) {
            reply.error(refusal.text());
        } catch (RuntimeException e) {
            LOG.error(
                    "a command failed with an internal error; the client receives an error and the coordinator continues",
                    e);
            reply.error("ERR internal error (" + e.getClass().getSimpleName() + "); see the coordinator's log");
        }
    }

    private Task openSession(RespConnection connection, Args args) {
        int timeoutMs = args.integer(2) == 0 ? defaultTimeoutMs : args.integer(2);
        Command.OpenSession open = new Command.OpenSession(args.text(1), timeoutMs);
        String option = args.size() > 3 ? args.word(3) : "";
        if (args.size() > 4 || !Set.of("", "WITHLEADER", "LISTS").contains(option)) {
            throw new Refusal("ERR syntax: SESSION.OPEN service timeoutMs [WITHLEADER|LISTS]");
        }
        Topics lists = option.equals("LISTS") ? topicsOf(connection) : null;
        return (id, done) ->
                service.requests.write(id, new Command.StartSession(open, service.firstSessionId()), result -> {
                    if (result.isError()) {
                        done.accept(result);
                        return;
                    }
                    List<RespValue> row = result.asList();
                    done.accept(option.isEmpty() ? RespValue.array(row.subList(0, 2)) : result);
                    Subscriber subscriber =
                            new Subscriber(open.service(), row.get(0).asLong(), lists);
                    subscribeAfterReply(
                            connection, "session.open", subscriber, row.get(1).asLong());
                });
    }

    private Task resumeSession(RespConnection connection, Args args) {
        if (connection.protocol() != 3) {
            throw new Refusal("ERR events are RESP3 pushes; send HELLO 3 first");
        }
        boolean keepsLists = args.size() > 4 && args.word(4).equals("LISTS");
        if (args.size() > 4 && !keepsLists) {
            throw new Refusal("ERR syntax: SESSION.RESUME service session lastEvent [LISTS [list ...]]");
        }
        for (int i = 5; i < args.size(); i++) {
            topicsOf(connection).add(args.word(i));
        }
        Subscriber subscriber = new Subscriber(args.text(1), args.number(2), keepsLists ? topicsOf(connection) : null);
        long lastSeenSeq = args.number(3);
        long needsAfter = keepsLists ? Long.MAX_VALUE : lastSeenSeq;
        return (id, done) -> service.heartbeats.add(subscriber.session(), pong -> {
            if (pong.isError()) {
                done.accept(pong);
                return;
            }
            service.requests.read(
                    state -> state.resumable(subscriber.service(), subscriber.session(), needsAfter), result -> {
                        done.accept(result);
                        if (!result.isError()) {
                            subscribeAfterReply(connection, "session.resume", subscriber, lastSeenSeq);
                        }
                    });
        });
    }

    private Topics topicsOf(RespConnection connection) {
        return topics.computeIfAbsent(connection.id(), id -> new Topics());
    }

    /** Subscribes after the reply, which contains the id of the session. The right to the command may have ended meanwhile. */
    private void subscribeAfterReply(RespConnection connection, String command, Subscriber subscriber, long seq) {
        connection.eventLoop().execute(() -> {
            if (maySend(connection, row(command))) {
                service.loop().execute(() -> service.events.add(connection, subscriber, seq));
            }
        });
    }

    @Override
    public void opened(OpenConnections connections) {
        gate.opened(connections);
    }

    @Override
    public void connected(RespConnection connection) {
        gate.connected(connection);
    }

    @Override
    public void command(RespConnection connection, byte[][] args, Reply reply) {
        table.command(connection, OldForms.toPresent(args), reply);
    }

    @Override
    public void disconnected(RespConnection connection) {
        topics.remove(connection.id());
        service.loop().execute(() -> {
            service.events.remove(connection.id());
            service.nodeList.remove(connection.id());
        });
    }
}
