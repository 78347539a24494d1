package io.raftkv.overview;

import io.raftkv.callback.Holder;
import io.raftkv.callback.ServiceSummary;
import io.raftkv.callback.Slot;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The fields of services in JSON, for {@code ctl} and the dashboard. Ids of sessions are hexadecimal, as in {@code ctl members}.
 *
 * <p>Threads: any; no state.
 */
public final class ServiceFields {
    private ServiceFields() {}

    /** Returns a new map. */
    public static Map<String, Object> of(ServiceSummary service) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("name", service.name());
        fields.put("sessions", service.sessions());
        fields.put("memberCount", service.members());
        fields.put("slotCount", service.slots());
        fields.put("lockCount", service.locks());
        fields.put("waiting", service.waiting());
        fields.put("leaders", service.leaders().stream().map(ServiceFields::of).toList());
        return fields;
    }

    /** Returns what a summary only counts. */
    public static Map<String, Object> of(List<String> members, List<Holder> locks, List<Slot> slots) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("members", members);
        fields.put("locks", locks.stream().map(ServiceFields::of).toList());
        fields.put("slots", slots.stream().map(ServiceFields::of).toList());
        return fields;
    }

    public static Map<String, Object> of(Holder holder) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("name", holder.name());
        fields.put("label", holder.label());
        fields.put("token", holder.token());
        fields.put("session", Long.toHexString(holder.session()));
        return fields;
    }

    public static Map<String, Object> of(Slot slot) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("index", slot.index());
        fields.put("text", slot.text());
        fields.put("version", slot.version());
        if (slot.owner() != 0) {
            fields.put("owner", Long.toHexString(slot.owner()));
        }
        return fields;
    }
}
