package io.raftkv.config;

import io.raftkv.config.units.In;
import io.raftkv.config.units.Unit;

/**
 * The Raft timing of a coordinator node or a KV server.
 *
 * <p>Threads: immutable.
 */
public record RaftTimes(
        @Setting(
                text = "Milliseconds between the heartbeats of a Raft leader.",
                min = 10,
                max = 10_000,
                defaultValue = "100") // Ten times the worst round trip of a LAN.
        @In(Unit.MILLISECONDS)
        int heartbeatMs,

        @Setting(
                text =
                        "Milliseconds without a heartbeat after which a node starts an election. Each node picks a random"
                                + " time from here to `electionMaxMs`. At least three times `heartbeatMs`.",
                min = 50,
                max = 60_000,
                defaultValue = "600")
        @In(Unit.MILLISECONDS)
        int electionMinMs,

        @Setting(
                text = "The upper end for `electionMinMs`, and larger than it.",
                min = 50,
                max = 120_000,
                defaultValue = "1200")
        @In(Unit.MILLISECONDS)
        int electionMaxMs) {
    /** Checks that the times fit together. */
    public RaftTimes {
        if (electionMinMs < 3 * heartbeatMs) {
            throw new ConfigException(
                    "electionMinMs",
                    electionMinMs + " is too short; allowed: at least three times heartbeatMs, " + 3 * heartbeatMs);
        }
        if (electionMaxMs <= electionMinMs) {
            throw new ConfigException(
                    "electionMaxMs",
                    electionMaxMs + " is too short; allowed: more than electionMinMs, " + electionMinMs);
        }
    }
}
