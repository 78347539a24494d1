package io.raftkv.config;

import java.util.Collections;
import java.util.Locale;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The databases whose {@link EvictionPolicy} differs from that of the others, such as {@code 1=allkeys-lru,2=volatile-ttl}.
 *
 * <p>Threads: immutable.
 *
 * @param byDatabase by the number at the plain port, or {@link #CLUSTER}
 */
public record DatabasePolicies(SortedMap<Integer, EvictionPolicy> byDatabase) {
    /** In place of a number, for the keys of cluster clients. */
    public static final int CLUSTER = -1;

    public static final DatabasePolicies NONE = new DatabasePolicies(new TreeMap<>());

    static final String ALLOWED = "allowed: none, or pairs such as 1=allkeys-lru,2=volatile-ttl; a database is 0 to "
            + (DatabaseLayout.COUNT - 1) + ", or cluster";

    public DatabasePolicies {
        byDatabase = Collections.unmodifiableSortedMap(new TreeMap<>(byDatabase));
    }

    /**
     * Reads the text of {@link #toString}. Spaces may stand in place of the commas.
     *
     * @throws IllegalArgumentException if the text has another form
     */
    public static DatabasePolicies parse(String text) {
        SortedMap<Integer, EvictionPolicy> policies = new TreeMap<>();
        String list = text.strip().toLowerCase(Locale.ROOT);
        for (String pair : list.isEmpty() || list.equals("none") ? new String[0] : list.split("[,\\s]+")) {
            String[] words = pair.split("=", -1);
            int database = words[0].equals("cluster")
                    ? CLUSTER
                    : words[0].matches("\\d\\d?") ? Integer.parseInt(words[0]) : DatabaseLayout.COUNT;
            if (words.length != 2 || database >= DatabaseLayout.COUNT) {
                throw new IllegalArgumentException("'" + pair + "' is no database with a policy; " + ALLOWED);
            } else if (policies.put(database, EvictionPolicy.parse(words[1])) != null) {
                throw new IllegalArgumentException("database " + words[0] + " is named twice");
            }
        }
        return new DatabasePolicies(policies);
    }

    @Override
    public String toString() {
        return byDatabase.isEmpty()
                ? "none"
                : byDatabase.entrySet().stream()
                        .map(pair -> (pair.getKey() == CLUSTER ? "cluster" : pair.getKey()) + "=" + pair.getValue())
                        .collect(Collectors.joining(","));
    }
}
