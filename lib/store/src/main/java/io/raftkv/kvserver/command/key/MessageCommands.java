package io.raftkv.kvserver.command.key;

import io.raftkv.kvserver.command.Command;
import io.raftkv.protocol.Feature;
import io.raftkv.resp.RespValue;
import java.util.List;

/**
 * PUBLISH and SPUBLISH in scripts. Every replica executes them, and only the leader sends the message. So
 * the reply cannot contain the number of receivers. On their own and in transactions, these commands do not reach a shard.
 */
public final class MessageCommands {
    public static final int PUBLISH = 58;
    public static final int SHARD_PUBLISH = 59;

    private MessageCommands() {}

    public static List<Command> rows() {
        return List.of(
                Command.write(PUBLISH, "publish", (tx, args) -> RespValue.integer(0))
                        .since(Feature.REDIS_7),
                Command.write(SHARD_PUBLISH, "spublish", (tx, args) -> RespValue.integer(0))
                        .since(Feature.REDIS_7));
    }
}
