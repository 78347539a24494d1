package io.raftkv.coordinator.service;

import io.raftkv.raft.EventLoop;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Sends the heartbeats of the sessions on this node to the leader. No request waits for the reply to an earlier one. Heartbeats that arrive
 * within a few milliseconds after a request share the next one, so the rate of requests does not grow with the sessions.
 *
 * <p>Threads: the group's loop.
 */
final class Heartbeats {
    private static final RespValue PONG = RespValue.simple("PONG");

    private static final long BATCH_NANOS = 5_000_000;

    private final EventLoop loop;
    /** Sends heartbeats of sessions to the leader, which replies with the sessions that have ended. */
    private final BiConsumer<List<Long>, Consumer<RespValue>> leader;

    private TreeMap<Long, List<Consumer<RespValue>>> waiting = new TreeMap<>();
    private long sentNanos;

    Heartbeats(EventLoop loop, BiConsumer<List<Long>, Consumer<RespValue>> leader) {
        this.loop = loop;
        this.leader = leader;
        sentNanos = loop.nowNanos() - BATCH_NANOS;
    }

    /** Calls {@code done} with PONG when the leader has noted the heartbeat, or with an error if the session has ended. */
    void add(long session, Consumer<RespValue> done) {
        boolean isPlanned = !waiting.isEmpty();
        waiting.computeIfAbsent(session, id -> new ArrayList<>()).add(done);
        if (isPlanned) {
            return;
        }
        long pauseNanos = sentNanos + BATCH_NANOS - loop.nowNanos();
        if (pauseNanos > 0) {
            loop.schedule(pauseNanos, this::send);
        } else {
            send();
        }
    }

    private void send() {
        TreeMap<Long, List<Consumer<RespValue>>> sent = waiting;
        waiting = new TreeMap<>();
        sentNanos = loop.nowNanos();
        leader.accept(List.copyOf(sent.keySet()), reply -> {
            Set<Long> ended = reply.isError()
                    ? Set.of()
                    : reply.asList().stream().map(RespValue::asLong).collect(Collectors.toSet());
            sent.forEach((session, all) -> {
                RespValue result = reply.isError() ? reply : ended.contains(session) ? expired(session) : PONG;
                all.forEach(done -> done.accept(result));
            });
        });
    }

    private static RespValue expired(long session) {
        return RespValue.error("SESSIONEXPIRED session " + session + " has ended; open a new one");
    }
}
