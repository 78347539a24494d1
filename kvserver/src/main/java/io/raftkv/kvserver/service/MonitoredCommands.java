package io.raftkv.kvserver.service;

import io.raftkv.access.UserGate;
import io.raftkv.kvserver.metrics.Monitors;
import io.raftkv.kvserver.route.ClientState;
import io.raftkv.kvserver.route.PubSubCommands;
import io.raftkv.kvserver.route.Transaction;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.CommandTable;
import io.raftkv.resp.RespConnection;

/**
 * Selects the requests that MONITOR shows, when they arrive. As in Redis, the commands of a transaction appear at its EXEC, and only EXEC appears
 * although its table refuses it.
 *
 * <p>Threads: the loops of the connections.
 */
record MonitoredCommands(Monitors monitors, UserGate rights) {
    /** A request is about to be passed to a table. */
    void received(RespConnection connection, CommandTable rows, byte[][] args) {
        CommandSpec command = monitors.isWatched() ? rows.find(args) : null;
        if (command == null) {
            return;
        }
        boolean isAccepted = rows.mistake(args) == null
                && !rights.lacksRight(connection, command, args)
                && PubSubCommands.gateOf(command).refusal(connection, args) == null;
        Transaction transaction = ClientState.of(connection).transaction;
        if (command.name().equals("exec")) {
            if (isAccepted && transaction != null && !transaction.isBroken) {
                executes(connection, transaction);
            }
            monitors.received(connection, command, args);
        } else if (isAccepted && (transaction == null || !TransactionCommands.isQueued(command.name()))) {
            monitors.received(connection, command, args);
        }
    }

    private void executes(RespConnection connection, Transaction transaction) {
        transaction.forEach((database, name, queued) -> monitors.queuedBy(connection, database, queued));
        int database = ClientState.of(connection).nextDatabase();
        transaction.locals.forEach(local -> monitors.queuedBy(connection, database, local.args()));
    }
}
