package io.raftkv.kvserver.service;

import io.raftkv.kvserver.command.RequestSize;
import io.raftkv.kvserver.pubsub.PubSub;
import io.raftkv.kvserver.resources.ServerMemory;
import io.raftkv.kvserver.route.ClientState;
import io.raftkv.kvserver.route.Transaction;
import io.raftkv.kvserver.script.Script;
import io.raftkv.kvserver.script.ScriptHeap;
import io.raftkv.ledger.Account;
import io.raftkv.ledger.Claim;
import io.raftkv.resp.CommandHandler;
import io.raftkv.resp.CommandNameMap;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.CommandTable;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RequestHeap;
import io.raftkv.resp.RespConnection;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Lets a command wait until the ledger has room for what the server keeps of it: queued commands, watched keys, subscriptions, scripts, and the
 * copies of a transaction that is executed. The connection executes nothing else meanwhile.
 *
 * <p>Threads: the loops of the connections.
 */
final class MemoryGate implements CommandHandler {

    /** A shorter transaction is as cheap as the request itself. */
    private static final int FREE_BYTES = 16 << 10;

    private static final String TOO_LONG =
            "ERR the scripts or libraries are too long; the limit for each is " + Script.MAX_BYTES + " bytes";

    /** The commands that keep memory outside of a transaction. */
    private static final CommandNameMap<Boolean> KEEPING = new CommandNameMap<>();

    static {
        List.of("watch", "subscribe", "psubscribe", "ssubscribe", "script", "function")
                .forEach(name -> KEEPING.put(name, true));
    }

    private final ServerMemory memory;
    private final IntSupplier replicas;
    private final Function<RespConnection, CommandTable> tables;
    private final CommandHandler next;

    /**
     * @param isKept whether the memory stays taken until the reply; otherwise the command counts what it keeps
     * @param isTooLong whether more memory would not help, see {@link ScriptHeap#isTooLong}
     */
    private record Need(Account account, long bytes, boolean isKept, boolean isTooLong) {
        Need(Account account, long bytes, boolean isKept) {
            this(account, bytes, isKept, false);
        }
    }

    /** @param replicas returns the number of shards on this server */
    MemoryGate(
            ServerMemory memory,
            IntSupplier replicas,
            Function<RespConnection, CommandTable> tables,
            CommandHandler next) {
        this.memory = memory;
        this.replicas = replicas;
        this.tables = tables;
        this.next = next;
    }

    @Override
    public void command(RespConnection connection, byte[][] args, Reply reply) {
        Need need = needOf(ClientState.of(connection).transaction, args);
        if (need == null) {
            next.command(connection, args, reply);
        } else if (need.account.tryTake(need.bytes)) {
            execute(need, args, reply);
        } else {
            connection.pauseInput();
            await(need, need.account.claim(need.bytes, System.nanoTime()), args, reply);
        }
    }

    private @Nullable Need needOf(@Nullable Transaction transaction, byte[][] args) {
        boolean mayBeLongScript = args.length > 2 && args[1].length > FREE_BYTES;
        if (transaction == null && !mayBeLongScript && KEEPING.get(args[0]) == null) {
            return null;
        }
        String name = CommandSpec.lowerCase(args[0]);
        if (transaction != null && name.equals("exec")) {
            // The queued commands are the first copy.
            RequestSize total = transaction.total;
            long bytes =
                    RequestHeap.of(total.bytes(), total.arguments()) - total.heapBytes() + transaction.scripts.bytes();
            return bytes <= FREE_BYTES || transaction.isBroken
                    ? null
                    : new Need(memory.heldRequests, bytes, true, transaction.scripts.isTooLong());
        }
        RequestSize size = RequestSize.of(args);
        if (transaction != null) {
            boolean isQueued = TransactionCommands.isQueued(name) && !transaction.isBroken;
            transaction.scripts = transaction.scripts.plus(scriptsOf(name, args));
            return isQueued ? new Need(memory.transactions, size.heapBytes(), false) : null;
        }
        return switch (name) {
            case "watch" ->
                new Need(
                        memory.transactions,
                        size.bytes() + TransactionCommands.WATCHED_BYTES * size.arguments(),
                        false);
            case "subscribe", "psubscribe", "ssubscribe" ->
                new Need(memory.subscriptions, size.bytes() + PubSub.NAME_BYTES * size.arguments(), false);
            default -> {
                ScriptHeap scripts = scriptsOf(name, args);
                yield scripts.bytes() == 0
                        ? null
                        : new Need(memory.heldRequests, scripts.bytes(), true, scripts.isTooLong());
            }
        };
    }

    private ScriptHeap scriptsOf(String name, byte[][] args) {
        return switch (args.length > 2 ? name : "") {
            case "eval", "eval_ro" -> ScriptHeap.toRun(args[1]);
            case "script", "function" ->
                switch (CommandSpec.lowerCase(args[1])) {
                    case "load" -> ScriptHeap.toStore(args[args.length - 1], replicas.getAsInt());
                    case "restore" -> ScriptHeap.toRestore(args[2], replicas.getAsInt());
                    default -> ScriptHeap.NONE;
                };
            default -> ScriptHeap.NONE;
        };
    }

    private void await(Need need, Claim claim, byte[][] args, Reply reply) {
        RespConnection connection = reply.connection();
        if (ClientState.of(connection).isClosed) {
            claim.cancel();
            reply.nil();
            return;
        }
        Claim.Outcome outcome = claim.poll(System.nanoTime());
        if (outcome == Claim.Outcome.WAITING) {
            connection
                    .eventLoop()
                    .schedule(() -> await(need, claim, args, reply), Claim.POLL_NANOS, TimeUnit.NANOSECONDS);
            return;
        }
        try {
            if (outcome == Claim.Outcome.GRANTED) {
                execute(need, args, reply);
            } else {
                TransactionCommands.refuse(
                        tables.apply(connection), args, need.isTooLong ? TOO_LONG : "OOM " + claim.refusal(), reply);
            }
        } finally {
            connection.resumeInput();
        }
    }

    private void execute(Need need, byte[][] args, Reply reply) {
        if (need.isKept) {
            reply.atEnd(() -> need.account.release(need.bytes));
        } else {
            need.account.release(need.bytes);
        }
        next.command(reply.connection(), args, reply);
    }
}
