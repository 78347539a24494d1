package io.raftkv.config;

import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Some databases, such as {@code cluster,0,2}. A number is that of the plain port, or {@link DatabasePolicies#CLUSTER}.
 *
 * <p>Threads: immutable.
 *
 * @param bits bit 0 for the keys of cluster clients, bit N + 1 for database N
 */
@Internal
public record DatabaseSet(int bits) {
    public static final DatabaseSet NONE = new DatabaseSet(0);
    public static final DatabaseSet ALL = new DatabaseSet(bit(DatabaseLayout.COUNT) - 1);

    /**
     * Reads the text of {@link #toString}.
     *
     * @throws IllegalArgumentException if the text has another form, or is empty
     */
    public static DatabaseSet parse(String text) {
        int bits = 0;
        for (String name : text.split(",", -1)) {
            if (name.equalsIgnoreCase("cluster")) {
                bits |= bit(DatabasePolicies.CLUSTER);
            } else if (name.matches("\\d\\d?") && Integer.parseInt(name) < DatabaseLayout.COUNT) {
                bits |= bit(Integer.parseInt(name));
            } else {
                throw new IllegalArgumentException(
                        "'" + name + "' is no database; allowed: 0 to " + (DatabaseLayout.COUNT - 1) + ", or cluster");
            }
        }
        return new DatabaseSet(bits);
    }

    private static int bit(int database) {
        return 1 << (database - DatabasePolicies.CLUSTER);
    }

    public boolean contains(int database) {
        return (bits & bit(database)) != 0;
    }

    public boolean isEmpty() {
        return bits == 0;
    }

    /** Returns this set with one more database. */
    public DatabaseSet with(int database) {
        return new DatabaseSet(bits | bit(database));
    }

    /** Returns all other databases. */
    public DatabaseSet complement() {
        return new DatabaseSet(ALL.bits & ~bits);
    }

    /** Returns the databases that are in both sets. */
    public DatabaseSet intersection(DatabaseSet other) {
        return new DatabaseSet(bits & other.bits);
    }

    @Override
    public String toString() {
        return IntStream.range(DatabasePolicies.CLUSTER, DatabaseLayout.COUNT)
                .filter(this::contains)
                .mapToObj(database -> database == DatabasePolicies.CLUSTER ? "cluster" : Integer.toString(database))
                .collect(Collectors.joining(","));
    }
}
