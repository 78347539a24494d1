package io.raftkv.cli.combined;

import io.raftkv.cli.conf.Directive;
import io.raftkv.cli.console.Console;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The directives about the process of a node. Debian's redis.conf has daemonize, pidfile and logfile, and {@code raftkv
 * node} stays in the foreground with it. So these three count only under the names of Redis.
 *
 * <p>Threads: immutable.
 *
 * @param notifySocket where systemd waits for messages, or null
 * @param notices about the directives that do not count
 */
record ProcessSettings(
        boolean isDaemon,
        @Nullable Path pidFile,
        @Nullable Path logFile,
        @Nullable String notifySocket,
        List<String> notices) {
    private static final List<NodeOption> ONLY_AS_REDIS =
            List.of(NodeOption.DAEMONIZE, NodeOption.PIDFILE, NodeOption.LOGFILE);

    static ProcessSettings of(NodeSettings settings, Console console) {
        String supervisor = settings.find(NodeOption.SUPERVISED)
                .map(line -> line.value(ProcessSettings::supervisor))
                .orElse("no");
        String socket =
                supervisor.matches("systemd|auto") ? console.environment().apply("NOTIFY_SOCKET") : null;
        List<String> notices = new ArrayList<>();
        if (socket == null && supervisor.matches("systemd|upstart")) {
            notices.add("without effect here: supervised. A node notifies only systemd, at $NOTIFY_SOCKET");
        }
        if (!new Launch(console).isRedisServer()) {
            List<String> names = ONLY_AS_REDIS.stream()
                    .flatMap(option -> settings.find(option).stream())
                    .map(Directive::name)
                    .toList();
            if (!names.isEmpty()) {
                notices.add(
                        "without effect here: " + String.join(", ", names)
                                + ". Unlike redis-server, raftkv node stays in the foreground, and logs here; see docs/start/redis-server.md");
            }
            return new ProcessSettings(false, null, null, socket, List.copyOf(notices));
        }
        return new ProcessSettings(
                settings.isYes(NodeOption.DAEMONIZE, false) && socket == null, // As in Redis.
                settings.path(NodeOption.PIDFILE),
                settings.path(NodeOption.LOGFILE),
                socket,
                List.copyOf(notices));
    }

    /** Returns the values in force, for CONFIG GET. */
    Map<String, String> shown() {
        return Map.of(
                "daemonize",
                isDaemon ? "yes" : "no",
                "pidfile",
                Objects.toString(pidFile, ""),
                "logfile",
                Objects.toString(logFile, ""),
                "supervised",
                notifySocket == null ? "no" : "systemd");
    }

    private static String supervisor(String text) {
        if (!text.matches("(?i)no|systemd|auto|upstart")) {
            throw new IllegalArgumentException("'" + text + "' is unknown; allowed: systemd, auto or no");
        }
        return text.toLowerCase(Locale.ROOT);
    }
}
