package io.raftkv.coordinator.firstformat;

import io.raftkv.coordinator.wire.WireException;
import io.raftkv.coordinator.wire.WireReader;
import io.raftkv.coordinator.wire.WireWriter;
import io.raftkv.raft.session.SessionCommand;
import io.raftkv.raft.session.SessionLimits;
import io.raftkv.resp.RespValue;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The results of recent requests, as the first format kept them in the replicated state. They decide which commands of an old log were
 * repetitions, and had no effect.
 *
 * <p>Threads: one at a time.
 */
final class OldRequests {
    static final long TTL_MS = 120_000;

    static final int MAX_RESULTS = 128;
    private static final int MAX_CLIENTS = 20_000;

    /** In the order of the last access. */
    private final Map<Long, Client> clients = new LinkedHashMap<>(16, 0.75f, true);

    /** The sender of a request, and its number there. */
    record Id(long client, long sequence) {
        /** Returns whether a session of the present format can have these numbers. */
        boolean fitsSession() {
            return client != 0 && SessionCommand.areNumbers(sequence, sequence);
        }
    }

    private static final class Client {
        final TreeMap<Long, RespValue> results = new TreeMap<>();
        long lastUsedMs;
        long droppedUpTo;
    }

    /** Reads the part of an old state that contains the requests. */
    void read(WireReader in) {
        for (int left = in.i32(); left > 0; left--) {
            Client client = new Client();
            clients.put(in.i64(), client);
            client.lastUsedMs = in.i64();
            client.droppedUpTo = in.i64();
            for (int results = in.i32(); results > 0; results--) {
                client.results.put(in.i64(), result(in));
            }
        }
    }

    private static RespValue result(WireReader in) {
        int kind = in.u8();
        return switch (kind) {
            case 0 -> RespValue.simple(in.text());
            case 1 -> RespValue.error(in.text());
            case 2 -> RespValue.integer(in.i64());
            case 3 -> RespValue.bulk(in.array());
            case 4 -> RespValue.nil();
            case 5 -> array(in.list(OldRequests::result));
            case 6 -> new RespValue.MapValue(in.list(OldRequests::result));
            default -> throw new WireException("no result has the kind " + kind);
        };
    }

    /** A genesis record has a further field now. No other result has an array in its third place. */
    private static RespValue array(List<RespValue> items) {
        boolean isGenesis =
                items.size() == 3 && items.get(2) instanceof RespValue.Array && items.get(0) instanceof RespValue.Int;
        return isGenesis
                ? RespValue.array(items.get(0), items.get(1), items.get(2), RespValue.integer(OldState.NO_LEASE))
                : RespValue.array(items);
    }

    /** Writes a session for each client, in the form of a snapshot. It has the result with the highest number, and has acknowledged all others. */
    void writeSessions(WireWriter out) {
        List<Map.Entry<Long, Client>> kept = clients.entrySet().stream()
                .filter(client ->
                        new Id(client.getKey(), client.getValue().results.lastKey()).fitsSession())
                .sorted(Comparator.comparingLong(client -> client.getValue().lastUsedMs))
                .toList();
        SessionLimits limits = SessionLimits.DEFAULT;
        out.i32(0x524b5353).i32(1 << 16).i64(0); // "RKSS", version 1, and the last id.
        out.i32(limits.maxSessions())
                .i32(limits.maxResults())
                .i32(limits.maxResultBytes())
                .i64(limits.maxTotalBytes());
        out.i32(kept.size());
        for (Map.Entry<Long, Client> client : kept) {
            Map.Entry<Long, RespValue> last = client.getValue().results.lastEntry();
            out.i64(client.getKey()).i64(client.getValue().lastUsedMs).i64(last.getKey());
            out.u8(0).i32(1).i64(last.getKey()).reply(last.getValue()); // No label, and one result.
        }
    }

    /** Drops the clients that have been idle for too long. */
    void expire(long timeMs) {
        Iterator<Client> oldestFirst = clients.values().iterator();
        while (oldestFirst.hasNext() && oldestFirst.next().lastUsedMs < timeMs - TTL_MS) {
            oldestFirst.remove();
        }
    }

    /** Returns whether the old release executed a command with this id. */
    boolean isNew(Id id) {
        Client client = clients.get(id.client);
        return client == null
                ? clients.size() < MAX_CLIENTS
                : !client.results.containsKey(id.sequence) && id.sequence > client.droppedUpTo;
    }

    /** Stores the result of a new request. Returns whether no request of its client has a higher number. */
    boolean keep(Id id, long timeMs, RespValue result) {
        Client client = clients.computeIfAbsent(id.client, key -> new Client());
        client.lastUsedMs = timeMs;
        client.results.put(id.sequence, result);
        if (client.results.size() > MAX_RESULTS) {
            client.droppedUpTo = client.results.pollFirstEntry().getKey();
        }
        return client.results.lastKey() == id.sequence;
    }
}
