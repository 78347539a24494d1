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
 * RKV.RENAMED key                      deletes the source
 * RKV.RENAMETO key deadline payload    stores what DUMP has returned; the deadline is -1 for none
 * RKV.COPYTO key deadline payload      the same
 * </pre>
 */
public final class TransferredKeys {
    public static final Command RENAMED = Command.internal(
                    267, spec("rkv.renamed", 2, "write"), TransferredKeys::remove)
            .events((events, args) -> events.report('g', "rename_from", args[1]))
            .since(Feature.ONE_KEYSPACE);

    /** Like RENAME, it is allowed above {@code maxmemory}. */
    public static final Command RENAME_TO = receiving(268, spec("rkv.renameto", 4, "write"), "rename_to");

    public static final Command COPY_TO = receiving(269, spec("rkv.copyto", 4, "write", "denyoom"), "copy_to");

    private TransferredKeys() {}

    private static Command receiving(int number, CommandSpec spec, String event) {
        return Command.internal(number, spec, TransferredKeys::receive)
                .events((events, args) -> {
                    events.created(args[1]);
                    events.report('g', event, args[1]);
                })
                .since(Feature.ONE_KEYSPACE);
    }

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
            long deadlineMs = args.integer(2);
            DumpCommands.store(
                    tx,
                    args.key(1),
                    ValueRestorer.whole(args.get(3), args),
                    deadlineMs < 0 ? View.NO_DEADLINE : deadlineMs);
        } catch (CommandException e) {
            throw new LimitException(e.reply().errorMessage());
        }
        return RespValue.ok();
    }
}
