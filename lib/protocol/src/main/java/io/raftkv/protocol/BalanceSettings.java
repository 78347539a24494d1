package io.raftkv.protocol;

import java.util.Locale;
import java.util.stream.Stream;

/**
 * Whether and when the coordinator splits and moves shards.
 *
 * <p>Threads: immutable.
 *
 * @param shardBytes the size above which a shard is split; 0 for the default of its engine
 * @param restMs how long a shard stays where the coordinator has moved it
 */
public record BalanceSettings(Mode mode, long shardBytes, long restMs) {
    /** The name of {@link #mode} in {@code PLAN.SET}. */
    public static final String BALANCE = "balance";

    /** The name of {@link #shardBytes} in {@code PLAN.SET}. */
    public static final String SHARD_BYTES = "shard-bytes";

    /** The name of {@link #restMs} in {@code PLAN.SET}. */
    public static final String REST = "rest-ms";

    public static final BalanceSettings DEFAULT = new BalanceSettings(Mode.ADVISE, 0, 3_600_000);

    /** What the coordinator does about a shard or a group that is too large or too busy. */
    public enum Mode {
        OFF,
        /** It names the action, and leaves it to the operator. */
        ADVISE,
        ON;

        /** Returns the name as an operator types it. */
        public String text() {
            return name().toLowerCase(Locale.ROOT);
        }

        /** @throws IllegalArgumentException if no mode has this name */
        public static Mode parse(String text) {
            return Stream.of(values())
                    .filter(mode -> mode.text().equalsIgnoreCase(text))
                    .findFirst()
                    .orElseThrow(() -> new IllegalArgumentException("balance is off, advise or on"));
        }
    }

    /** @throws IllegalArgumentException if a value is out of range */
    public BalanceSettings {
        if (shardBytes != 0 && shardBytes < 1 << 20) {
            throw new IllegalArgumentException("the size of a shard is 1 MiB or more, not " + shardBytes + " bytes");
        } else if (restMs < 1_000 || restMs > 86_400_000) {
            throw new IllegalArgumentException("a shard rests for 1 s to 24 hours, not for " + restMs + " ms");
        }
    }

    /** Returns the size above which a shard is split. */
    public long shardBytes(boolean isOnDisk) {
        return shardBytes != 0 ? shardBytes : isOnDisk ? 8L << 30 : 1L << 30;
    }

    /**
     * Returns these settings with one of them changed.
     *
     * @throws IllegalArgumentException if there is no such setting, or it cannot have this value
     */
    public BalanceSettings with(String name, String value) {
        return switch (name.toLowerCase(Locale.ROOT)) {
            case BALANCE -> new BalanceSettings(Mode.parse(value), shardBytes, restMs);
            case SHARD_BYTES -> new BalanceSettings(mode, number(value), restMs);
            case REST -> new BalanceSettings(mode, shardBytes, number(value));
            default ->
                throw new IllegalArgumentException("the planner has the settings "
                        + String.join(", ", Plan.REPLACE_AFTER, BALANCE, SHARD_BYTES, REST));
        };
    }

    private static long number(String value) {
        if (!value.matches("[0-9]{1,18}")) {
            throw new IllegalArgumentException("the value must be a number of up to 18 digits");
        }
        return Long.parseLong(value);
    }
}
