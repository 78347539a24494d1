package io.raftkv.protocol;

import io.raftkv.config.ConfigException;

/**
 * Numbers the releases that added commands, types or formats. The servers of a cluster can run two releases during an upgrade. So the
 * cluster has a level too: its servers write only what this level allows, and every build can read all levels up to its own.
 *
 * <table>
 *   <caption>Levels</caption>
 *   <tr><th>1</th><td>strings, expiry, exactly-once writes, moves of shards</td></tr>
 *   <tr><th>2</th><td>further types, transactions, scripts</td></tr>
 *   <tr><th>3</th><td>users, databases in different shards, {@code RKV.FORWARD} in its present form</td></tr>
 *   <tr><th>4</th><td>services: random ids of sessions, writes that need their session, the event {@code elected}; long writes;
 *       settings of the cluster; the commands of Redis 8, deadlines of fields, eviction, the commands of restore and import, zones and spare servers, splits and merges</td></tr>
 * </table>
 *
 * <p>The system property {@value #PROPERTY} makes a process behave as an earlier build, for tests of upgrades.
 *
 * <p>Threads: any.
 */
public final class FeatureLevel {
    /** The lowest level. A cluster whose level is not known counts as having this one. */
    public static final int FIRST = 1;

    /** The highest level that this source code implements. */
    public static final int NEWEST = 4;

    /** The highest level that a format can express. */
    public static final int MAX = 255;

    static final String PROPERTY = "raftkv.level";

    /** 0 if the property is invalid. */
    private static final int OWN = parse(System.getProperty(PROPERTY, ""));

    private FeatureLevel() {}

    /**
     * Returns the level of this process.
     *
     * @throws ConfigException if the system property {@value #PROPERTY} is invalid
     */
    public static int own() {
        if (OWN == 0) {
            throw new ConfigException(
                    PROPERTY,
                    "'" + System.getProperty(PROPERTY) + "' is no feature level of this build; allowed: " + FIRST
                            + " to " + NEWEST);
        }
        return OWN;
    }

    /**
     * Explains why a process cannot take part in its cluster.
     *
     * @param process names the process
     */
    public static String tooLow(String process, int level, int cluster) {
        return process + " has feature level " + level + ", and the cluster has " + cluster
                + "; start it with the release of the other servers, or a newer one";
    }

    /** Returns the level that the text names, {@link #NEWEST} if the text is empty, or 0 if it names none. */
    static int parse(String text) {
        if (text.isEmpty()) {
            return NEWEST;
        }
        for (int level = FIRST; level <= NEWEST; level++) {
            if (text.equals(Integer.toString(level))) {
                return level;
            }
        }
        return 0;
    }
}
