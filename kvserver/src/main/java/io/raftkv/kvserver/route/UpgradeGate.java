package io.raftkv.kvserver.route;

import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.protocol.Feature;
import io.raftkv.protocol.FeatureLevel;

/**
 * Refuses new commands until all servers of the cluster have them.
 *
 * <p>Threads: any.
 */
public final class UpgradeGate {
    private final ShardTable table;

    public UpgradeGate(ShardTable table) {
        this.table = table;
    }

    /**
     * Returns the feature level for the log entry of a command.
     *
     * @throws CommandException if the cluster does not have the command yet
     */
    public int check(Command command) throws CommandException {
        return check(command.spec().name(), command.feature());
    }

    /** Returns the feature level for a log entry. */
    public int level() {
        return Math.min(table.state().level(), FeatureLevel.own());
    }

    /** Like {@link #check(Command)}, for a command that needs {@code needed}. */
    public int check(String name, Feature needed) throws CommandException {
        int level = level();
        if (!needed.isIn(level) && table.shards() == 0) {
            throw new CommandException(table.redirect(0).errorMessage()); // The level is not known yet either.
        } else if (!needed.isIn(level)) {
            throw new CommandException("ERR '" + name + "' " + needed.missingAt(level));
        }
        return level;
    }
}
