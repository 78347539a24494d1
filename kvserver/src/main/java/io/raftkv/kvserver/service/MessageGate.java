package io.raftkv.kvserver.service;

import io.raftkv.kvserver.route.ClientMessages;
import io.raftkv.kvserver.route.ClientState;
import io.raftkv.resp.CommandHandler;
import io.raftkv.resp.CommandNameMap;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import java.util.List;

/**
 * Lets a command wait for the messages and lines of MONITOR that are on their way to its client. Clients send PING to learn that they have got
 * all of them, and the other commands would drop them. The connection executes nothing else meanwhile.
 *
 * <p>Threads: the loops of the connections.
 */
final class MessageGate implements CommandHandler {
    private static final CommandNameMap<Boolean> BEHIND_MESSAGES = new CommandNameMap<>();

    static {
        List.of("hello", "ping", "quit", "reset").forEach(name -> BEHIND_MESSAGES.put(name, true));
    }

    private final ClientMessages messages;
    private final CommandHandler next;

    MessageGate(ClientMessages messages, CommandHandler next) {
        this.messages = messages;
        this.next = next;
    }

    /**
     * Wraps the function of a command that ends all subscriptions, so that the client gets each message whose publisher has counted it. The
     * gate before all commands cannot do that, because the command may still be refused.
     */
    static CommandHandler beforeLeaving(ClientMessages messages, CommandHandler leave) {
        MessageGate gate = new MessageGate(messages, leave);
        return (connection, args, reply) -> {
            messages.withdrawAll(connection);
            gate.command(connection, args, reply);
        };
    }

    @Override
    public void command(RespConnection connection, byte[][] args, Reply reply) {
        ClientState client = ClientState.of(connection);
        if (!client.receivesMessages() && !client.isMonitor || BEHIND_MESSAGES.get(args[0]) == null) {
            next.command(connection, args, reply);
            return;
        }
        connection.pauseInput();
        reply.inOrder(() -> messages.afterMessages(connection, () -> {
            try {
                next.command(connection, args, reply);
            } finally {
                connection.resumeInput();
            }
        }));
    }
}
