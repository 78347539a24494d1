package io.raftkv.cli.role;

import io.raftkv.callback.ClientConfig;
import io.raftkv.callback.ServiceClient;
import io.raftkv.cli.ClusterOptions;
import io.raftkv.cli.Console;
import io.raftkv.cli.Signals;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * What {@code raftkv elect} and {@code raftkv lock} share: their options, and running a program for as long as a lease allows.
 *
 * <p>Threads: one, which a signal to this process interrupts.
 */
@Command(showEndOfOptionsDelimiterInUsageHelp = true)
abstract class RoleCommand implements Callable<Integer> {
    // The codes that timeout(1) and env(1) use for failures of their own.
    static final int NOT_IN_TIME = 124;
    static final int LOST = 125;
    private static final int CANNOT_RUN = 127;

    /** The part of the session's time-out between SIGTERM and SIGKILL. A healthy lease never has less than 0.6 left. */
    private static final double STOPPING_SHARE = 0.2;

    @Mixin
    private final ClusterOptions cluster = new ClusterOptions();

    @Option(
            names = "--service",
            paramLabel = "NAME",
            description = "The service of the coordinator. Default: that in --config, else default.")
    private @Nullable String service;

    @Option(
            names = "--label",
            paramLabel = "TEXT",
            description = "What others see as the holder. Default: the host and the process id.")
    private @Nullable String label;

    @Option(
            names = "--wait",
            paramLabel = "TIME",
            description = "Give up after this time; with 0, unless it is free. Default: never.")
    private @Nullable String wait;

    @Option(
            names = "--session-timeout",
            paramLabel = "TIME",
            description =
                    "How long the coordinator waits for this process before a successor may start. Without a reply of the"
                            + " coordinator, the program gets SIGTERM after 60%% of this time and SIGKILL after 80%%. Default: 10s.")
    private String sessionTimeout = "10s";

    @Option(
            names = "--grace",
            paramLabel = "TIME",
            description =
                    "How long the program may take to end after this process has got SIGTERM or SIGINT. Default: 10s.")
    private String grace = "10s";

    @Parameters(index = "0", paramLabel = "NAME", description = "Up to 256 bytes.")
    String name = "";

    @Parameters(
            index = "1..*",
            arity = "1..*",
            paramLabel = "COMMAND",
            description = "The program and its arguments, after --.")
    private final List<String> command = new ArrayList<>();

    @Spec
    private @Nullable CommandSpec spec;

    private final Console console;
    private Duration stopping = Duration.ZERO;
    private Duration graceTime = Duration.ZERO;

    RoleCommand(Console console) {
        this.console = console;
    }

    /** Takes the role, calls {@link #supervise}, and returns the exit code. */
    abstract int run(ServiceClient client, String holder, Duration patience) throws InterruptedException;

    @Override
    public final Integer call() {
        List<String> given =
                Objects.requireNonNull(spec).commandLine().getParseResult().originalArgs();
        if (!command.equals(given.subList(given.indexOf("--") + 1, given.size()))) {
            throw new IllegalArgumentException("write -- between NAME and the program");
        }
        Duration timeout = ClusterOptions.duration("--session-timeout", sessionTimeout);
        stopping = Duration.ofNanos((long) (STOPPING_SHARE * timeout.toNanos()));
        graceTime = ClusterOptions.duration("--grace", grace);
        Duration patience = patience();
        ClientConfig config = cluster.resolve(console).withSessionTimeoutMs((int) timeout.toMillis());
        ClientConfig ofService = service == null ? config : config.withService(service);
        return Signals.interrupting(() -> {
            try (ServiceClient client = ServiceClient.connect(ofService)) {
                return run(client, label == null ? ownLabel() : label, patience);
            }
        });
    }

    private Duration patience() {
        if (wait == null) {
            return ChronoUnit.FOREVER.getDuration();
        }
        return ClusterOptions.duration("--wait", wait, Duration.ZERO);
    }

    private static String ownLabel() {
        String process = "pid " + ProcessHandle.current().pid();
        try {
            return InetAddress.getLocalHost().getHostName() + ", " + process;
        } catch (UnknownHostException e) {
            return process;
        }
    }

    final void say(String text) {
        console.err().println("raftkv: " + text);
    }

    /**
     * Runs the program, and stops it before the role can pass to another process.
     *
     * @param remaining returns for how long the role is certain
     * @return the exit code; nothing if the program was stopped because the role was in danger
     */
    final Optional<Integer> supervise(long token, Supplier<Duration> remaining) throws InterruptedException {
        Supplier<Duration> safe = () -> remaining.get().minus(stopping);
        if (safe.get().isNegative()) {
            say("the coordinator does not confirm " + name + "; not starting " + command.get(0));
            return Optional.empty();
        }
        try (ChildProgram program = new ChildProgram(command, Map.of("RAFTKV_TOKEN", Long.toString(token)))) {
            try {
                if (endsWithin(program, safe)) {
                    return Optional.of(program.exitCode());
                }
            } catch (InterruptedException signal) {
                long startNanos = System.nanoTime();
                stop(
                        program,
                        () -> Collections.min(
                                List.of(remaining.get(), graceTime.minusNanos(System.nanoTime() - startNanos))));
                throw signal;
            }
            say("the coordinator does not confirm " + name + "; stopping " + command.get(0));
            stop(program, remaining);
            return Optional.empty();
        } catch (IOException e) {
            say(String.valueOf(e.getMessage()));
            return Optional.of(CANNOT_RUN);
        }
    }

    private void stop(ChildProgram program, Supplier<Duration> rest) throws InterruptedException {
        program.terminate();
        if (!endsWithin(program, rest)) {
            say(command.get(0) + " has not ended after SIGTERM; sending SIGKILL");
        }
    }

    /** @param time can grow meanwhile, and falls to zero at once if the session is lost */
    private boolean endsWithin(ChildProgram program, Supplier<Duration> time) throws InterruptedException {
        Duration step = stopping.dividedBy(20);
        for (Duration rest = time.get(); rest.compareTo(Duration.ZERO) > 0; rest = time.get()) {
            if (program.awaitEnd(Collections.min(List.of(rest, step)))) {
                return true;
            }
        }
        return false;
    }
}
