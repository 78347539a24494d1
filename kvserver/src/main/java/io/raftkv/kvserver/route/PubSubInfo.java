package io.raftkv.kvserver.route;

import io.raftkv.kvserver.pubsub.PubSub;
import io.raftkv.kvserver.pubsub.Subscriptions.Kind;
import io.raftkv.protocol.KvCommands;
import io.raftkv.raft.Bytes;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.Glob;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import io.raftkv.resp.SubcommandTable;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;

/**
 * Describes the subscriptions at this server: by PUBSUB for cluster clients, and by RKV.PUBSUB for {@link PlainPubSub}.
 *
 * <p>Threads: the loops of the connections.
 */
final class PubSubInfo {
    private final PubSub pubsub;
    private final boolean isPlain;

    /** @param isPlain whether SHARDCHANNELS and SHARDNUMSUB describe the channels of clients without cluster support */
    PubSubInfo(PubSub pubsub, boolean isPlain) {
        this.pubsub = pubsub;
        this.isPlain = isPlain;
    }

    SubcommandTable table() {
        return new SubcommandTable(KvCommands.get("pubsub"))
                .on("channels", this::command)
                .on("shardchannels", this::command)
                .on("numsub", this::command)
                .on("shardnumsub", this::command)
                .on("numpat", (connection, args, reply) -> reply.integer(pubsub.patternCount()));
    }

    void command(RespConnection connection, byte[][] args, Reply reply) {
        RespValue result = result(args);
        if (reply.reserve(result.heapBytes(), () -> command(connection, args, reply))) {
            reply.send(result);
        }
    }

    /** @param args of PUBSUB, or {@code PATTERNS} in place of NUMPAT */
    RespValue result(byte[][] args) {
        return switch (CommandSpec.lowerCase(args[1])) {
            case "channels" -> names(pubsub.channels(), args);
            case "shardchannels" -> names(pubsub.shardChannels(isPlain), args);
            case "patterns" -> names(pubsub.patterns(), args);
            case "numsub" -> counts(Kind.CHANNEL, args);
            case "shardnumsub" -> counts(Kind.SHARD_CHANNEL, args);
            default -> wrong(args);
        };
    }

    private static RespValue wrong(byte[][] args) {
        return RespValue.error("ERR unknown subcommand or wrong number of arguments for '"
                + new String(args[1], StandardCharsets.UTF_8) + "'. Try PUBSUB HELP.");
    }

    private static RespValue names(Collection<Bytes> all, byte[][] args) {
        if (args.length > 3) {
            return wrong(args);
        }
        Glob glob = new Glob(args.length == 3 ? args[2] : new byte[] {'*'});
        List<RespValue> names = new ArrayList<>();
        for (Bytes channel : all) {
            byte[] name = channel.toArray();
            if (glob.matches(name)) {
                names.add(RespValue.bulk(name));
            }
        }
        return glob.isSpent() ? Glob.SPENT : RespValue.array(names);
    }

    private RespValue counts(Kind kind, byte[][] args) {
        List<RespValue> items = new ArrayList<>();
        for (byte[] channel : Arrays.copyOfRange(args, 2, args.length)) {
            items.add(RespValue.bulk(channel));
            items.add(RespValue.integer(pubsub.subscriberCount(isPlain, kind, Bytes.wrap(channel))));
        }
        return RespValue.array(items);
    }
}
