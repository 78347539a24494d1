package io.raftkv.cli.node;

import io.raftkv.cli.console.Console;
import io.raftkv.cli.options.ClusterOptions;
import io.raftkv.config.ConfigBuilder;
import io.raftkv.config.ConfigException;
import io.raftkv.config.ServerConfig;
import io.raftkv.kvserver.KvServer;
import picocli.CommandLine.Command;

/** {@code raftkv server}. */
@Command(
        name = "server",
        description = {
            "Run one key-value server until SIGTERM. Options override the file.",
            "Its group is the one whose list, given to raftkv ctl join, contains its announced address.",
            "Without a file, $" + ClusterOptions.VARIABLE + " replaces the default of --coordinators."
        },
        footer = {"", "Example: raftkv server --listen 127.0.0.1:7001 --data data/s1"})
public final class ServerCommand extends NodeCommand<ServerConfig> {
    public ServerCommand(Console console) {
        super(console, ServerConfig.SETTINGS);
    }

    @Override
    public Integer call() throws Exception {
        ServerConfig config = config();
        KvServer server = start(
                ledger -> KvServer.start(config, ledger),
                config.listen(),
                config.listen().withPort(config.plain()),
                config.listen().withPort(config.operation().sentinelPort()),
                config.admin().listen());
        console.err().println("server listening " + server.address());
        return ForegroundProcess.run(console, "server " + server.address(), server, server.failure());
    }

    @Override
    ConfigBuilder<ServerConfig> defaults() {
        ConfigBuilder<ServerConfig> defaults = super.defaults();
        if (spec().findOption("--coordinators").getValue() != null) {
            return defaults;
        }
        String variable = console.environment().apply(ClusterOptions.VARIABLE);
        try {
            return variable == null || variable.isBlank() ? defaults : defaults.set("coordinator", variable);
        } catch (ConfigException e) {
            throw e.as("$" + ClusterOptions.VARIABLE);
        }
    }
}
