package io.raftkv.kvclient;

import io.raftkv.config.Internal;
import io.raftkv.protocol.AcrossSlots;
import io.raftkv.protocol.KvCommands;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.RespValue;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One run of a transaction: any number of watches, and at most one {@link #exec}. It locks nothing. From the first watch until {@link #close},
 * it holds a connection.
 *
 * <p>Threads: one at a time, and not the client's event loop. The methods block, and throw as those of {@link KvClient}.
 */
@Internal
public final class OpenTransaction implements AutoCloseable {
    private final KvDispatcher dispatcher;
    private final AcrossLink link;

    /** @param maxPauseNanos how long the connection stays open between two steps */
    OpenTransaction(KvDispatcher dispatcher, long maxPauseNanos) {
        this.dispatcher = dispatcher;
        this.link = new AcrossLink(dispatcher.transactionConnections(), maxPauseNanos);
    }

    /** Returns the error for a command that cannot be a part of a transaction, or null. The server may find further mistakes. */
    public static RespValue.@Nullable Error refusal(byte[][] args) {
        String name = CommandSpec.lowerCase(args[0]);
        CommandSpec spec = KvCommands.find(name);
        String text;
        if (spec == null) {
            text = null; // Perhaps a command of a newer server.
        } else if (!spec.accepts(args.length)) {
            text = "ERR wrong number of arguments for '" + name + "' command";
        } else if (KvCommands.whyNotShared(args) != null) {
            text = "ERR '" + name + "' cannot be a part of a transaction, because it changes the connection";
        } else {
            text = AcrossSlots.refusal(spec, args, true);
        }
        return text == null ? null : new RespValue.Error(text);
    }

    /** Watches at least one key. Returns OK or an error. */
    public RespValue watch(List<byte[]> keys) {
        return take(AcrossStep.watch(keys));
    }

    /** Watches the keys of a read, and returns its reply. */
    RespValue read(byte[][] args) {
        return take(AcrossStep.watchAndRead(args));
    }

    /**
     * Executes commands at one moment.
     *
     * @param commands none of them has a {@link #refusal}
     * @return an array of replies. Or, if nothing was executed: an error, or a null reply if a watched key has changed or may have
     */
    public RespValue exec(List<byte[][]> commands) {
        for (byte[][] command : commands) {
            String refusal = dispatcher.whyPartial(command, CommandInfo.of(command));
            if (refusal != null) {
                return RespValue.error(KvException.REFUSED + " " + refusal);
            }
        }
        return take(AcrossStep.exec(commands));
    }

    private RespValue take(AcrossStep step) {
        return KvClient.await(dispatcher.engine().startWaiting(new AcrossRequest(dispatcher, step, link, false)));
    }

    /** Drops the watched keys, and frees the connection. Does not block. */
    @Override
    public void close() {
        dispatcher.engine().run(link::release);
    }
}
