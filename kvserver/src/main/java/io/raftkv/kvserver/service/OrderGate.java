package io.raftkv.kvserver.service;

import io.raftkv.kvserver.route.ClientState;
import io.raftkv.kvserver.route.Port;
import io.raftkv.resp.CommandHandler;
import io.raftkv.resp.CommandNameMap;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import java.util.List;

/**
 * Lets a command that changes or shows the state of the server wait for the earlier commands of its pipeline, at the plain port. Otherwise a lower
 * {@code maxmemory} could refuse an earlier write. The connection executes nothing else meanwhile.
 *
 * <p>Threads: the loops of the connections.
 */
final class OrderGate implements CommandHandler {
    private static final CommandNameMap<Boolean> OF_SERVER = new CommandNameMap<>();

    static {
        List.of("acl", "config", "info", "latency", "slowlog").forEach(name -> OF_SERVER.put(name, true));
    }

    private final CommandHandler next;

    OrderGate(CommandHandler next) {
        this.next = next;
    }

    @Override
    public void command(RespConnection connection, byte[][] args, Reply reply) {
        ClientState client = ClientState.of(connection);
        if (client.port != Port.PLAIN || client.order.isIdle() || OF_SERVER.get(args[0]) == null) {
            next.command(connection, args, reply);
            return;
        }
        connection.pauseInput();
        client.order.barrier(reply::nil, done -> {
            try {
                next.command(connection, args, reply);
            } finally {
                done.run();
                connection.resumeInput();
            }
        });
    }
}
