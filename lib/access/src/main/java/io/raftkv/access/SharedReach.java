package io.raftkv.access;

import io.raftkv.config.Internal;
import io.raftkv.protocol.KvCommands;
import java.util.Collection;
import java.util.List;

/**
 * Finds the users who may not select the shared database, and reach its keys nevertheless. At the cluster port, rights treat these keys as
 * database 0.
 *
 * <p>Threads: any; no state.
 */
@Internal
public final class SharedReach {
    private SharedReach() {}

    /**
     * Returns a warning for each such user.
     *
     * @param shared as clients number it; -1 for none
     */
    public static List<String> warnings(Collection<User> users, int shared) {
        return users.stream()
                .filter(user -> shared > 0 && user.isOn() && reachesOnlyAsZero(user, shared))
                .map(
                        user -> "user " + user.name() + " lacks rights to the shared database " + shared
                                + ", but reaches its keys as database 0 of the cluster port; limit the user by key patterns, or to another database than 0")
                .toList();
    }

    private static boolean reachesOnlyAsZero(User user, int shared) {
        return KvCommands.all().stream()
                .filter(command ->
                        command.flags().contains("readonly") || command.flags().contains("write"))
                .anyMatch(command -> user.mayRead(command, 0, null) && !user.mayRead(command, shared, null));
    }
}
