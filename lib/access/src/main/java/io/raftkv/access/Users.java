package io.raftkv.access;

import io.raftkv.protocol.UserLines;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;

/**
 * The present users of a process. There is always a user {@code default}.
 *
 * <p>Threads: any. Listeners are called on the thread that changes the users, one change after the other.
 */
public final class Users {
    private record Present(long version, SortedMap<String, User> users) {}

    private final User initialDefault;
    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
    private volatile Present present;

    /** The last argument of {@link #replaceAll}. */
    private @Nullable UserLines stored;
    /** In earlier versions, an open default user gets the password of the initial one. */
    private long openFromVersion;

    /**
     * Creates the users of a new cluster.
     *
     * @param initialDefault the default user, until ACL SETUSER changes it
     */
    public Users(User initialDefault) {
        this.initialDefault = initialDefault;
        present = new Present(0, new TreeMap<>(Map.of(User.DEFAULT_NAME, initialDefault)));
    }

    /** Creates users of whom the default user may do everything without a password. */
    public Users() {
        this(User.DEFAULT);
    }

    /**
     * Returns the users of a process that does not know the users of its cluster yet. No client can log in until the first {@link #replaceAll}.
     *
     * @param requirepass the password of the default user, unless the cluster has changed that user; empty if none is needed
     */
    public static Users unknown(String requirepass) {
        Users users = requirepass.isEmpty() ? new Users() : new Users(defaultWithPassword(requirepass));
        users.present = new Present(-1, users.present.users);
        return users;
    }

    /** Returns whether this process has received the users of its cluster. */
    public boolean areKnown() {
        return present.version >= 0;
    }

    /** Returns the default user of a cluster with the setting {@code requirepass}. */
    public static User defaultWithPassword(String password) {
        return User.DEFAULT.with(List.of("resetpass", ">" + password));
    }

    /** Returns a user, or null. */
    public @Nullable User find(String name) {
        return present.users.get(name);
    }

    /** Returns a user with its present rules; null if it was deleted, also if there is a new user of that name. */
    @Nullable
    User present(User before) {
        User now = find(before.name());
        return now != null && now.created() == before.created() ? now : null;
    }

    /** Returns the user of clients that do not name one. */
    public User defaultUser() {
        return present.users.getOrDefault(User.DEFAULT_NAME, initialDefault);
    }

    /** Returns all users, ordered by name. */
    public Collection<User> all() {
        return Collections.unmodifiableCollection(present.users.values());
    }

    /** Returns the version of the last {@link #replaceAll}; before that 0, or -1 if the users are not {@linkplain #areKnown known}. */
    public long version() {
        return present.version;
    }

    /**
     * Replaces all users. Does nothing if this process already has a newer version.
     *
     * @throws RuleException if a line is not valid; then nothing changes
     */
    public synchronized void replaceAll(UserLines changed) {
        if (changed.version() < present.version) {
            return;
        }
        SortedMap<String, User> users = new TreeMap<>();
        users.put(User.DEFAULT_NAME, initialDefault);
        changed.lines().forEach((name, line) -> {
            long created = changed.created().getOrDefault(name, 0L);
            User known = present.users.get(name);
            boolean isUnchanged =
                    known != null && known.created() == created && known.line().equals(line);
            users.put(name, isUnchanged ? known : User.parse(line).createdIn(created));
        });
        if (changed.version() < openFromVersion) {
            users.computeIfPresent(User.DEFAULT_NAME, (name, user) -> user.isOpen() ? withInitialPassword(user) : user);
        }
        stored = changed;
        present = new Present(changed.version(), users);
        listeners.forEach(Runnable::run);
    }

    private User withInitialPassword(User user) {
        return user.with(
                initialDefault.hashes().stream().map(hash -> "#" + hash).toList());
    }

    /**
     * Lets the default user keep its initial password while the users of the cluster have none for it, up to a version that is not known
     * yet. Must precede the first {@link #replaceAll}.
     *
     * @param version the first one that counts as it is
     */
    public void keepPasswordUntil(CompletionStage<Long> version) {
        openFrom(Long.MAX_VALUE);
        version.thenAccept(this::openFrom);
    }

    private synchronized void openFrom(long version) {
        openFromVersion = version;
        if (stored != null) {
            replaceAll(stored);
        }
    }

    /** Adds a listener for changes of users. */
    public void onChange(Runnable listener) {
        listeners.add(listener);
    }
}
