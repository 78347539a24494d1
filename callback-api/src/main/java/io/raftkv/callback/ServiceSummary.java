package io.raftkv.callback;

import io.raftkv.resp.RespValue;
import java.util.List;

/**
 * What a service has in the coordinator.
 *
 * @param name of the service
 * @param sessions the number of its clients
 * @param members the number of addresses that they have joined with
 * @param slots the number of slots that have a text
 * @param locks the number of locks that are held
 * @param waiting the number of claims that wait for a lock or a leadership
 * @param leaders ordered by name
 */
public record ServiceSummary(
        String name, int sessions, int members, int slots, int locks, int waiting, List<Holder> leaders) {
    /** Copies the list. */
    public ServiceSummary {
        leaders = List.copyOf(leaders);
    }

    /** Reads a row of the reply to {@code SERVICE.LIST}. */
    public static ServiceSummary of(RespValue reply) {
        List<RespValue> row = reply.asRow(7);
        return new ServiceSummary(
                row.get(0).asText(),
                row.get(1).asInt(),
                row.get(2).asInt(),
                row.get(3).asInt(),
                row.get(4).asInt(),
                row.get(5).asInt(),
                row.get(6).asList(Holder::of));
    }
}
