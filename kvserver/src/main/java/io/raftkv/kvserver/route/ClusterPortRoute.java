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
 * The route at the cluster port. After RKV.ACROSS, the commands of a connection take the way of a shared database.
 *
 * <p>Threads: the loops of the connections.
 */
public record ClusterPortRoute(ClusterRoute redirecting, PlainRoute forwarding) implements Route {
    private Route of(ClientState client) {
        return client.spansSlots ? forwarding : redirecting;
    }

    @Override
    public @Nullable Command find(String name) {
        return redirecting.find(name);
    }

    @Override
    public void execute(ClientState client, Command command, byte[][] args, Reply reply) throws CommandException {
        of(client).execute(client, command, args, reply);
    }

    @Override
    public Queued queue(ClientState client, Transaction transaction, Command command, byte[][] args)
            throws CommandException {
        return of(client).queue(client, transaction, command, args);
    }

    @Override
    public void checkChannel(byte[] channel) throws CommandException {
        redirecting.checkChannel(channel);
    }

    @Override
    public void checkWatched(ClientState client, List<Key> keys) throws CommandException {
        of(client).checkWatched(client, keys);
    }

    @Override
    public void versions(ClientState client, byte[][] args, List<Key> keys, Reply reply) throws CommandException {
        of(client).versions(client, args, keys, reply);
    }

    @Override
    public void exec(ClientState client, Transaction transaction, List<Watched> watched, Reply reply)
            throws CommandException {
        of(client).exec(client, transaction, watched, reply);
    }
}
