package io.raftkv.cli.role;

import io.raftkv.transfer.Poll;
import java.io.IOException;
import java.io.Writer;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A program and all processes that stem from it. None of them outlives this object or this process.
 *
 * <p>On Linux, the program carries a mark: a random number as its soft limit of file locks. The kernel has ignored that limit since 2.4.25,
 * but each process inherits it, also one that loses its parent, starts a session, or drops its environment and descriptors. A process group
 * would miss daemons, and would take the terminal from the rest of a pipeline. Other systems show only the parent of a process. There, a
 * process that loses its parent between two searches is missed.
 *
 * <p>Threads: one.
 */
final class ProcessFamily implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ProcessFamily.class);

    /**
     * Kills the family if this process dies, because its input then ends without the word "over". Other lines list the known processes. It
     * leaves the tree of processes, because some supervisors kill that whole tree, and the program is not in it.
     */
    private static final String WATCHDOG = """
            watch() {
                while read -r line; do known=$line; done
                [ "$known" != over ] || exit
                for pause in 0 0 0 0 1; do
                    sleep $pause
                    kill -s KILL $known $(grep -l "^Max file locks  *$1 " /proc/[0-9]*/limits | cut -d / -f 3)
                    known=
                done
            }
            cat | { exec 3<&0; watch "$1" <&3 & }
            """;

    private static final long LEAST_MARK = 100_000_000_000_000_000L;
    private static final Pattern MARK = Pattern.compile("Max file locks +(\\d{18}) ");
    private static final long SEARCH_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long KILL_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final Duration KILL_PAUSE = Duration.ofMillis(10);

    private final long mark = new SecureRandom().nextLong(LEAST_MARK, 10 * LEAST_MARK);
    private final Process watchdog;

    /** The members at the last search; parents first, as far as they are known. */
    private Set<ProcessHandle> known = new LinkedHashSet<>();

    private long searchedNanos = System.nanoTime();

    ProcessFamily() throws IOException {
        watchdog = Launcher.shell(WATCHDOG, Long.toString(mark));
    }

    /** Returns the mark that the program must get. */
    long mark() {
        return mark;
    }

    void add(long pid) {
        if (ProcessHandle.of(pid).filter(known::add).isPresent()) {
            tellWatchdog();
        }
    }

    /** Notes new members, at most once a second. */
    void follow() {
        if (System.nanoTime() - searchedNanos > SEARCH_NANOS) {
            search();
        }
    }

    /** Returns true if no member runs. Otherwise it pauses, and returns false. */
    boolean hasEnded(Duration pause) throws InterruptedException {
        if (!search()) {
            return true;
        }
        Poll.pause(pause);
        return false;
    }

    /** Sends SIGTERM to all members. */
    void terminate() {
        search();
        known.forEach(ProcessHandle::destroy);
    }

    /** Sends SIGKILL to all members, until none is left to start another one. */
    private void kill() {
        long startNanos = System.nanoTime();
        while (search()) {
            known.forEach(ProcessHandle::destroyForcibly);
            if (System.nanoTime() - startNanos > KILL_NANOS) {
                LOG.warn("SIGKILL does not end the processes {}; they may belong to another user", known);
                return;
            }
            Poll.pauseDespiteInterrupt(KILL_PAUSE);
        }
    }

    /** Returns whether a member runs. */
    private boolean search() {
        searchedNanos = System.nanoTime();
        Map<ProcessHandle, List<ProcessHandle>> children = new HashMap<>();
        Map<Long, List<ProcessHandle>> marked = new HashMap<>();
        ProcessHandle.allProcesses().forEach(process -> {
            process.parent().ifPresent(parent -> put(children, parent, process));
            markOf(process).ifPresent(found -> put(marked, found, process));
        });
        // With one raftkv lock inside another, the inner mark belongs to the outer family, but not the outer mark to
        // the inner one.
        markOf(ProcessHandle.current()).ifPresent(marked::remove);

        Set<ProcessHandle> members = new LinkedHashSet<>();
        Deque<ProcessHandle> open = new ArrayDeque<>(known);
        open.addAll(take(marked, mark));
        while (!open.isEmpty()) {
            ProcessHandle process = open.remove();
            if (runs(process) && members.add(process)) {
                open.addAll(take(children, process));
                markOf(process).ifPresent(inner -> open.addAll(take(marked, inner)));
            }
        }
        if (!members.equals(known)) {
            known = members;
            tellWatchdog();
        }
        return !known.isEmpty();
    }

    private static <K> void put(Map<K, List<ProcessHandle>> groups, K key, ProcessHandle process) {
        groups.computeIfAbsent(key, absent -> new ArrayList<>()).add(process);
    }

    private static <K> List<ProcessHandle> take(Map<K, List<ProcessHandle>> groups, K key) {
        List<ProcessHandle> group = groups.remove(key);
        return group == null ? List.of() : group;
    }

    /** A process that has ended counts as alive until its parent waits for it, which the first process of a container may never do. */
    static boolean runs(ProcessHandle process) {
        return process.isAlive() && !ProcFiles.isZombie(process.pid());
    }

    private static Optional<Long> markOf(ProcessHandle process) {
        Matcher limit = MARK.matcher(ProcFiles.read(process.pid(), "limits"));
        return limit.find() ? Optional.of(Long.valueOf(limit.group(1))) : Optional.empty();
    }

    private void tellWatchdog() {
        String pids =
                known.stream().map(process -> Long.toString(process.pid())).collect(Collectors.joining(" "));
        try {
            watchdog.outputWriter().append(pids + "\n").flush();
        } catch (IOException e) {
            LOG.warn("the watchdog has ended; if Java is killed now, the program continues: {}", e.getMessage());
        }
    }

    /** Kills all members, and waits for their end. */
    @Override
    public void close() {
        kill();
        try (Writer input = watchdog.outputWriter()) {
            input.write("over\n");
        } catch (IOException e) {
            LOG.debug("the watchdog has ended already: {}", e.getMessage());
        }
        watchdog.onExit().join();
    }
}
