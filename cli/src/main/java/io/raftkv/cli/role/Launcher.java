package io.raftkv.cli.role;

import io.raftkv.transfer.Poll;
import java.io.BufferedReader;
import java.io.FileReader;
import java.io.FileWriter;
import java.io.IOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The shells of bin/role.sh, which start the program and receive the signals. While there is a program, it gets the signals. Otherwise
 * SIGHUP, SIGINT, SIGQUIT and SIGTERM end the command, and the others have no effect.
 *
 * <p>Threads: the one that connects calls all methods. It is interrupted when the command must end. Two daemon threads watch the shells.
 */
final class Launcher {
    private static final Logger LOG = LoggerFactory.getLogger(Launcher.class);

    /** 128 + the number of the signal, as in a shell. */
    static final int TERMINATED = 143;

    private static final Map<String, Integer> ENDING = Map.of("HUP", 129, "INT", 130, "QUIT", 131, "TERM", TERMINATED);
    private static final int KILLED = 137;
    /** The shells keep these variables for the program, and hide them from this JVM. */
    private static final Pattern JAVA_OPTIONS = Pattern.compile("^(JAVA_TOOL|JDK_JAVA|_JAVA)_OPTIONS=");

    private static final Duration WATCH_PAUSE = Duration.ofMillis(100);

    /**
     * One start of the program.
     *
     * @param pid nothing if the program has never started
     * @param exitCode 128 + n after signal n
     */
    record Run(CompletableFuture<Optional<Long>> pid, CompletableFuture<Integer> exitCode) {}

    private final Thread worker = Thread.currentThread();
    private final Semaphore awake = new Semaphore(0);
    private final long shellPid;
    private final Writer orders;

    private @Nullable Run run;
    private volatile @Nullable Long runnerPid;
    private @Nullable Long terminatedNanos;
    private int exitCode;

    private Launcher(long shellPid, Writer orders) {
        this.shellPid = shellPid;
        this.orders = orders;
    }

    /** Opens the pipes to the shells. They stay open until this process ends. */
    static Launcher connect() throws IOException {
        String[] given = System.getProperty("raftkv.role", "").split(",");
        if (given.length != 3) {
            throw new IllegalStateException("only the script bin/raftkv can run a program; start this command with it");
        }
        BufferedReader events = new BufferedReader(new FileReader("/dev/fd/" + given[1], StandardCharsets.ISO_8859_1));
        Launcher launcher = new Launcher(
                Long.parseLong(given[0]), new FileWriter("/dev/fd/" + given[2], StandardCharsets.ISO_8859_1, true));
        daemon("raftkv-events", () -> events.lines().forEach(line -> launcher.onEvent(line.split(" "))));
        daemon("raftkv-parent", launcher::watchShells);
        return launcher;
    }

    private static void daemon(String name, Runnable work) {
        Thread thread = new Thread(work, name);
        thread.setDaemon(true);
        thread.start();
    }

    /** Waits until the shells can start a program. They cannot while Ctrl-Z has stopped them. */
    void awaitAwake() throws IOException, InterruptedException {
        orders.append("ping\n").flush();
        awake.acquire();
    }

    /** Starts the program, with the mark of its family and with these further entries NAME=VALUE in its environment. */
    synchronized Run start(long mark, List<String> variables) throws IOException, InterruptedException {
        if (exitCode != 0) {
            throw new InterruptedException();
        }
        orders.append("start " + mark + " " + changes(variables) + "\n").flush();
        run = new Run(new CompletableFuture<>(), new CompletableFuture<>());
        return run;
    }

    /**
     * Returns the arguments of env(1) that undo what a shell does to the environment: dash drops names such as a.b, and adds PWD. The
     * environment of this process has passed through the same shell. Only the differences are named, because all users can see arguments.
     */
    private String changes(List<String> variables) {
        List<String> given = ProcFiles.environment(shellPid);
        List<String> own = ProcFiles.environment(ProcessHandle.current().pid());
        List<String> words = new ArrayList<>();
        own.stream()
                .filter(entry -> !given.contains(entry))
                .forEach(entry -> words.addAll(List.of("-u", entry.substring(0, entry.indexOf('=')))));
        words.add("--");
        given.stream()
                .filter(entry -> !own.contains(entry))
                .filter(JAVA_OPTIONS.asPredicate().negate())
                .forEach(words::add);
        words.addAll(variables);
        return words.stream()
                .map(word -> "'" + word.replace("'", "'\\''").replace("\n", "'\"$raftkv_newline\"'") + "'")
                .collect(Collectors.joining(" "));
    }

    /** Notes that the program is gone and the command continues. A SIGTERM that the program has got ends the command now. */
    synchronized void standBy() {
        run = null;
        if (terminatedNanos != null) {
            end(TERMINATED);
        }
    }

    /** Returns the time since the first SIGTERM for the program. */
    synchronized Optional<Duration> sinceTerminated() {
        return Optional.ofNullable(terminatedNanos).map(nanos -> Duration.ofNanos(System.nanoTime() - nanos));
    }

    /** Returns the code with which the command must end, or 0 if nothing has ended it. */
    synchronized int exitCode() {
        return exitCode;
    }

    /** The events are: runner PID; awake; started PID; ended CODE; signal NAME group|alone. */
    private synchronized void onEvent(String[] words) {
        if (words[0].equals("runner")) {
            runnerPid = Long.valueOf(words[1]);
        } else if (words[0].equals("awake")) {
            awake.release();
        } else if (run == null) {
            if (words[0].equals("signal") && ENDING.containsKey(words[1])) {
                end(ENDING.get(words[1]));
            }
        } else if (words[0].equals("started")) {
            run.pid().complete(Optional.of(Long.valueOf(words[1])));
        } else if (words[0].equals("ended")) {
            run.pid().complete(Optional.empty());
            run.exitCode().complete(Integer.valueOf(words[1]));
        } else {
            onSignal(run, words[1], words[2].equals("group"));
        }
    }

    private synchronized void onSignal(Run target, String signal, boolean wentToGroup) {
        if (signal.equals("TERM") && terminatedNanos == null) {
            terminatedNanos = System.nanoTime();
        }
        if (!target.exitCode().isDone()) {
            target.pid().thenAccept(pid -> pid.ifPresent(program -> pass(signal, wentToGroup, program)));
        }
    }

    /** A signal to the group has reached the program already, unless the program has left the group. */
    private void pass(String signal, boolean wentToGroup, long program) {
        if (wentToGroup && ProcFiles.group(program).equals(ProcFiles.group(shellPid))) {
            return;
        }
        try {
            // The program may have ended, so the exit code says nothing. The wait keeps the order of the signals.
            shell("kill -s $1 $2", signal, Long.toString(program)).onExit().join();
        } catch (IOException e) {
            LOG.warn("cannot pass SIG{} to the program: {}", signal, e.getMessage());
        }
    }

    /** A process gets another parent as soon as its own has ended. {@link ProcessHandle#onExit} would take seconds. */
    private boolean shellsLive() {
        Long runner = runnerPid;
        return ProcessHandle.current()
                        .parent()
                        .filter(parent -> parent.pid() == shellPid)
                        .isPresent()
                && (runner == null
                        || ProcessHandle.of(runner).filter(ProcessFamily::runs).isPresent());
    }

    private void watchShells() {
        while (shellsLive()) {
            Poll.pauseDespiteInterrupt(WATCH_PAUSE);
        }
        synchronized (this) {
            end(KILLED);
            if (run != null) {
                // The runner may be dead too. If it is not, it is about to report the start.
                run.pid().completeOnTimeout(Optional.empty(), 1, TimeUnit.SECONDS);
            }
        }
    }

    private synchronized void end(int code) {
        if (exitCode == 0) {
            exitCode = code;
            worker.interrupt();
        }
    }

    /** Starts a script whose output is discarded. */
    static Process shell(String script, String... arguments) throws IOException {
        List<String> command = new ArrayList<>(List.of("sh", "-c", script, "sh"));
        command.addAll(List.of(arguments));
        return new ProcessBuilder(command)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
    }
}
