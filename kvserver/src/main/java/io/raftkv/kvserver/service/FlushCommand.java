package io.raftkv.kvserver.service;

import io.raftkv.kvserver.route.AllShards;
import io.raftkv.resp.CommandHandler;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import java.nio.charset.StandardCharsets;
import java.util.Locale;

/**
 * Executes FLUSHALL and FLUSHDB, which empty all shards of the cluster.
 *
 * <p>Threads: the loop of the connection.
 */
final class FlushCommand implements CommandHandler {
    private static final byte[][] FLUSH = {"FLUSHALL".getBytes(StandardCharsets.ISO_8859_1)};

    private final AllShards shards;

    FlushCommand(AllShards shards) {
        this.shards = shards;
    }

    @Override
    public void command(RespConnection connection, byte[][] args, Reply reply) {
        if (args.length > 2 || args.length == 2 && !isMode(args[1])) {
            reply.error("ERR syntax error");
        } else {
            shards.execute(connection, FLUSH, reply);
        }
    }

    private static boolean isMode(byte[] arg) {
        String mode = new String(arg, StandardCharsets.ISO_8859_1).toUpperCase(Locale.ROOT);
        return mode.equals("ASYNC") || mode.equals("SYNC"); // Both are quick: one entry, whatever the shard contains.
    }
}
