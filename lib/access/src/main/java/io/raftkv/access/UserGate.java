package io.raftkv.access;

import io.netty.util.concurrent.EventExecutor;
import io.raftkv.resp.Authenticator;
import io.raftkv.resp.CommandGate;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.ConnectionCommands;
import io.raftkv.resp.OpenConnections;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Decides for one port of a process what its clients may do. Each connection has a {@link User}, which is replaced when its rules change.
 * Members of the cluster may do everything.
 *
 * <pre>{@code
 * UserGate gate = new UserGate(control);
 * gate.authenticate(connectionCommands);
 * commandTable.guard(gate::of);
 * // and in the RespHandler:
 * gate.opened(connections);
 * gate.connected(connection);
 * }</pre>
 *
 * <p>Threads: the loops of the connections. Configured by one thread before the server starts.
 */
public final class UserGate implements Authenticator {
    /** Redis has the same code. After it, clients try again. */
    private static final String UNKNOWN =
            "LOADING this process has not received the users of its cluster yet; retry in 100 ms";

    private static final String NOT_AUTHENTICATED = "NOAUTH Authentication required.";
    private static final String DENIED =
            "DENIED clients on other hosts have no rights here, because the default user has no password. Set one with requirepass,"
                    + " or on this host with ACL SETUSER default; log in as another user; or, in a trusted network, start all"
                    + " servers with --insecure, or a single node with RAFTKV_PROTECTED_MODE=no";
    private static final String WRONG_PASSWORD = "WRONGPASS invalid username-password pair or user is disabled.";

    private final AccessControl control;
    private final Users users;
    /** Connections whose clients delete their own user. They stay open until they have the reply. */
    private final Set<RespConnection> deletingOwnUser = ConcurrentHashMap.newKeySet();

    private Predicate<RespConnection> isInTransaction = connection -> false;
    private ToIntFunction<RespConnection> database = connection -> User.NO_DATABASE;
    private Consumer<RespConnection> onChange = connection -> {};
    private Supplier<@Nullable String> withoutUsers = () -> null;
    private @Nullable ConnectionCommands descriptions;

    public UserGate(AccessControl control) {
        this.control = control;
        this.users = control.users();
    }

    /** Returns what all ports of the process share. */
    public AccessControl control() {
        return control;
    }

    /** Lets AUTH and HELLO use the users. */
    public void authenticate(ConnectionCommands connections) {
        connections.authenticate(this);
        descriptions = connections;
    }

    /** Sets the test whether a client has begun a transaction. ACL LOG shows the result. */
    public void transactions(Predicate<RespConnection> newIsInTransaction) {
        isInTransaction = newIsInTransaction;
    }

    /** Sets what finds the database in which the next command of a client runs. */
    public void databases(ToIntFunction<RespConnection> selected) {
        database = selected;
    }

    int databaseOf(RespConnection connection) {
        return database.applyAsInt(connection);
    }

    /** Sets what is called when the rules of a connection's user have changed, on the loop of the connection. */
    public void onChange(Consumer<RespConnection> listener) {
        onChange = listener;
    }

    /** Sets the error of a process that has no users and expects none. While that is null, clients are asked to try again. */
    public void withoutUsers(Supplier<@Nullable String> error) {
        withoutUsers = error;
    }

    private String usersUnknown() {
        return Objects.requireNonNullElse(withoutUsers.get(), UNKNOWN);
    }

    /** Must be called when the server listens. */
    public void opened(OpenConnections connections) {
        users.onChange(() -> connections.all().forEach(connection -> onLoop(connection, () -> update(connection))));
    }

    /** Must be called for each new connection. */
    public void connected(RespConnection connection) {
        reset(connection);
    }

    private static void onLoop(RespConnection connection, Runnable task) {
        try {
            connection.eventLoop().execute(task);
        } catch (RejectedExecutionException e) {
            connection.close(); // The server is closing.
        }
    }

    private void update(RespConnection connection) {
        User before = (User) connection.user();
        User now = before == null ? null : users.present(before);
        if (before == null) {
            reset(connection);
        } else if (now == null && !deletingOwnUser.contains(connection)) {
            connection.close();
        } else if (now != before) {
            connection.setUser(now);
            if (now != null) {
                onChange.accept(connection);
            }
        }
    }

    /**
     * Changes a user, as {@link UserStore#set}. The result comes when all connections of this process have the new rules. So no client uses
     * its old rights after an administrator has received OK.
     */
    public void set(RespConnection caller, String name, List<String> rules, Consumer<RespValue> done) {
        control.store().set(name, rules, result -> afterUpdates(caller, () -> done.accept(result)));
    }

    /** Deletes users, as {@link UserStore#delete}. The result comes when their connections are closed. */
    void delete(RespConnection caller, List<String> names, Consumer<RespValue> done) {
        control.store().delete(names, result -> afterUpdates(caller, () -> done.accept(result)));
    }

    /** Loads the users, as {@link UserStore#load}. A caller whose user is gone gets the result before its connection is closed. */
    void load(RespConnection caller, Consumer<RespValue> done) {
        User own = (User) caller.user();
        deletesOwnUser(caller);
        caller.pauseInput(); // So each connection has one load at most that waits.
        control.store()
                .load(result -> afterUpdates(caller, () -> {
                    done.accept(result);
                    ownUserDeleted(caller, own != null && users.present(own) == null);
                    onLoop(caller, caller::resumeInput);
                }));
    }

    /** Runs a task after the updates of all connections, which were given to their loops before. */
    private static void afterUpdates(RespConnection caller, Runnable task) {
        AtomicInteger open = new AtomicInteger(1);
        Runnable end = () -> {
            if (open.decrementAndGet() == 0) {
                task.run();
            }
        };
        for (EventExecutor loop : caller.eventLoop().parent()) {
            open.incrementAndGet();
            try {
                loop.execute(end);
            } catch (RejectedExecutionException e) {
                end.run(); // The server is closing.
            }
        }
        end.run();
    }

    /** Keeps a connection open whose client deletes its own user. {@link #ownUserDeleted} must follow. Threads: its loop. */
    void deletesOwnUser(RespConnection connection) {
        deletingOwnUser.add(connection);
    }

    /** Closes the connection behind its reply if the user was deleted. Threads: any. */
    void ownUserDeleted(RespConnection connection, boolean isDeleted) {
        onLoop(connection, () -> {
            deletingOwnUser.remove(connection);
            if (isDeleted) {
                connection.closeAfterReplies();
            }
        });
    }

    /** Returns the gate of a command, for {@link io.raftkv.resp.CommandTable#guard}. */
    public CommandGate of(CommandSpec spec) {
        GuardedCommand command = CommandCatalog.instance().of(spec);
        boolean isInternal = command.isInternal();
        return (connection, args) -> {
            User user = (User) connection.user();
            return user != null && user.isUnrestricted() && !isInternal
                    ? null
                    : refusal(connection, user, command, args);
        };
    }

    private @Nullable String refusal(
            RespConnection connection, @Nullable User user, GuardedCommand command, byte[][] args) {
        if (connection.isMember() || command.isPublic()) {
            return null;
        } else if (!users.areKnown()) {
            return usersUnknown();
        } else if (user == null) {
            User now = newUser(connection);
            return now != null
                    ? refusal(connection, now, command, args)
                    : isKeptOut(connection) ? DENIED : NOT_AUTHENTICATED;
        }
        MissingRight missing = missingRight(connection, user, command, args);
        if (missing == null) {
            return null;
        }
        control.log().refused(user.name(), missing, context(connection), describe(connection));
        return missing.error(user.name());
    }

    private @Nullable MissingRight missingRight(
            RespConnection connection, User user, GuardedCommand command, byte[][] args) {
        return command.isInternal() && control.hasPeerKey()
                ? command.missingRight()
                : user.check(command, args, databaseOf(connection));
    }

    /** Returns whether the gate would reply NOPERM to a request with the right number of arguments. Adds nothing to ACL LOG. */
    public boolean lacksRight(RespConnection connection, CommandSpec spec, byte[][] args) {
        GuardedCommand command = CommandCatalog.instance().of(spec);
        return connection.user() instanceof User user
                && !connection.isMember()
                && !command.isPublic()
                && missingRight(connection, user, command, args) != null;
    }

    /**
     * Returns the user of a connection that had none. The first users may have arrived a moment ago, and a client that gets NOAUTH does not try
     * again.
     */
    private @Nullable User newUser(RespConnection connection) {
        reset(connection);
        return (User) connection.user();
    }

    /** Returns whether a client has no rights because it is on another host, and could use the default user without a password. */
    private boolean isKeptOut(RespConnection connection) {
        return control.isProtected()
                && users.defaultUser().needsNoPassword()
                && connection.remoteAddress() instanceof InetSocketAddress client
                && !client.getAddress().isLoopbackAddress();
    }

    private AccessLog.Context context(RespConnection connection) {
        return isInTransaction.test(connection) ? AccessLog.Context.MULTI : AccessLog.Context.TOPLEVEL;
    }

    private String describe(RespConnection connection) {
        return descriptions == null ? "id=" + connection.id() : descriptions.describe(connection);
    }

    // ---- Authenticator

    @Override
    public @Nullable String authenticate(
            RespConnection connection, byte[][] args, @Nullable String name, byte[] password) {
        if (!users.areKnown()) {
            return usersUnknown();
        }
        if (name == null && users.defaultUser().needsNoPassword()) {
            return ConnectionCommands.NO_PASSWORDS;
        }
        User user = name == null ? users.defaultUser() : users.find(name);
        if (user != null && user.needsNoPassword() && isKeptOut(connection)) {
            return DENIED; // AUTH default x would open the door.
        } else if (user != null && user.accepts(password)) {
            connection.setUser(user);
            return null;
        }
        control.log()
                .rejected(name == null ? User.DEFAULT_NAME : name, args[0], context(connection), describe(connection));
        return WRONG_PASSWORD;
    }

    @Override
    public boolean mustAuthenticate(RespConnection connection) {
        return connection.user() == null && !connection.isMember() && users.areKnown() && newUser(connection) == null;
    }

    /**
     * Gives a connection the user that its certificate names, or the default user if this one needs no password. A member of the cluster has no
     * user, whose rights would limit its scripts.
     */
    @Override
    public void reset(RespConnection connection) {
        if (connection.isMember()) {
            connection.setUser(null);
            return;
        } else if (!users.areKnown()) {
            return; // The connection gets its user with the first users.
        }
        String certified = connection.certificateUser();
        User user = certified == null ? null : users.find(certified);
        if (user == null || !user.isOn()) {
            User anyone = users.defaultUser();
            user = anyone.isOn() && anyone.needsNoPassword() && !isKeptOut(connection) ? anyone : null;
        }
        connection.setUser(user);
    }

    @Override
    public boolean isUser(String name) {
        return users.find(name) != null;
    }
}
