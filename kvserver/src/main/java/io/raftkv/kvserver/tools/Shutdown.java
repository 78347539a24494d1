package io.raftkv.kvserver.tools;

import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Errors;
import io.raftkv.kvserver.route.BackgroundSave;
import io.raftkv.kvserver.route.ClientState;
import io.raftkv.kvserver.route.LocalShards;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Executes SHUTDOWN: writes the RDB file where Redis would, and asks the process to end. As in Redis, only a failure has a reply.
 *
 * <p>Threads: any.
 */
public final class Shutdown {
    private static final Logger LOG = LoggerFactory.getLogger(Shutdown.class);
    private static final Set<String> OPTIONS = Set.of("save", "nosave", "now", "force", "abort");
    /** The packages kill a node 60 s after the signal, and it must still pass on its leaderships. */
    private static final long SIGNAL_SECONDS = 30;

    private final ShardTable table;
    private final BackgroundSave saves;
    private final ClientPause pause;

    /** Their connections end with the server. */
    private final Set<RespConnection> callers = ConcurrentHashMap.newKeySet();

    /** Null if the process is not that of a node. */
    private volatile @Nullable Runnable endProcess;

    Shutdown(LocalShards shards, ClientPause pause) {
        this.table = shards.table;
        this.saves = shards.save;
        this.pause = pause;
    }

    /** Enables the command. {@code end} must not block, and may run several times. */
    public void onRequest(Runnable end) {
        endProcess = end;
    }

    void command(RespConnection connection, byte[][] args, Reply reply) throws CommandException {
        Set<String> options =
                Stream.of(args).skip(1).map(CommandSpec::lowerCase).collect(Collectors.toSet());
        Runnable end = endProcess;
        if (!OPTIONS.containsAll(options)
                || options.contains("abort") && options.size() > 1
                || options.contains("save") && options.contains("nosave")) {
            throw new CommandException(Errors.SYNTAX);
        } else if (options.contains("abort")) {
            throw new CommandException(
                    callers.isEmpty()
                            ? "ERR No shutdown in progress."
                            : "ERR the shutdown has begun, and cannot be aborted");
        } else if (end == null) {
            throw new CommandException("ERR only raftkv node has SHUTDOWN; stop the process of this server instead");
        }
        connection.pauseInput();
        ClientState.orderOf(connection).barrier(reply::nil, done -> {
            callers.add(connection);
            save(options.contains("save") || !options.contains("nosave") && saves.hasSavePoints())
                    .thenAcceptAsync(
                            hasSucceeded -> {
                                if (hasSucceeded || options.contains("force")) {
                                    LOG.info("{} has sent SHUTDOWN", connection);
                                    end.run();
                                } else {
                                    LOG.warn("this node continues; SHUTDOWN NOSAVE ends it without a new RDB file");
                                    callers.remove(connection);
                                    reply.error("ERR Errors trying to SHUTDOWN. Check logs.");
                                    done.run();
                                    connection.resumeInput();
                                }
                            },
                            connection.eventLoop());
        });
    }

    /** Saves as a SHUTDOWN without options does. The result is false after a failure, which is logged, or after the time limit. */
    public CompletableFuture<Boolean> prepare() {
        return save(saves.hasSavePoints()).completeOnTimeout(false, SIGNAL_SECONDS, TimeUnit.SECONDS);
    }

    private CompletableFuture<Boolean> save(boolean isWanted) {
        if (!isWanted) {
            return CompletableFuture.completedFuture(true);
        }
        // The file would lack later writes. Beside other servers it does anyway, and a restart must not stall clients.
        boolean isAlone = table.state().servers().size() <= 1;
        if (isAlone) {
            pause.holdWrites();
        }
        return saves.saveFile().handle((saved, failure) -> {
            if (failure != null) {
                if (isAlone) {
                    pause.releaseWrites();
                }
                LOG.warn("the save before the shutdown has failed; the data folder keeps all writes");
            }
            return failure == null;
        });
    }

    /** Closes a connection that will get no reply, so that the server does not wait for one. */
    public void serverCloses(RespConnection connection) {
        if (callers.contains(connection) || pause.holds(connection)) {
            connection.close();
        }
    }
}
