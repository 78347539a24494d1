package io.raftkv.cli.node;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.encoder.PatternLayoutEncoder;
import ch.qos.logback.classic.spi.Configurator;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.encoder.Encoder;
import ch.qos.logback.core.encoder.LayoutWrappingEncoder;
import ch.qos.logback.core.spi.ContextAwareBase;
import io.raftkv.cli.console.Console;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Configures Logback: logs go to standard error, from level INFO on for nodes, and only errors for short commands. {@code
 * RAFTKV_LOG_LEVEL} sets the level, {@code RAFTKV_LOG_FORMAT} or {@code --log-format} the format, and a file named by {@code
 * -Dlogback.configurationFile} replaces this configuration.
 *
 * <p>The configuration is code because parsing XML would double the run time of a short command.
 *
 * <p>Threads: the main thread.
 */
public final class Logging extends ContextAwareBase implements Configurator {
    /** The option of nodes for the format of log lines. */
    public static final String FORMAT = "--log-format";

    /** The property for nodes, which end when an {@link OutOfMemoryError} is logged. */
    private static final String NODE = "raftkv.log.node";

    private static final String LEVEL = "raftkv.log.level";
    private static final String JSON = "raftkv.log.json";
    private static final String NODE_PATTERN = "%d{yyyy-MM-dd HH:mm:ss.SSSXXX} %-5level %logger{0}: %msg%n";
    private static final String COMMAND_PATTERN = "%-5level %logger{0}: %msg%n%nopex";

    /** The format of log lines. */
    public enum Format {
        TEXT,
        JSON
    }

    /**
     * Returns the format that the command line or the environment names. The command line is not parsed yet, because the first log
     * line may come earlier.
     */
    public static Format format(String[] args, @Nullable String variable) {
        String wanted = variable;
        for (int i = 0; i < args.length; i++) {
            if (args[i].startsWith(FORMAT + "=")) {
                wanted = args[i].substring(FORMAT.length() + 1);
            } else if (args[i].equals(FORMAT) && i + 1 < args.length) {
                wanted = args[i + 1];
            }
        }
        return "json".equalsIgnoreCase(wanted) ? Format.JSON : Format.TEXT;
    }

    /** Sets the level and the format. Must be called before the first logger is created. */
    public static void configure(boolean node, String level, Format format) {
        System.setProperty(JSON, Boolean.toString(format == Format.JSON));
        String wanted = System.getenv("RAFTKV_LOG_LEVEL");
        System.setProperty(LEVEL, wanted != null ? wanted : level);
        System.setProperty(NODE, Boolean.toString(node));
        System.setProperty(LEVEL + ".pattern", node ? NODE_PATTERN : COMMAND_PATTERN);
    }

    /** Changes the level of RaftKV's own loggers, unless the environment or a file of Logback has set it. */
    public static void setLevel(String level) {
        if (System.getenv("RAFTKV_LOG_LEVEL") == null && System.getProperty("logback.configurationFile") == null) {
            ((LoggerContext) LoggerFactory.getILoggerFactory())
                    .getLogger("io.raftkv")
                    .setLevel(Level.toLevel(level));
        }
    }

    /** Sends the log to a file from now on. Returns a console whose messages go there too. */
    public static Console toFile(Path file, Console console) throws IOException {
        PrintStream text = new PrintStream(new LogFile(file, System.err), true, StandardCharsets.UTF_8);
        System.setErr(text);
        PrintStream messages = Boolean.getBoolean(JSON) ? JsonLog.messages(text) : text;
        return new Console(console.in(), console.out(), messages, false, false, 0, console.environment());
    }

    @Override
    public ExecutionStatus configure(LoggerContext context) {
        if (Boolean.getBoolean(NODE)) {
            OutOfMemoryGuard guard = new OutOfMemoryGuard(Runtime.getRuntime()::halt);
            guard.setContext(context);
            guard.start();
            guard.watchThreads();
            context.getLogger(Logger.ROOT_LOGGER_NAME).addAppender(guard);
        }
        String level = System.getProperty(LEVEL);
        if (level == null || System.getProperty("logback.configurationFile") != null) {
            return ExecutionStatus.INVOKE_NEXT_IF_ANY;
        }
        ConsoleAppender<ILoggingEvent> appender = new ConsoleAppender<>();
        appender.setContext(context);
        appender.setTarget("System.err");
        appender.setEncoder(encoder(context));
        appender.start();
        ch.qos.logback.classic.Logger root = context.getLogger(Logger.ROOT_LOGGER_NAME);
        root.setLevel(Level.WARN);
        root.addAppender(appender);
        context.getLogger("io.raftkv").setLevel(Level.toLevel(level, Level.INFO));
        if (Level.toLevel(level, Level.INFO).isGreaterOrEqual(Level.INFO)) {
            // JGroups warns about each failed connection. The coordinator itself logs the important ones.
            context.getLogger("org.jgroups").setLevel(Level.OFF);
            context.getLogger("io.raftkv.coordinator.jgroups.NeighbourPing").setLevel(Level.OFF);
        }
        if (Level.toLevel(level, Level.INFO).isGreaterOrEqual(Level.ERROR)) {
            root.setLevel(Level.ERROR);
        }
        return ExecutionStatus.DO_NOT_INVOKE_NEXT_IF_ANY;
    }

    private static Encoder<ILoggingEvent> encoder(LoggerContext context) {
        LayoutWrappingEncoder<ILoggingEvent> encoder;
        if (Boolean.getBoolean(JSON)) {
            encoder = new LayoutWrappingEncoder<>();
            encoder.setLayout(new JsonLog());
        } else {
            PatternLayoutEncoder text = new PatternLayoutEncoder();
            text.setPattern(System.getProperty(LEVEL + ".pattern", NODE_PATTERN));
            encoder = text;
        }
        encoder.setCharset(StandardCharsets.UTF_8);
        encoder.setContext(context);
        encoder.start();
        return encoder;
    }
}
