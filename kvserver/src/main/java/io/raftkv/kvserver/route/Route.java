package io.raftkv.kvserver.route;

import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Queued;
import io.raftkv.kvserver.command.Watched;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.resp.Reply;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * How the commands of a client reach their shards. {@link ClusterRoute} serves the shards of this server and redirects the client to others.
 * {@link PlainRoute} forwards to their leaders.
 *
 * <p>Threads: the loops of the connections. A method that throws has not replied.
 */
public interface Route {
    /** Returns the command on keys with a name in lower case, or null. */
    @Nullable
    Command find(String name);

    /** Executes a command on keys after the earlier ones of its client. A blocking command may wait for its keys. */
    void execute(ClientState client, Command command, byte[][] args, Reply reply) throws CommandException;

    /** Checks the keys of a command for a transaction, and returns what EXEC will execute. */
    Queued queue(ClientState client, Transaction transaction, Command command, byte[][] args) throws CommandException;

    /** Checks the channel of SPUBLISH for a transaction. */
    default void checkChannel(byte[] channel) throws CommandException {}

    /** Checks the keys of WATCH. */
    default void checkWatched(ClientState client, List<Key> keys) throws CommandException {}

    /** Executes the {@link WatchRead} of some keys after the earlier commands of the client. */
    void versions(ClientState client, byte[][] args, List<Key> keys, Reply reply) throws CommandException;

    /** Executes a transaction, and then publishes its messages. */
    void exec(ClientState client, Transaction transaction, List<Watched> watched, Reply reply) throws CommandException;
}
