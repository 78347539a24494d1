package io.raftkv.coordinator;

import io.raftkv.admin.Page;
import io.raftkv.admin.PageGate;
import io.raftkv.config.Internal;
import io.raftkv.overview.dashboard.Dashboard;
import io.raftkv.protocol.CoordinatorCommands;
import io.raftkv.protocol.KvCommands;
import io.raftkv.resp.CommandSpec;

/**
 * Lets the users of the cluster use the dashboard.
 *
 * <p>Threads: any.
 */
@Internal
public record DashboardGuard(PageGate gate) implements Dashboard.Guard {
    @Override
    public Page guard(String command, Page page) {
        return gate.guard(commandOf(command), page);
    }

    @Override
    public Page guardAll(Page page) {
        return gate.guardAll(page);
    }

    private static CommandSpec commandOf(String name) {
        CommandSpec own = CoordinatorCommands.find(name);
        if (own != null) {
            return own;
        }
        return name.contains("|") ? KvCommands.subcommand(name) : KvCommands.get(name);
    }
}
