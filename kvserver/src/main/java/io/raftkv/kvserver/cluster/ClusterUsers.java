package io.raftkv.kvserver.cluster;

import io.raftkv.access.User;
import io.raftkv.access.UserStore;
import io.raftkv.access.Users;
import io.raftkv.callback.CoordinatorClient;
import io.raftkv.callback.CoordinatorException;
import io.raftkv.kvserver.resources.SideThread;
import io.raftkv.node.NodeConfiguration;
import io.raftkv.protocol.Feature;
import io.raftkv.protocol.UserLines;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Brings the users of the cluster to this server, and their changes to the coordinator. The data folder contains the last users, so clients
 * can authenticate while the coordinator is down.
 *
 * <p>Threads: any.
 */
public final class ClusterUsers implements UserStore, AutoCloseable {
    /** Longer than an election takes. An administrator waits for the reply. */
    private static final int TIMEOUT_MS = 5_000;

    private static final Set<String> NOT_CONFIRMED =
            Set.of(CoordinatorException.NO_LEADER, CoordinatorException.TIMEOUT, CoordinatorException.UNREACHABLE);

    private final Users users;
    private final ShardTable table;
    private final ClusterFile file;
    private final CoordinatorClient coordinator;
    private final Consumer<Exception> onFatal;
    private final @Nullable NodeConfiguration node;
    private final Executor loader = SideThread.named("users");
    /** Called after the next read, with the reason if it has failed. */
    private List<Consumer<@Nullable Throwable>> waiting = new ArrayList<>();

    private boolean isReading;

    /**
     * @param users what the connections of this server check
     * @param coordinator closed with this object
     * @param node null unless the server is part of a node
     * @param onFatal called if the data folder cannot be written
     */
    public ClusterUsers(
            Users users,
            ShardTable table,
            ClusterFile file,
            CoordinatorClient coordinator,
            @Nullable NodeConfiguration node,
            Consumer<Exception> onFatal) {
        this.node = node;
        this.users = users;
        this.table = table;
        this.file = file;
        this.coordinator = coordinator.withRequestTimeoutMs(TIMEOUT_MS);
        this.onFatal = onFatal;
        if (node != null) {
            users.keepPasswordUntil(node.openFrom());
        }
    }

    /** Uses the users in the data folder, unless the folder is new. */
    void loaded(ClusterState stored) {
        if (!stored.clusterKey().isEmpty()) {
            users.replaceAll(stored.users());
        }
    }

    /**
     * Reads the users, in case an event about them was lost.
     *
     * @param level of the cluster. Clusters with a low level have no users
     */
    void learn(CoordinatorClient session, int level) throws IOException {
        Optional<UserLines> changed =
                Feature.USERS.isIn(level) ? session.users(users.version()) : Optional.of(UserLines.NONE);
        if (changed.isPresent()) {
            received(changed.get());
        }
    }

    /** Stores users durably, and uses them from now on. Older ones have no effect. */
    private synchronized void received(UserLines read) throws IOException {
        if (read.version() > users.version()) {
            table.update(state -> state.withUsers(read));
            file.save(table);
            users.replaceAll(read);
        }
    }

    /** Reads the users again, because they have changed. */
    void changed() {
        read(failure -> {}); // The next round repeats the read.
    }

    @Override
    public void set(String name, List<String> rules, Consumer<RespValue> done) {
        // The coordinator does not have the password in the settings of this server.
        String unchanged = name.equals(User.DEFAULT_NAME) ? users.defaultUser().line() : "";
        List<String> args = new ArrayList<>(List.of("USER.SET", name, unchanged));
        args.addAll(rules);
        change(args, done);
    }

    @Override
    public void delete(List<String> names, Consumer<RespValue> done) {
        List<String> args = new ArrayList<>(List.of("USER.DELETE"));
        args.addAll(names);
        change(args, done);
    }

    @Override
    public boolean hasFile() {
        return node != null && node.hasAclFile();
    }

    @Override
    public void load(Consumer<RespValue> done) {
        replyWhenUsed(CompletableFuture.supplyAsync(this::loadFile, loader), done);
    }

    private RespValue loadFile() {
        try {
            Objects.requireNonNull(node).loadUsers(coordinator);
            return RespValue.ok();
        } catch (IOException e) {
            return RespValue.error("ERR " + e.getMessage());
        }
    }

    private void change(List<String> command, Consumer<RespValue> done) {
        replyWhenUsed(coordinator.call(command.toArray(String[]::new)), done);
    }

    /** Passes on the result of a change at the coordinator when this server uses the change. */
    private void replyWhenUsed(CompletableFuture<RespValue> change, Consumer<RespValue> done) {
        change.whenComplete((reply, failure) -> {
            if (failure != null) {
                done.accept(errorOf(failure));
            } else if (reply.isError()) {
                done.accept(reply);
            } else {
                read(notRead -> done.accept(notRead == null ? reply : notUsedYet(notRead)));
            }
        });
    }

    private static RespValue notUsedYet(Throwable failure) {
        return RespValue.error(
                "TIMEOUT the users have changed, but this server still uses the previous ones, because it could not read"
                        + " the change: " + failure.getMessage());
    }

    private static RespValue errorOf(Throwable failure) {
        if (!(RespClient.causeOf(failure) instanceof CoordinatorException refusal)) {
            return RespValue.error("ERR internal error: " + failure.getClass().getSimpleName());
        }
        String text = String.valueOf(refusal.getMessage());
        if (NOT_CONFIRMED.contains(refusal.code())) {
            text = refusal.code()
                    + " the coordinator has not confirmed the change of the users; it needs a majority of its nodes:"
                    + text.substring(refusal.code().length());
        }
        return RespValue.error(text);
    }

    /** Reads the users with a request that begins after this call. Requests of the same time share one. */
    private void read(Consumer<@Nullable Throwable> done) {
        synchronized (this) {
            waiting.add(done);
            if (isReading) {
                return;
            }
            isReading = true;
        }
        readForAll();
    }

    private void readForAll() {
        List<Consumer<@Nullable Throwable>> served;
        synchronized (this) {
            if (waiting.isEmpty()) {
                isReading = false;
                return;
            }
            served = waiting;
            waiting = new ArrayList<>();
        }
        coordinator
                .call("USERS", Long.toString(users.version()))
                .thenAccept(this::readReplied)
                .whenComplete((ok, failure) -> {
                    readForAll(); // First, because a reply may fail.
                    served.forEach(done -> done.accept(failure == null ? null : RespClient.causeOf(failure)));
                });
    }

    private void readReplied(RespValue reply) {
        if (reply.isNull()) {
            return;
        }
        try {
            received(UserLines.of(reply));
        } catch (IOException e) {
            onFatal.accept(e);
            throw new CompletionException(e);
        }
    }

    @Override
    public void close() {
        coordinator.close();
    }
}
