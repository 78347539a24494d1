package io.raftkv.kvserver.tools;

import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Decimal;
import io.raftkv.kvserver.metrics.SlowLog;
import io.raftkv.protocol.KvCommands;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import io.raftkv.resp.SubcommandTable;
import java.nio.charset.StandardCharsets;

/** Executes SLOWLOG. Threads: the loops of the connections. */
final class SlowLogCommands {
    private static final int USUAL_COUNT = 10;
    private static final String BAD_COUNT = "ERR count should be greater than or equal to -1";

    private final SlowLog log;

    SlowLogCommands(SlowLog log) {
        this.log = log;
    }

    SubcommandTable table() {
        return new SubcommandTable(KvCommands.get("slowlog"))
                .on("get", this::get)
                .on("len", (connection, args, reply) -> reply.integer(log.length()))
                .on("reset", (connection, args, reply) -> {
                    log.clear();
                    reply.ok();
                });
    }

    private void get(RespConnection connection, byte[][] args, Reply reply) {
        try {
            if (args.length > 3) {
                throw new CommandException("ERR unknown subcommand or wrong number of arguments for '"
                        + new String(args[1], StandardCharsets.UTF_8) + "'. Try SLOWLOG HELP.");
            }
            long count = args.length == 2 ? USUAL_COUNT : Decimal.parse(args[2], BAD_COUNT);
            if (count < -1) {
                throw new CommandException(BAD_COUNT);
            }
            int most = count == -1 ? Integer.MAX_VALUE : (int) Math.min(Integer.MAX_VALUE, count);
            reply.send(RespValue.array(log.last(most)));
        } catch (CommandException e) {
            reply.send(e.reply());
        }
    }
}
