package io.raftkv.protocol;

import io.raftkv.config.HostPort;
import io.raftkv.resp.Fields;
import io.raftkv.resp.RespValue;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Reads and writes the ids of servers and nodes, which are unsigned hexadecimal numbers in RESP.
 *
 * <p>Threads: any; no state.
 */
public final class ServerId {
    private ServerId() {}

    static long of(RespValue reply) {
        return Long.parseUnsignedLong(reply.asText(), 16);
    }

    static RespValue toReply(long id) {
        return RespValue.bulk(Long.toHexString(id));
    }

    /** Reads {@code {address: id, ...}}. The addresses are returned in their normal form. */
    public static SortedMap<String, Long> byAddress(RespValue reply) {
        SortedMap<String, Long> servers = new TreeMap<>();
        reply.asMap()
                .forEach((address, id) -> servers.put(HostPort.parse(address).toString(), of(id)));
        return servers;
    }

    /** Returns the form that {@link #byAddress} reads. */
    public static RespValue toReply(Map<String, Long> servers) {
        Fields fields = new Fields();
        servers.forEach((address, id) -> fields.add(address, toReply(id)));
        return fields.toReply();
    }
}
