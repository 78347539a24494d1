package io.raftkv.transfer.backup;

import static io.raftkv.transfer.ServerLink.word;

import io.raftkv.protocol.Feature;
import io.raftkv.protocol.Fence;
import io.raftkv.resp.RespValue;
import io.raftkv.transfer.Capacity;
import io.raftkv.transfer.ClusterServers;
import io.raftkv.transfer.TransferListener;
import io.raftkv.transfer.Uploader;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Brings users, settings and services back. They go through the commands with which clients change them, and so need the same rights. What
 * exists is kept, or replaced. Counters only rise.
 *
 * <p>Threads: one.
 */
final class CoordinatorRestore implements AutoCloseable {
    private final TransferListener listener;
    private final CoordinatorBackup backup;
    private final ClusterServers cluster;
    private final Uploader coordinator;
    private final RestoreOptions options;
    private final UserRestore users;
    private final List<String> kept = new ArrayList<>();
    /** The policies that were written. */
    private Map<String, String> policies = Map.of();

    /** Throws if the cluster cannot keep this state. Changes nothing. */
    CoordinatorRestore(TransferListener listener, StoredBackup stored, ClusterServers cluster, RestoreOptions options)
            throws IOException {
        this.listener = listener;
        this.backup = Objects.requireNonNull(stored.coordinator());
        this.cluster = cluster;
        this.options = options;
        Capacity capacity = Capacity.of(cluster);
        if (!Feature.TRANSFERS.isIn(capacity.level())) {
            throw refusal("restoring them " + capacity.needsLevel());
        }
        this.coordinator = new Uploader(cluster.coordinator());
        try {
            users = new UserRestore(
                    listener,
                    cluster,
                    coordinator,
                    stored,
                    CoordinatorBackup.of(coordinator).users(),
                    options);
            if (users.writes() && "".equals(cluster.setting("peerKey"))) {
                throw new IOException("users need a cluster with a peer key");
            }
        } catch (IOException e) {
            coordinator.close();
            throw refusal(String.valueOf(e.getMessage()));
        }
    }

    private IOException refusal(String why) {
        return new IOException(
                "the backup has " + backup + ", and " + why + ". Nothing was changed; --keys-only leaves them out");
    }

    /** Precedes the keys. It restores the eviction policies, because they decide which keys a full cluster keeps. */
    void begin(Map<String, String> saved) throws IOException {
        users.begin();
        if (options.hasSettings()) {
            policies = missingPolicies(saved, CoordinatorBackup.of(coordinator).settings());
            restoreSettings(policies);
        }
    }

    private Map<String, String> missingPolicies(Map<String, String> saved, Map<String, String> present) {
        Map<String, String> missing = missing("setting ", select(saved, true), present);
        if (options.replaces() || missing.isEmpty() || select(present, true).isEmpty()) {
            return missing;
        }
        kept.add("the eviction policies");
        return Map.of();
    }

    /** Returns the policies, or the other settings. */
    private static Map<String, String> select(Map<String, String> all, boolean arePolicies) {
        Map<String, String> settings = new TreeMap<>(all);
        settings.keySet().removeIf(name -> isPolicy(name) != arePolicies);
        return settings;
    }

    /** Reports what {@link #begin} and {@link #run} would change. */
    void preview(Map<String, String> saved) throws IOException {
        if (options.hasSettings()) {
            CoordinatorBackup present = CoordinatorBackup.of(coordinator);
            Map<String, String> settings = new TreeMap<>(missingPolicies(saved, present.settings()));
            settings.putAll(missing("setting ", select(saved, false), present.settings()));
            int slots = 0;
            for (String service : backup.services().keySet()) {
                slots += missingSlots(service, slotsOf(present, service)).size();
            }
            listener.result(String.format(
                    Locale.ROOT,
                    "coordinator: would write %,d slots of services and %,d settings%s%s",
                    slots,
                    settings.size(),
                    settings.isEmpty() ? "" : ": " + String.join(", ", settings.keySet()),
                    describeKept("would keep")));
        }
        users.report(false);
    }

    /** Restores all the rest, and reports the result. */
    void run() throws IOException {
        if (options.hasSettings()) {
            restoreSettingsAndServices();
            listener.result("coordinator: restored " + backup.withoutUsers() + describeKept("kept"));
        }
        users.run();
        users.report(true);
    }

    /** Writes them, and reads them again. */
    private void restoreSettingsAndServices() throws IOException {
        CoordinatorBackup before = CoordinatorBackup.of(coordinator);
        raiseCounters();
        Map<String, Map<Integer, CoordinatorBackup.Slot>> slots = new TreeMap<>();
        for (String service : backup.services().keySet()) {
            slots.put(service, restoreSlots(service, slotsOf(before, service)));
        }
        Map<String, String> settings = missing("setting ", select(backup.settings(), false), before.settings());
        restoreSettings(settings);
        settings.putAll(policies);
        CoordinatorBackup after = CoordinatorBackup.of(coordinator);
        require(after.settings().entrySet().containsAll(settings.entrySet()), "the settings");
        for (Map.Entry<String, Map<Integer, CoordinatorBackup.Slot>> service : slots.entrySet()) {
            require(
                    slotsOf(after, service.getKey())
                            .entrySet()
                            .containsAll(service.getValue().entrySet()),
                    "the slots of service " + service.getKey());
        }
    }

    private String describeKept(String verb) {
        return kept.isEmpty()
                ? ""
                : String.format(
                        Locale.ROOT,
                        "; %s %,d that differ, such as %s (--replace replaces them)",
                        verb,
                        kept.size(),
                        kept.get(0));
    }

    /** A mix of two clusters' policies could evict the keys of a database that each of them protects. */
    private static boolean isPolicy(String setting) {
        return setting.startsWith("maxmemory-policy");
    }

    private static void require(boolean isStored, String what) throws IOException {
        if (!isStored) {
            throw new IOException(what + " differ from the backup after they were written; repeat the command");
        }
    }

    /** Returns what has to be written. */
    private <K, V> Map<K, V> missing(String kind, Map<K, V> wanted, Map<K, V> present) {
        Map<K, V> missing = new LinkedHashMap<>();
        wanted.forEach((name, value) -> {
            if (!value.equals(present.get(name))) {
                if (options.replaces() || !present.containsKey(name)) {
                    missing.put(name, value);
                } else {
                    kept.add(kind + name);
                }
            }
        });
        return missing;
    }

    private void raiseCounters() throws IOException {
        List<String> command = new ArrayList<>(
                List.of("BACKUP.COUNTERS", Long.toString(backup.token()), Long.toString(backup.event())));
        backup.services().forEach((name, service) -> command.addAll(List.of(name, Integer.toString(service.epoch()))));
        coordinator.call(0, command.toArray(String[]::new));
    }

    private static Map<Integer, CoordinatorBackup.Slot> slotsOf(CoordinatorBackup state, String service) {
        return state.services()
                .getOrDefault(service, new CoordinatorBackup.Service(0, Map.of()))
                .slots();
    }

    /** Returns the slots that have to be written. */
    private Map<Integer, CoordinatorBackup.Slot> missingSlots(
            String service, Map<Integer, CoordinatorBackup.Slot> present) throws IOException {
        Map<Integer, CoordinatorBackup.Slot> slots =
                missing("service " + service + ", slot ", slotsOf(backup, service), present);
        for (RespValue slot :
                coordinator.call(0, "SLOT.LIST", service).asList().get(1).asList()) {
            List<RespValue> row = slot.asList();
            boolean belongsToSession = row.get(3).asLong() != 0;
            if (belongsToSession && slots.remove((int) row.get(0).asLong()) != null) {
                kept.add("service " + service + ", slot " + row.get(0).asLong() + " of a running program");
            }
        }
        slots.replaceAll((index, slot) -> withHigherFence(slot, present.get(index)));
        return slots;
    }

    /** Returns the slots that were written. */
    private Map<Integer, CoordinatorBackup.Slot> restoreSlots(
            String service, Map<Integer, CoordinatorBackup.Slot> present) throws IOException {
        Map<Integer, CoordinatorBackup.Slot> slots = missingSlots(service, present);
        for (Map.Entry<Integer, CoordinatorBackup.Slot> slot : slots.entrySet()) {
            List<byte[]> command = new ArrayList<>(List.of(
                    word("SETSLOT"),
                    word(service),
                    word(slot.getKey()),
                    Base64.getDecoder().decode(slot.getValue().text())));
            Fence fence = slot.getValue().fence();
            if (fence != null) {
                command.addAll(List.of(word("FENCE"), word(fence.generation()), word(fence.term())));
            }
            coordinator.require(0, command.toArray(byte[][]::new));
        }
        coordinator.finish();
        return slots;
    }

    /** A lower fence would let a former leader write again. */
    private static CoordinatorBackup.Slot withHigherFence(
            CoordinatorBackup.Slot slot, CoordinatorBackup.@Nullable Slot present) {
        Fence held = present == null ? null : present.fence();
        return held != null && (slot.fence() == null || held.compareTo(slot.fence()) > 0)
                ? new CoordinatorBackup.Slot(slot.text(), held)
                : slot;
    }

    private void restoreSettings(Map<String, String> settings) throws IOException {
        if (!settings.isEmpty()) {
            List<String> command = new ArrayList<>(List.of("CONFIG", "SET"));
            settings.forEach((name, value) -> command.addAll(List.of(name, value)));
            cluster.ask(server -> server.call(command.toArray(String[]::new)));
        }
    }

    @Override
    public void close() {
        coordinator.close();
    }
}
