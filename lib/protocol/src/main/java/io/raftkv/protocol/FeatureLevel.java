package io.raftkv.protocol;

import io.raftkv.config.ConfigException;

/**
 * Numbers the releases that added commands, types or formats. The servers of a cluster can run two releases during an upgrade. So the
 * cluster has a level too: its servers write only what this level allows, and every build can read all levels up to its own.
 *
 * <p>{@link Feature} lists what each level has added.
 *
 * <p>The system property {@value #PROPERTY} makes a process behave as an earlier build, for tests of upgrades.
 *
 * <p>Threads: any.
 */
public final class FeatureLevel {
    /** The lowest level. A cluster whose level is not known counts as having this one. */
    public static final int FIRST = Feature.LEVEL_OF_0_1;

    /** The highest level that this source code implements. */
    public static final int NEWEST = Feature.NEWEST_LEVEL;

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
