package io.raftkv.cli.role;

import io.raftkv.callback.ClientConfig;
import io.raftkv.callback.CoordinatorException;
import io.raftkv.callback.ServiceClient;
import io.raftkv.cli.console.Console;
import io.raftkv.cli.options.ClusterOptions;
import io.raftkv.transfer.Poll;
import io.raftkv.transfer.text.FailureText;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.Spec;

/**
 * What {@code raftkv elect} and {@code raftkv lock} share: their options, and running a program for as long as a lease allows.
 *
 * <p>Threads: one, which the {@link Launcher} interrupts.
 */
@Command(showEndOfOptionsDelimiterInUsageHelp = true)
abstract class RoleCommand implements Callable<Integer> {
    // Beside the codes that timeout(1) and env(1) use for failures of their own. bin/role.sh has 127.
    static final int NO_COORDINATOR = 123;
    static final int NOT_IN_TIME = 124;
    static final int LOST = 125;

    /** The failures that can pass by themselves. */
    private static final Set<String> PASSING = Set.of(
            CoordinatorException.UNREACHABLE,
            CoordinatorException.TIMEOUT,
            CoordinatorException.NO_LEADER,
            CoordinatorException.BUSY,
            CoordinatorException.LOADING);

    private static final Duration RETRY_PAUSE = Duration.ofMillis(250);
    private static final Duration FOREVER = ChronoUnit.FOREVER.getDuration();

    /** How long processes may outlive the program before they get SIGTERM. A filter such as {@code >(tee log)} still writes its last lines. */
    private static final Duration LINGER = Duration.ofSeconds(1);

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
            description =
                    "How long to wait for the coordinator and for another holder; with 0, try once. --timeout limits only one"
                            + " request. Default: no limit.")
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
                    "The time between SIGTERM and SIGKILL: for the program after raftkv has got SIGTERM, and for processes that"
                            + " the program leaves behind. Default: 10s.")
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
    private @Nullable Launcher launcher;
    private boolean hasStarted;

    RoleCommand(Console console) {
        this.console = console;
    }

    /** Takes the role, calls {@link #supervise}, and returns the exit code. If the coordinator fails before that call, it is run again. */
    abstract int run(ServiceClient client, String holder, Duration patience) throws InterruptedException;

    @Override
    public final Integer call() throws IOException {
        ParseResult parsed = Objects.requireNonNull(spec).commandLine().getParseResult();
        List<String> given = parsed.originalArgs();
        if (!command.equals(given.subList(given.indexOf("--") + 1, given.size()))) {
            throw new IllegalArgumentException("write -- between NAME and the program");
        }
        Duration timeout = ClusterOptions.duration("--session-timeout", sessionTimeout);
        stopping = Duration.ofNanos((long) (STOPPING_SHARE * timeout.toNanos()));
        graceTime = ClusterOptions.duration("--grace", grace);
        Duration patience = wait == null ? FOREVER : ClusterOptions.duration("--wait", wait, Duration.ZERO);
        ClientConfig config = cluster.resolve(console).withSessionTimeoutMs((int) timeout.toMillis());
        if (wait == null && parsed.hasMatchedOption("--timeout")) {
            say("--timeout limits only one request; to limit the wait for " + name + ", add --wait");
        }
        Launcher shells = Launcher.connect();
        launcher = shells;
        try {
            return connectAndRun(service == null ? config : config.withService(service), countdown(patience));
        } catch (InterruptedException signal) {
            return shells.exitCode();
        } catch (CoordinatorException e) {
            if (e.is(CoordinatorException.INTERRUPTED)) {
                return shells.exitCode();
            }
            say(FailureText.of(e));
            return hasStarted ? LOST : NO_COORDINATOR;
        }
    }

    private int connectAndRun(ClientConfig config, Supplier<Duration> patience) throws InterruptedException {
        String holder = label == null ? ownLabel() : label;
        for (boolean isFirst = true; ; isFirst = false) {
            try (ServiceClient client = ServiceClient.connect(config)) {
                return run(client, holder, Collections.max(List.of(patience.get(), Duration.ZERO)));
            } catch (CoordinatorException e) {
                if (hasStarted || !PASSING.contains(e.code()) || patience.get().compareTo(RETRY_PAUSE) < 0) {
                    throw e;
                }
                if (isFirst) {
                    say("waiting for the coordinator: " + FailureText.of(e));
                }
            }
            Poll.pause(RETRY_PAUSE);
        }
    }

    /** Returns what is left of a time that begins now. */
    private static Supplier<Duration> countdown(Duration time) {
        long startNanos = System.nanoTime();
        return () -> time.minusNanos(System.nanoTime() - startNanos);
    }

    private static Supplier<Duration> shorter(Supplier<Duration> one, Supplier<Duration> other) {
        return () -> Collections.min(List.of(one.get(), other.get()));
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
        Launcher shells = Objects.requireNonNull(launcher);
        Supplier<Duration> safe = () -> remaining.get().minus(stopping);
        Supplier<Duration> graceLeft =
                () -> shells.sinceTerminated().map(graceTime::minus).orElse(FOREVER);
        try {
            shells.awaitAwake();
            if (safe.get().isNegative()) {
                say("the coordinator does not confirm " + name + "; not starting " + command.get(0));
                return Optional.empty();
            }
            hasStarted = true;
            try (ChildProgram program = new ChildProgram(shells, List.of("RAFTKV_TOKEN=" + token))) {
                if (program.exitsWithin(shorter(safe, graceLeft))) {
                    if (!program.allEndWithin(shorter(safe, countdown(LINGER)))) {
                        stop(program, shorter(remaining, countdown(graceTime)));
                    }
                    return Optional.of(program.exitCode());
                }
                if (graceLeft.get().isNegative()) {
                    say(command.get(0) + " has not ended within --grace; sending SIGKILL");
                    return Optional.of(Launcher.TERMINATED);
                }
                say("the coordinator does not confirm " + name + "; stopping " + command.get(0));
                stop(program, shorter(remaining, graceLeft));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        shells.standBy();
        return Optional.empty();
    }

    private void stop(ChildProgram program, Supplier<Duration> time) throws InterruptedException {
        program.terminateAll();
        if (!program.allEndWithin(time)) {
            say("processes of " + command.get(0) + " have not ended after SIGTERM; sending SIGKILL");
        }
    }
}
