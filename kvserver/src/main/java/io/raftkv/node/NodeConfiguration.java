package io.raftkv.node;

import io.raftkv.access.Users;
import io.raftkv.callback.CoordinatorClient;
import io.raftkv.config.Internal;
import io.raftkv.protocol.DisabledCommands;
import io.raftkv.resp.CommandGate;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * The configuration of the node around a server, beyond the values of its settings. Settings have their names in Redis.
 *
 * <p>Threads: any.
 */
@Internal
public interface NodeConfiguration {
    /** Returns the file and line, or the option, of each setting that has one. */
    Map<String, String> places();

    /** Returns the commands that the lines of this node disable. */
    DisabledCommands disabledCommands();

    /** Receives the gate that refuses all disabled commands, as soon as it knows those in the data folder. */
    void useGate(CommandGate ofDisabled);

    /** Returns whether the line of a setting was edited, and the cluster may still have the earlier value. */
    boolean isPending(String setting);

    /** Completes when this server uses the settings and users that the cluster has after the edits. */
    CompletableFuture<?> sent();

    /** See {@link Users#keepPasswordUntil}. */
    CompletableFuture<Long> openFrom();

    /** Returns one sentence for each user whose line is not in force. */
    List<String> usersNotInForce(Users present);

    boolean hasAclFile();

    /**
     * Reads the ACL file again, and replaces the users of the cluster. Blocks.
     *
     * @throws IOException with the reason, and whether users may have changed
     */
    void loadUsers(CoordinatorClient coordinator) throws IOException;
}
