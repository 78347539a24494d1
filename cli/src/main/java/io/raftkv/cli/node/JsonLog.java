package io.raftkv.cli.node;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.LayoutBase;
import io.raftkv.overview.Json;
import java.io.ByteArrayOutputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Formats log lines as JSON: one object per line, with {@code time}, {@code level}, {@code logger}, {@code message} and, after a failure,
 * {@code exception}.
 *
 * <p>Threads: any.
 */
public final class JsonLog extends LayoutBase<ILoggingEvent> {
    private static final DateTimeFormatter MILLISECONDS =
            new DateTimeFormatterBuilder().appendInstant(3).toFormatter();

    @Override
    public String doLayout(ILoggingEvent event) {
        IThrowableProxy thrown = event.getThrowableProxy();
        return line(
                event.getInstant(),
                event.getLevel().toString(),
                event.getLoggerName(),
                event.getFormattedMessage(),
                thrown == null ? null : ThrowableProxyUtil.asString(thrown));
    }

    private static String line(Instant time, String level, String logger, String message, @Nullable String exception) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("time", MILLISECONDS.format(time));
        fields.put("level", level);
        fields.put("logger", logger);
        fields.put("message", message);
        if (exception != null) {
            fields.put("exception", exception);
        }
        return Json.of(fields) + "\n";
    }

    /** Returns a stream for the messages of the launcher, which are not logged. Each line becomes an object. */
    public static PrintStream messages(PrintStream target) {
        return new PrintStream(new MessageStream(target), true, StandardCharsets.UTF_8);
    }

    private static final class MessageStream extends OutputStream {
        private final PrintStream target;
        private final ByteArrayOutputStream line = new ByteArrayOutputStream();

        MessageStream(PrintStream target) {
            this.target = target;
        }

        @Override
        public synchronized void write(int b) {
            if (b != '\n') {
                line.write(b);
                return;
            }
            target.print(line(Instant.now(), "INFO", "raftkv", line.toString(StandardCharsets.UTF_8), null));
            target.flush();
            line.reset();
        }
    }
}
