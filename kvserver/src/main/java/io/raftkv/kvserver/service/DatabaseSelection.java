package io.raftkv.kvserver.service;

import io.raftkv.kvserver.across.SharedDatabase;
import io.raftkv.kvserver.apply.DataCommands;
import io.raftkv.kvserver.apply.Sharing;
import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Decimal;
import io.raftkv.kvserver.command.Errors;
import io.raftkv.kvserver.command.PlainDatabases;
import io.raftkv.kvserver.command.Queued;
import io.raftkv.kvserver.route.ClientState;
import io.raftkv.kvserver.route.PlainRoute;
import io.raftkv.kvserver.route.UpgradeGate;
import io.raftkv.protocol.Feature;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.CommandTable;
import io.raftkv.resp.ForwardedReply;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import java.util.Arrays;
import java.util.Objects;
import java.util.Set;

/**
 * The commands that choose among the databases of the plain port: SELECT and FLUSHALL. At the cluster port, tools reach these databases by
 * RKV.PLAIN, and share one by RKV.SHARE. RKV.ACROSS gives a connection the behaviour of a shared database.
 *
 * <p>Threads: the loops of the connections.
 */
final class DatabaseSelection {
    private static final Command FLUSH = Objects.requireNonNull(DataCommands.findOnDatabase("flushdb"));

    private static final Command FLUSH_ALL = Objects.requireNonNull(DataCommands.findOnDatabase("flushall"));

    /** They would change the connection, which stays that of a cluster client. */
    private static final Set<String> ABOUT_CLIENT = Set.of("select", "watch");

    private final PlainRoute route;
    private final CommandTable plainCommands;
    private final MonitoredCommands monitored;
    private final SharedDatabase shared;
    private final UpgradeGate levels;

    DatabaseSelection(
            PlainRoute route,
            CommandTable plainCommands,
            MonitoredCommands monitored,
            SharedDatabase shared,
            UpgradeGate levels) {
        this.shared = shared;
        this.levels = levels;
        this.monitored = monitored;
        this.route = route;
        this.plainCommands = plainCommands;
    }

    void select(RespConnection connection, byte[][] args, Reply reply) throws CommandException {
        ClientState.of(connection).database = PlainDatabases.parse(args[1]);
        reply.ok();
    }

    /** If the databases lie in different shards, they are emptied one after the other. */
    void flushAll(RespConnection connection, byte[][] args, Reply reply) throws CommandException {
        ClientState client = ClientState.of(connection);
        if (!route.isSpread()) {
            route.execute(client, FLUSH_ALL, args, reply);
            return;
        }
        RespValue[] error = new RespValue[1];
        for (int database = 0; database < PlainDatabases.COUNT; database++) {
            boolean isLast = database == PlainDatabases.COUNT - 1;
            // Only the first call can throw.
            route.execute(
                    client, new Queued(PlainDatabases.inEngine(database), FLUSH, args), new ForwardedReply(reply) {
                        @Override
                        public void send(RespValue value) {
                            error[0] = value.isError() ? value : error[0];
                            if (isLast) {
                                reply.send(error[0] == null ? value : error[0]);
                            }
                        }
                    });
        }
    }

    void across(RespConnection connection, byte[][] args, Reply reply) throws CommandException {
        ClientState client = ClientState.of(connection);
        levels.check("rkv.across", Feature.ONE_KEYSPACE);
        if (client.tracked != null) {
            throw new CommandException("ERR RKV.ACROSS does not work after CLIENT TRACKING; use a shared database");
        }
        route.open(connection);
        client.spansSlots = true;
        reply.ok();
    }

    /** Executes {@code RKV.SHARE database step [run]}. */
    void share(RespConnection connection, byte[][] args, Reply reply) throws CommandException {
        int database = PlainDatabases.parse(args[1]);
        Sharing.Step step = Arrays.stream(Sharing.Step.values())
                .filter(known -> Args.is(args[2], known.name()))
                .findAny()
                .orElseThrow(() -> new CommandException(Errors.SYNTAX));
        long run = args.length == 3 ? 0 : Decimal.parse(args[3]);
        if (run < 0 || args.length > 4) {
            throw new CommandException(Errors.SYNTAX);
        }
        levels.check("rkv.share", Feature.ONE_KEYSPACE);
        ClientState.orderOf(connection)
                .barrier(
                        reply::nil,
                        done -> shared.step(route.keysOf(connection.eventLoop()), database, step, run, state -> {
                            reply.send(state);
                            done.run();
                        }));
    }

    /** Executes {@code RKV.PLAIN database command ...}. The user needs the right to the command, too. */
    void once(RespConnection connection, byte[][] args, Reply reply) throws CommandException {
        int database = PlainDatabases.parse(args[1]);
        byte[][] inner = Arrays.copyOfRange(args, 2, args.length);
        String name = CommandSpec.lowerCase(inner[0]);
        Command command = route.find(name);
        if (!name.equals("info") && (command == null || command.blocking() != null || ABOUT_CLIENT.contains(name))) {
            throw new CommandException(
                    "ERR RKV.PLAIN takes INFO, and commands on keys or databases that do not wait; send others to the plain port");
        }
        route.open(connection);
        ClientState client = ClientState.of(connection);
        client.database = database;
        try {
            monitored.received(connection, plainCommands, inner);
            plainCommands.command(connection, inner, reply);
        } finally {
            client.database = 0;
        }
    }
}
