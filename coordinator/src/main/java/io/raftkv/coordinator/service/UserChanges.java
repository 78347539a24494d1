package io.raftkv.coordinator.service;

import io.raftkv.access.RuleException;
import io.raftkv.access.User;
import io.raftkv.access.UserStore;
import io.raftkv.access.Users;
import io.raftkv.coordinator.state.Command;
import io.raftkv.coordinator.state.Refusal;
import io.raftkv.protocol.Feature;
import io.raftkv.raft.EventLoop;
import io.raftkv.resp.RespValue;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Changes the rules of users. This node computes the new line of a user from the present one. The replicated state accepts the line only if
 * the user still has the old one. Otherwise this node computes the line again, so changes at the same time lose no rule.
 *
 * <p>Threads: the methods of {@link UserStore} any, the others the group's loop.
 */
final class UserChanges implements UserStore {
    /** Each conflict means that another change has succeeded. */
    private static final int MAX_ATTEMPTS = 50;

    private static final RespValue NO_PEER_KEY = RespValue.error(
            "REFUSED users need a peer key, because without it every program can pose as a server of the"
                    + " cluster; make a key with 'raftkv certs', and name it as peerKey on all servers");

    private final EventLoop loop;
    private final ClientRequests requests;
    private final Users users;
    private final boolean hasPeerKey;

    /**
     * @param users the users whom this node accepts
     * @param hasPeerKey whether members of the cluster need no password
     */
    UserChanges(EventLoop loop, ClientRequests requests, Users users, boolean hasPeerKey) {
        this.loop = loop;
        this.requests = requests;
        this.users = users;
        this.hasPeerKey = hasPeerKey;
    }

    @Override
    public void set(String name, List<String> rules, Consumer<RespValue> done) {
        String initial = name.equals(User.DEFAULT_NAME) ? users.defaultUser().line() : "";
        loop.execute(() -> set(null, name, initial, rules, result -> finishHere(result, done)));
    }

    @Override
    public void delete(List<String> names, Consumer<RespValue> done) {
        Command command;
        try {
            command = new Command.DeleteUsers(names);
        } catch (Refusal refusal) {
            done.accept(RespValue.error(refusal.text()));
            return;
        }
        loop.execute(() -> requests.write(null, command, result -> finishHere(result, done)));
    }

    /** Replies when this node has applied the change. The leader may have applied it earlier. */
    private void finishHere(RespValue result, Consumer<RespValue> done) {
        if (result.isError()) {
            done.accept(result);
        } else {
            requests.read(state -> result, done);
        }
    }

    /**
     * Applies rules to a user. Creates the user if necessary.
     *
     * @param id null if the client gave none
     * @param initial the line of the user if no change was stored yet; empty for a new user without rights
     * @param done called once, with OK or an error
     */
    void set(@Nullable RequestId id, String name, String initial, List<String> rules, Consumer<RespValue> done) {
        if (hasPeerKey) {
            attempt(new Change(id, name, initial, rules, done), 1);
        } else {
            done.accept(NO_PEER_KEY);
        }
    }

    private record Change(
            @Nullable RequestId id, String name, String initial, List<String> rules, Consumer<RespValue> done) {
        /**
         * Returns the command for the log. A wrong rule also passes through the log: the request may be a repetition whose rule is wrong only
         * because its first execution has removed a password. The log recognizes the repetition, and returns the first result.
         */
        Command command(@Nullable String present, long level) {
            try {
                User user = present != null
                        ? User.parse(present)
                        : initial.isEmpty() ? User.named(name) : User.parse(initial);
                User changed = user.with(rules);
                if (changed.level()
                        > Math.max(
                                level,
                                Feature.USERS
                                        .level())) { // Servers of earlier releases could not read the users any more.
                    return new Command.Refuse("REFUSED these rules need feature level " + changed.level()
                            + ", and the cluster has " + level + "; finish the upgrade first, see: raftkv ctl upgrade");
                }
                return new Command.SetUser(name, present, changed.line());
            } catch (RuleException e) {
                return new Command.Refuse("ERR " + e.getMessage());
            } catch (Refusal refusal) {
                return new Command.Refuse(refusal.text());
            }
        }
    }

    private void attempt(Change change, int number) {
        requests.read(
                state -> RespValue.array(
                        RespValue.nullableBulk(state.users().lines().get(change.name())),
                        RespValue.integer(state.level())),
                present -> {
                    if (present.isError()) {
                        change.done().accept(present);
                        return;
                    }
                    Command command = change.command(
                            present.asList().get(0).asNullableText(),
                            present.asList().get(1).asLong());
                    requests.write(change.id(), command, result -> finish(change, number, result));
                });
    }

    private void finish(Change change, int number, RespValue result) {
        boolean hasChanged =
                result instanceof RespValue.Error error && error.code().equals(Refusal.CHANGED);
        if (hasChanged && number < MAX_ATTEMPTS) {
            attempt(change, number + 1);
        } else if (hasChanged) {
            change.done().accept(RespValue.error("BUSY too many clients change user " + change.name() + "; retry"));
        } else {
            change.done().accept(result);
        }
    }
}
