package io.raftkv.kvserver.command.dump;

import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.engine.LimitException;
import io.raftkv.kvserver.engine.Tx;
import io.raftkv.kvserver.engine.View;
import io.raftkv.protocol.Feature;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.RespValue;
import java.util.Set;

/**
 * The halves of RENAME and COPY between two shards. Only servers create them. They have the keyspace events of the whole commands.
 *
 * <pre>
 * RKV.RENAMED key                            deletes the source
 * RKV.RECEIVE key event deadline payload     stores what DUMP has returned; the deadline is -1 for none
 * </pre>
 */
public final class TransferredKeys {
    public static final Command RENAMED = Command.internal(
                    267, spec("rkv.renamed", 2, "write"), TransferredKeys::remove)
            .events((events, args) -> events.report('g', "rename_from", args[1]))
            .since(Feature.ONE_KEYSPACE);

    public static final Command RECEIVE = Command.internal(
                    268, spec("rkv.receive", 5, "write", "denyoom"), TransferredKeys::receive)
            .events((events, args) -> {
                events.created(args[1]);
                events.report('g', CommandSpec.lowerCase(args[2]), args[1]);
            })
            .since(Feature.ONE_KEYSPACE);

    private TransferredKeys() {}

    private static CommandSpec spec(String name, int arity, String... flags) {
        return new CommandSpec(name, arity, Set.of(flags), 1, 1, 1, "", "raftkv", "");
    }

    private static RespValue remove(Tx tx, Args args) {
        tx.remove(args.key(1));
        return RespValue.ok();
    }

    /** Any error ends the whole transaction. Otherwise the source would be deleted. */
    private static RespValue receive(Tx tx, Args args) {
        try {
            long deadlineMs = args.integer(3);
            DumpCommands.store(
                    tx,
                    args.key(1),
                    ValueRestorer.whole(args.get(4), args),
                    deadlineMs < 0 ? View.NO_DEADLINE : deadlineMs);
        } catch (CommandException e) {
            throw new LimitException(e.reply().errorMessage());
        }
        return RespValue.ok();
    }
}
