package io.raftkv.transfer.backup;

import static io.raftkv.transfer.backup.JsonFields.list;
import static io.raftkv.transfer.backup.JsonFields.map;
import static io.raftkv.transfer.backup.JsonFields.number;
import static io.raftkv.transfer.backup.JsonFields.text;

import io.raftkv.overview.Json;
import io.raftkv.protocol.AcrossSlots;
import io.raftkv.protocol.Fence;
import io.raftkv.protocol.SettingValues;
import io.raftkv.protocol.SharedPolicy;
import io.raftkv.resp.Fields;
import io.raftkv.resp.RespValue;
import io.raftkv.transfer.Uploader;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * What a backup keeps of the coordinator, and its file. Sessions are not kept, and neither is what ends with them: members, claims, and slots
 * that have an owner.
 *
 * @param token the last fencing token of an election or lock
 * @param event the highest number of an event, and so of the version of a slot
 * @param users the line of each user that a client has changed, as in {@code ACL LIST}
 * @param settings those of the cluster that a client has set
 * @param isSharedPolicyChosen whether a database is shared, and its override counts in full, see {@link SharedPolicy#isChosen}
 */
public record CoordinatorBackup(
        long token,
        long event,
        Map<String, String> users,
        Map<String, String> settings,
        boolean isSharedPolicyChosen,
        Map<String, Service> services) {
    static final String NAME = "coordinator.json";

    /** Ends the message about a coordinator that runs, but does not give its state. */
    static final String REMEDY =
            ". If ACL or CONFIG is disabled or forbidden, add --peer-key FILE; to do without them, add --keys-only";

    /** Only a file with {@link #SHARED_POLICY_CHOSEN} has this format. The others have format 1, and do not name it. */
    private static final long FORMAT = 2;

    private static final String SHARED_POLICY_CHOSEN = "shared-policy-chosen";

    /** Drops the number of the shared database. Servers trust it, so only the sharing itself may store it. */
    public CoordinatorBackup {
        settings = new TreeMap<>(settings);
        settings.remove(AcrossSlots.SETTING);
    }

    /** A service with its slots by index. */
    record Service(int epoch, Map<Integer, Slot> slots) {}

    /** @param text in Base64, because it may have any bytes */
    record Slot(String text, @Nullable Fence fence) {}

    /** Reads the present state. */
    static CoordinatorBackup of(Uploader coordinator) throws IOException {
        Fields state = Fields.of(coordinator.call(0, "BACKUP.STATE"));
        Set<String> stored = Set.copyOf(state.list("users", RespValue::asText));
        Map<String, String> users = new TreeMap<>();
        for (RespValue line : stored.isEmpty()
                ? List.<RespValue>of()
                : coordinator.call(0, "ACL", "LIST").asList()) {
            String name = line.asText().split(" ", 3)[1];
            if (stored.contains(name)) {
                users.put(name, line.asText());
            }
        }
        Map<String, Service> services = new TreeMap<>();
        for (List<RespValue> service : state.list("services", RespValue::asList)) {
            if (service.get(0).asText().equals(UserRestore.SERVICE)) {
                continue;
            }
            Map<Integer, Slot> slots = new TreeMap<>();
            for (RespValue slot : service.get(2).asList()) {
                List<RespValue> row = slot.asList();
                slots.put(
                        (int) row.get(0).asLong(),
                        new Slot(
                                Base64.getEncoder().encodeToString(((RespValue.Bulk) row.get(1)).bytes()),
                                row.size() > 2
                                        ? new Fence(
                                                row.get(2).asLong(), row.get(3).asLong())
                                        : null));
            }
            services.put(
                    service.get(0).asText(), new Service((int) service.get(1).asLong(), slots));
        }
        SettingValues settings = SettingValues.of(state.get("settings"));
        return new CoordinatorBackup(
                state.number("token"),
                state.number("event"),
                users,
                settings.values(),
                settings.values().containsKey(AcrossSlots.SETTING)
                        && settings.isChosenSinceSources(SharedPolicy.OVERRIDES),
                services);
    }

    /** Returns the text of the file. */
    String toJson() {
        Map<String, Object> named = new TreeMap<>();
        services.forEach((name, service) -> {
            List<Map<String, Object>> slots = new ArrayList<>();
            service.slots.forEach((index, slot) -> {
                Map<String, Object> fields = new TreeMap<>(Map.of("index", index, "text", slot.text));
                if (slot.fence != null) {
                    fields.putAll(Map.of("generation", slot.fence.generation(), "term", slot.fence.term()));
                }
                slots.add(fields);
            });
            named.put(name, new TreeMap<>(Map.of("epoch", service.epoch, "slots", slots)));
        });
        Map<String, Object> all = new TreeMap<>(
                Map.of("token", token, "event", event, "users", users, "settings", settings, "services", named));
        if (isSharedPolicyChosen) {
            all.put("format", FORMAT);
            all.put(SHARED_POLICY_CHOSEN, true);
        }
        return Json.of(all) + "\n";
    }

    /** Reads the text of the file. */
    static CoordinatorBackup parse(String json) throws IOException {
        Map<?, ?> all = map(Json.parse(json));
        if (all.containsKey("format") && number(all, "format") > FORMAT) {
            throw new IOException(
                    NAME + " has the format " + all.get("format") + "; this release reads 1 to " + FORMAT);
        }
        Map<String, Service> services = new TreeMap<>();
        map(all.get("services")).forEach((name, service) -> {
            Map<Integer, Slot> slots = new TreeMap<>();
            for (Object slot : list(map(service), "slots")) {
                Map<?, ?> fields = map(slot);
                Fence fence = fields.containsKey("term")
                        ? new Fence(number(fields, "generation"), number(fields, "term"))
                        : null;
                slots.put((int) number(fields, "index"), new Slot(text(fields, "text"), fence));
            }
            services.put(String.valueOf(name), new Service((int) number(map(service), "epoch"), slots));
        });
        return new CoordinatorBackup(
                number(all, "token"),
                number(all, "event"),
                texts(map(all.get("users"))),
                texts(map(all.get("settings"))),
                Boolean.TRUE.equals(all.get(SHARED_POLICY_CHOSEN)),
                services);
    }

    private static Map<String, String> texts(Map<?, ?> map) {
        Map<String, String> texts = new TreeMap<>();
        map.keySet().forEach(name -> texts.put(String.valueOf(name), text(map, String.valueOf(name))));
        return texts;
    }

    /** Says how much there is. The lines of users are secret. */
    @Override
    public String toString() {
        return String.format(Locale.ROOT, "%,d users, %s", users.size(), withoutUsers());
    }

    /** Says how many settings and slots there are. */
    String withoutUsers() {
        return String.format(
                Locale.ROOT,
                "%,d settings, %,d slots of %,d services",
                settings.size(),
                services.values().stream()
                        .mapToInt(service -> service.slots.size())
                        .sum(),
                services.size());
    }
}
