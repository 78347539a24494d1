package io.raftkv.kvserver.tools;

import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Decimal;
import io.raftkv.kvserver.route.ClientState;
import io.raftkv.kvserver.shard.request.BlockingCall;
import io.raftkv.resp.CommandHandler;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.Locale;

/** Executes CLIENT UNBLOCK, which ends a command of another client that waits for its keys. Threads: the loop of the connection. */
final class UnblockCommand implements CommandHandler {
    private static final RespValue UNBLOCKED = RespValue.error("UNBLOCKED client unblocked via CLIENT UNBLOCK");

    @Override
    public void command(RespConnection connection, byte[][] args, Reply reply) {
        try {
            String reason =
                    args.length == 3 ? "TIMEOUT" : new String(args[3], StandardCharsets.UTF_8).toUpperCase(Locale.ROOT);
            if (args.length > 4) {
                throw new CommandException("ERR syntax error");
            } else if (!reason.equals("TIMEOUT") && !reason.equals("ERROR")) {
                throw new CommandException("ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR");
            }
            long id = Decimal.parse(args[2]);
            RespConnection blocked = connection.peers().stream()
                    .filter(peer -> peer.id() == id)
                    .findFirst()
                    .orElse(null);
            if (blocked == null) {
                reply.integer(0);
                return;
            }
            RespValue end = reason.equals("ERROR") ? UNBLOCKED : BlockingCall.TIMED_OUT;
            blocked.eventLoop()
                    .execute(() -> reply.integer(ClientState.of(blocked).order.endWaiting(end) ? 1 : 0));
        } catch (CommandException e) {
            reply.send(e.reply());
        }
    }
}
