package io.raftkv.kvserver.shard.request;

import io.raftkv.kvserver.apply.CommandLog;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.View;
import io.raftkv.kvserver.resources.ServerMemory;
import io.raftkv.kvserver.shard.state.ShardStateMachine;
import io.raftkv.raft.RaftGroup;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * The requests that wait until a key has something for them, such as BLPOP on an empty list. They wait in the memory of the leader and
 * need no log entries. When a key has changed, the requests that can succeed now are executed, in the order of their arrival.
 *
 * <p>Another client may take the element first. Then the request is executed in vain, and waits again at its old place. It is not executed
 * again before a key has changed, so that a wrong {@link Command.Ready} cannot fill the log.
 *
 * <p>Threads: the loop of the shard, except {@link #size} and {@link #keys}.
 */
public final class BlockedRequests implements CommandLog.Observer {
    /** A longer time has no limit. */
    private static final long MAX_TIMEOUT_MS = TimeUnit.DAYS.toMillis(36_500);

    private static final long LEAST_ALARM_MS = 10;
    private static final long PAUSE_MS = 2;
    /** Changes of a stream that are frequent, and have nothing for other consumers. */
    private static final Set<String> BY_CONSUMERS = Set.of("xack", "xackdel", "xautoclaim", "xclaim", "xreadgroup");

    private final RaftGroup group;
    private final ShardStateMachine state;
    private final ServerMemory memory;
    private final Consumer<Request> execute;
    private final Map<DatabaseKey, KeyLine> lines = new ConcurrentHashMap<>();
    private final List<KeyLine> changed = new ArrayList<>();
    /** The number of changes of keys for which requests wait. */
    private long changes;

    private boolean isPaused;

    private final AtomicInteger size = new AtomicInteger();

    /** @param execute executes a request, which waits no longer */
    public BlockedRequests(RaftGroup group, ShardStateMachine state, ServerMemory memory, Consumer<Request> execute) {
        this.group = group;
        this.state = state;
        this.memory = memory;
        this.execute = execute;
    }

    /** Returns the number of waiting requests. Threads: any. */
    public int size() {
        return size.get();
    }

    /** Returns the number of keys for which requests wait. Threads: any. */
    public int keys() {
        return lines.size();
    }

    /** Returns the present state of a database. */
    public View view(int database) {
        return state.engine().read(database, group.clusterTimeMs());
    }

    /** Returns whether requests that arrived earlier wait for one of the keys. */
    public boolean hasEarlier(BlockingCall call) {
        if (!lines.isEmpty()) {
            for (DatabaseKey key : call.keys()) {
                if (lines.containsKey(key)) {
                    return true;
                }
            }
        }
        return false;
    }

    /**
     * Lets a request wait for its keys, at the place of its arrival. If its time is over, ends it.
     *
     * @return false if there is no memory for it
     */
    public boolean add(Request request, BlockingCall call) {
        long now = group.loop().nowNanos();
        boolean isLimited = call.timeoutMs() != Command.Timeout.NONE && call.timeoutMs() < MAX_TIMEOUT_MS;
        if (isLimited && !call.hasDeadline) {
            call.hasDeadline = true;
            call.deadlineNanos = now + TimeUnit.MILLISECONDS.toNanos(call.timeoutMs());
        }
        RespValue end = call.end();
        if (end != null) {
            finish(request, call, end);
            return true;
        } else if (isLimited && call.deadlineNanos - now <= 0) {
            timeOut(request, call);
            return true;
        } else if (!memory.blockedClients.hasLastingRoomFor(request.bytes())) {
            return false;
        }
        memory.blockedClients.add(request.bytes());
        if (lines.isEmpty()) {
            state.observers().add(this);
        }
        for (DatabaseKey key : call.keys()) {
            KeyLine line = lines.computeIfAbsent(key, KeyLine::new);
            line.of(request).add(request);
            if (call.triedAtChange != changes) {
                mark(line); // Something may have come since the request was executed.
            }
        }
        call.isWaiting = true;
        size.incrementAndGet();
        setAlarm(call);
        if (isLimited) {
            call.timer = group.loop().schedule(call.deadlineNanos - now, () -> {
                remove(request, call);
                timeOut(request, call);
            });
        }
        return true;
    }

    /** Lets the time at which a command may become ready count as a change of its keys. */
    private void setAlarm(BlockingCall call) {
        long ms = call.readyInMs(view(call.database()));
        if (ms < MAX_TIMEOUT_MS) {
            call.alarm = group.loop().schedule(TimeUnit.MILLISECONDS.toNanos(Math.max(ms, LEAST_ALARM_MS)), () -> {
                changes++;
                Arrays.stream(call.keys()).forEach(key -> mark(Objects.requireNonNull(lines.get(key))));
                setAlarm(call);
            });
        }
    }

    /** Ends a request whose time is over. A request that always had others before it gets its only chance now. */
    private void timeOut(Request request, BlockingCall call) {
        if (call.hasFoundNothing) {
            finish(request, call, BlockingCall.TIMED_OUT);
        } else {
            execute.accept(request);
        }
    }

    private void finish(Request request, BlockingCall call, RespValue reply) {
        if (call.isRepeated()) {
            execute.accept(request);
        } else {
            request.replyWith(reply);
        }
    }

    /** Replies to a request whose {@link BlockingCall#end()} was set. A request that is being executed waits for its result first. */
    public void end(Request request, BlockingCall call) {
        RespValue end = call.end();
        if (end != null && call.isWaiting) {
            remove(request, call);
            finish(request, call, end);
        }
    }

    /** Removes and returns all waiting requests. The client that has waited longest is first. */
    public List<Request> removeAll() {
        return removeIf(request -> true);
    }

    /** Like {@link #removeAll}, for some of them. */
    public List<Request> removeIf(Predicate<Request> condition) {
        Set<Request> all = new TreeSet<>(KeyLine.ORDER);
        for (KeyLine line : lines.values()) {
            all.addAll(line.takers);
            all.addAll(line.readers);
        }
        List<Request> ordered = all.stream().filter(condition).toList();
        ordered.forEach(request -> remove(request, request.call()));
        return ordered;
    }

    private void remove(Request request, BlockingCall call) {
        call.isWaiting = false;
        size.decrementAndGet();
        memory.blockedClients.release(request.bytes());
        if (call.timer != null) {
            call.timer.cancel();
            call.timer = null;
        }
        if (call.alarm != null) {
            call.alarm.cancel();
            call.alarm = null;
        }
        for (DatabaseKey key : call.keys()) {
            KeyLine line = lines.get(key);
            if (line != null) {
                line.of(request).remove(request);
                dropIfEmpty(line);
            }
        }
        // The time in the line does not count as a delay.
        request.arrived(request.arrival(), group.loop().nowNanos());
        request.reply().continued();
    }

    private void dropIfEmpty(KeyLine line) {
        if (line.isEmpty() && lines.remove(line.key, line) && lines.isEmpty()) {
            state.observers().remove(this);
        }
    }

    /** Notes the result of a request that was executed after it had waited. */
    public void executed(BlockingCall call, boolean hasTaken) {
        KeyLine line = call.takesFrom == null
                ? null
                : lines.get(call.takesFrom); // A line exists while its requests are proposed.
        if (line != null) {
            line.ended(call, hasTaken);
            mark(line);
            countProposed(call, -1);
        }
    }

    /** Notes that a request was not executed after all. So it may try again without a change of its keys. */
    public void notExecuted(BlockingCall call) {
        executed(call, false);
        call.triedAtChange = -1;
    }

    /**
     * Puts a request that was not executed back into its line, and lets the lines pause for a moment.
     *
     * @return false if the request has not come from a line, or cannot wait there any longer
     */
    public boolean postpone(Request request, BlockingCall call) {
        if (call.takesFrom == null) {
            return false;
        }
        if (!isPaused) {
            isPaused = true;
            group.loop().schedule(TimeUnit.MILLISECONDS.toNanos(PAUSE_MS), () -> {
                isPaused = false;
                serve();
            });
        }
        notExecuted(call);
        return add(request, call);
    }

    private void countProposed(BlockingCall call, int more) {
        for (DatabaseKey key : call.keys()) {
            KeyLine line = Objects.requireNonNull(lines.get(key), "the line of a proposed request was dropped");
            line.proposed += more;
            dropIfEmpty(line);
        }
    }

    private void mark(KeyLine line) {
        if (!line.isChanged) {
            line.isChanged = true;
            changed.add(line);
            if (changed.size() == 1) {
                // Not at once: a transaction must end first, and all results of this loop iteration are to be known.
                group.loop().execute(this::serve);
            }
        }
    }

    private void serve() {
        if (isPaused) {
            return;
        }
        List<KeyLine> lookedAt = List.copyOf(changed);
        changed.clear();
        List<Request> ready = new ArrayList<>();
        for (KeyLine line : lookedAt) {
            line.isChanged = false;
            ready.addAll(takeReady(line));
        }
        ready.sort(KeyLine.ORDER); // A client may wait for several of the keys.
        ready.forEach(execute);
    }

    /** Removes and returns the requests that can succeed now. */
    private List<Request> takeReady(KeyLine line) {
        List<Request> ready = new ArrayList<>();
        for (Request request : List.copyOf(line.readers)) {
            if (mayTry(request) && isReady(request)) {
                ready.add(take(request));
            }
        }
        boolean exists = exists(line.key);
        if (!exists) {
            line.isUsedUp();
        }
        Command refused = null;
        for (Request request = line.takers.isEmpty() ? null : line.takers.first();
                request != null && line.mayTake();
                request = line.takers.higher(request)) {
            Command command = request.call().command();
            // If the key is absent, a command that was refused has nothing for other clients either.
            if (mayTry(request) && (exists || command != refused)) {
                if (isReady(request)) {
                    line.begins(request.call());
                    countProposed(request.call(), 1);
                    ready.add(take(request));
                } else {
                    refused = command;
                }
            }
        }
        return ready;
    }

    private boolean exists(DatabaseKey key) {
        try {
            return view(key.database()).contains(key.key());
        } catch (RuntimeException e) {
            return true; // The page is damaged. So a command that tries to use the key gets an error.
        }
    }

    private boolean mayTry(Request request) {
        BlockingCall call = request.call();
        return call.end() == null && call.triedAtChange != changes;
    }

    private boolean isReady(Request request) {
        BlockingCall call = request.call();
        boolean isReady = call.isReady(view(call.database()), true);
        call.hasFoundNothing |= !isReady && !state.engine().readAheadOfLog();
        return isReady;
    }

    private Request take(Request request) {
        request.call().triedAtChange = changes;
        remove(request, request.call());
        return request;
    }

    @Override
    public void executed(int database, Command command, byte[][] args, Set<Key> keys) {
        if (!BY_CONSUMERS.contains(command.spec().name())) {
            expired(database, keys);
        }
    }

    @Override
    public void expired(int database, Set<Key> keys) {
        for (Key key : keys) {
            KeyLine line = lines.get(new DatabaseKey(database, key));
            if (line != null) {
                changes++;
                mark(line);
            }
        }
    }

    @Override
    public void replaced(int database) {
        changes++;
        lines.values().stream().filter(line -> line.key.database() == database).forEach(this::mark);
    }
}
