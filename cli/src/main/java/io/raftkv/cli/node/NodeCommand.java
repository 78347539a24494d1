package io.raftkv.cli.node;

import io.raftkv.cli.console.Console;
import io.raftkv.config.ConfigBuilder;
import io.raftkv.config.ConfigException;
import io.raftkv.config.ConfigTable;
import io.raftkv.config.HostPort;
import io.raftkv.config.SettingRow;
import io.raftkv.config.SettingScope;
import io.raftkv.ledger.HeapWatch;
import io.raftkv.ledger.Ledger;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.TypeConversionException;

/**
 * A command that runs one node. Its configuration comes from a file and from options; each setting is an option too.
 *
 * @param <C> the configuration of the node
 */
abstract class NodeCommand<C extends Record> implements Callable<Integer> {
    final Console console;
    private final ConfigTable<C> settings;
    private final CommandSpec spec;

    @Parameters(index = "0", arity = "0..1", paramLabel = "FILE", description = "The same as --config.")
    private @Nullable Path file;

    @Option(names = "--config", paramLabel = "FILE", description = "A configuration file (XML or YAML).")
    private @Nullable Path config;

    /** {@link Logging} reads this option from the command line. Here it is checked, and explained by the help. */
    @Option(
            names = Logging.FORMAT,
            paramLabel = "text|json",
            description = "The format of log lines. Default: $RAFTKV_LOG_FORMAT, else text.")
    Logging.@Nullable Format logFormat;

    NodeCommand(Console console, ConfigTable<C> settings) {
        this.console = console;
        this.settings = settings;
        this.spec = CommandSpec.forAnnotatedObject(this);
        options().forEach(row -> spec.addOption(option(row)));
        spec.usageMessage().sortOptions(false).customSynopsis("raftkv " + spec.name() + " [FILE] [OPTION...]");
    }

    /** Returns the command with all of its options. */
    public CommandSpec spec() {
        return spec;
    }

    /** Returns the settings that are options. Passwords are not, because other users of the machine can see command lines. */
    private List<SettingRow> options() {
        return settings.rows().stream().filter(row -> !row.isSecret()).toList();
    }

    private OptionSpec option(SettingRow row) {
        boolean isFlag = row.label().isEmpty();
        boolean hasRedisName =
                row.scope() != SettingScope.START || !row.redisName().equals(row.name());
        Stream<String> names = hasRedisName ? Stream.of(row.option(), "--" + row.redisName()) : Stream.of(row.option());
        OptionSpec.Builder option = OptionSpec.builder(names.distinct().toArray(String[]::new));
        if (isFlag) {
            option.converters(text -> flag(row, text));
        }
        return option.type(isFlag ? Boolean.class : String.class)
                .paramLabel(row.label())
                .description(help(row))
                .build();
    }

    /** Reads the value of {@code --flag=no}. Without a value, picocli passes {@code true}. */
    private static Object flag(SettingRow row, String text) {
        try {
            return row.parseRedis(text);
        } catch (IllegalArgumentException e) {
            throw new TypeConversionException("'" + text + "' is not allowed; allowed: yes, no, true or false");
        }
    }

    /** Returns the first sentence about a setting and the default, with options in place of names in files. */
    private String help(SettingRow row) {
        String text = row.text().replaceFirst("\\. .*", ".");
        if (row.isRequired()) {
            text += " Required.";
        } else if (!row.label().isEmpty()) {
            text += " Default: " + row.defaultText() + ".";
        }
        for (SettingRow other : options()) {
            text = text.replace("`" + other.name() + "`", other.option());
        }
        return text.replace("`", "").replace("%", "%%");
    }

    /** Returns the settings without a file. */
    ConfigBuilder<C> defaults() {
        return settings.builder();
    }

    /**
     * Returns the settings of the file with the options over them.
     *
     * @throws ConfigException if a setting is missing or wrong; the message names the line of the file or the option
     */
    final C config() {
        if (file != null && config != null) {
            throw new IllegalArgumentException("name one configuration file, not both " + file + " and " + config);
        }
        Path source = file != null ? file : config;
        try {
            ConfigBuilder<C> builder = source == null ? defaults() : settings.read(source);
            for (SettingRow row : options()) {
                Object value = spec.findOption(row.option()).getValue();
                if (value != null) {
                    builder.set(row.name(), value);
                }
            }
            return builder.build();
        } catch (ConfigException e) {
            throw e.file() == null ? namedAsOption(e) : e;
        }
    }

    private ConfigException namedAsOption(ConfigException e) {
        return settings.rows().stream()
                .filter(row -> row.name().equals(e.key()))
                .findFirst()
                .map(row -> e.as(row.option()))
                .orElse(e);
    }

    /** Starts a node that books its memory in a ledger. */
    interface Starter<N> {
        N start(Ledger ledger) throws IOException;
    }

    /** Starts the node as soon as its ports are free, and watches the heap. Null stands for a port that the node does not open. */
    final <N> N start(Starter<N> starter, @Nullable HostPort... ports) throws IOException, InterruptedException {
        DirectLimit.warn();
        return PortWaiter.start(Stream.of(ports).filter(Objects::nonNull).toList(), console::message, () -> {
            Ledger ledger = Ledger.ofHeap(); // A failed attempt leaves its accounts behind.
            N started = starter.start(ledger);
            HeapWatch.start(ledger);
            return started;
        });
    }
}
