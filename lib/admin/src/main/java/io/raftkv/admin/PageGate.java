package io.raftkv.admin;

import io.raftkv.access.AccessControl;
import io.raftkv.access.ProcessSecurity;
import io.raftkv.access.User;
import io.raftkv.access.Users;
import io.raftkv.resp.CommandSpec;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Shows a page only to users with the right to a command that does the same. Browsers ask for the name and the password. A stream of events ends
 * when its user loses the right.
 *
 * <p>Threads: any.
 */
public final class PageGate {
    private final Users users;
    private final boolean isProtected;
    private final Set<Watcher> watchers = ConcurrentHashMap.newKeySet();

    /** A client that receives events. */
    private record Watcher(Sender sender, CommandSpec command, EventStream stream) {}

    /** @param isProtected see {@link AccessControl#isProtected} */
    public PageGate(Users users, boolean isProtected) {
        this.users = users;
        this.isProtected = isProtected;
        users.onChange(() -> watchers.forEach(this::check));
    }

    /** Returns the gate for the users of a process. */
    public static PageGate of(ProcessSecurity security) {
        return new PageGate(security.users(), security.isProtected());
    }

    /** Returns a page that only users with the right to the command can open. */
    public Page guard(CommandSpec command, Page page) {
        return new GuardedPage(page) {
            @Override
            void get(User user, PageRequest request, PageReply reply) {
                if (user.maySend(command)) {
                    page.get(request, new GuardedReply(request.sender(), command, reply));
                } else {
                    reply.send(
                            403,
                            PageReply.TEXT,
                            "user " + user.name() + " has no right to the command " + command.name() + "\n");
                }
            }
        };
    }

    /** Returns a page that only users with all rights can open. */
    public Page guardAll(Page page) {
        return new GuardedPage(page) {
            @Override
            void get(User user, PageRequest request, PageReply reply) {
                if (user.isUnrestricted()) {
                    page.get(request, reply);
                } else {
                    reply.send(403, PageReply.TEXT, "user " + user.name() + " has not all rights\n");
                }
            }
        };
    }

    /** A page that needs a user. */
    private abstract class GuardedPage implements Page {
        private final Page page;

        GuardedPage(Page page) {
            this.page = page;
        }

        abstract void get(User user, PageRequest request, PageReply reply);

        @Override
        public final void get(PageRequest request, PageReply reply) {
            User user = userOf(request.sender());
            if (user == null) {
                reply.send(401, PageReply.TEXT, "name a user of this cluster and the password\n");
            } else {
                get(user, request, reply);
            }
        }

        @Override
        public final boolean acceptsPost() {
            return page.acceptsPost();
        }
    }

    private final class GuardedReply implements PageReply {
        private final Sender sender;
        private final CommandSpec command;
        private final PageReply reply;

        GuardedReply(Sender sender, CommandSpec command, PageReply reply) {
            this.sender = sender;
            this.command = command;
            this.reply = reply;
        }

        @Override
        public void send(int status, String type, byte[] body) {
            reply.send(status, type, body);
        }

        @Override
        public EventStream stream() {
            EventStream stream = reply.stream();
            Watcher watcher = new Watcher(sender, command, stream);
            watchers.add(watcher);
            stream.onClose(() -> watchers.remove(watcher));
            check(watcher); // The users may have changed since the request was allowed.
            return stream;
        }
    }

    private void check(Watcher watcher) {
        User user = userOf(watcher.sender());
        if (user == null || !user.maySend(watcher.command())) {
            watcher.stream().close();
        }
    }

    private @Nullable User userOf(Sender sender) {
        User anyone = users.defaultUser();
        User user = sender.user() == null ? anyone : users.find(sender.user());
        if (user == null || sender.user() == null && !anyone.needsNoPassword()) {
            return null;
        }
        boolean isKeptOut = isProtected && !sender.isLocal() && anyone.needsNoPassword();
        if (isKeptOut && user.needsNoPassword()) {
            return null; // Each password would be correct.
        }
        return user.accepts(sender.password()) ? user : null;
    }
}
