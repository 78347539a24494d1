package io.raftkv.transfer.mirror;

import io.raftkv.rdb.RdbRecord;
import io.raftkv.rdb.RdbStream;
import io.raftkv.rdb.RdbValue;
import io.raftkv.transfer.Inspection;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;

/**
 * Creates a stream with its groups by ordinary commands. XCLAIM makes only those entries pending that exist. So a pending entry that was deleted
 * has a placeholder until the end.
 *
 * <p>Threads: one.
 */
final class StreamCommands {
    private final byte[] key;
    private final boolean hasCounters;
    private final ValueCommands.Sender sender;
    private final List<RdbStream.Id> placeholders = new ArrayList<>();

    /** @param key must not exist */
    StreamCommands(byte[] key, Abilities abilities, ValueCommands.Sender sender) {
        this.key = key;
        this.hasCounters = abilities.rdbVersion() >= Abilities.REDIS_7;
        this.sender = sender;
    }

    /** Decodes each part twice, because all entries together would take much memory. */
    void create(List<RdbRecord.Value> parts) throws IOException {
        List<RdbStream.Group> groups = new ArrayList<>();
        for (RdbRecord.Value part : parts) {
            groups.addAll(decode(part).groups());
        }
        NavigableSet<RdbStream.Id> pending = new TreeSet<>();
        groups.forEach(group -> pending.addAll(group.pending().keySet()));

        // No other command creates a stream without entries.
        sender.send("XGROUP", "CREATE", key, "new", 0, "MKSTREAM");
        sender.send("XGROUP", "DESTROY", key, "new");
        long length = 0;
        for (RdbRecord.Value part : parts) {
            RdbStream stream = decode(part);
            for (RdbStream.Entry entry : stream.entries()) {
                pending.remove(entry.id());
                addPlaceholders(pending.headSet(entry.id()));
                List<Object> command = new ArrayList<>(List.of("XADD", key, entry.id()));
                command.addAll(entry.fields());
                sender.send(command.toArray());
                length++;
            }
            if (part.isLast()) {
                addPlaceholders(pending);
                setCounters(stream, length + placeholders.size());
            }
        }
        addGroups(groups);
        for (RdbStream.Id id : placeholders) {
            sender.send("XDEL", key, id);
        }
    }

    private static RdbStream decode(RdbRecord.Value part) throws IOException {
        return ((RdbValue.Stream) Inspection.decode(part)).stream();
    }

    /** Empties the set. */
    private void addPlaceholders(Set<RdbStream.Id> ids) throws IOException {
        for (RdbStream.Id id : ids) {
            sender.send("XADD", key, id, "", "");
            placeholders.add(id);
        }
        ids.clear();
    }

    private void setCounters(RdbStream stream, long length) throws IOException {
        if (hasCounters) {
            long added = Math.max(stream.added(), length);
            sender.send(
                    "XSETID", key, stream.lastId(), "ENTRIESADDED", added, "MAXDELETEDID", stream.highestDeletedId());
        } else {
            sender.send("XSETID", key, stream.lastId());
        }
    }

    /** @param groups a group is repeated if it has continued in the next part */
    private void addGroups(List<RdbStream.Group> groups) throws IOException {
        byte[] name = null;
        Map<RdbStream.Id, RdbStream.Pending> pending = new HashMap<>();
        for (RdbStream.Group group : groups) {
            if (!Arrays.equals(group.name(), name)) {
                name = group.name();
                pending.clear();
                Object[] create = {"XGROUP", "CREATE", key, name, group.lastId(), "ENTRIESREAD", group.read()};
                sender.send(hasCounters ? create : Arrays.copyOf(create, create.length - 2));
            }
            pending.putAll(group.pending());
            addDeliveries(group, pending);
        }
    }

    private void addDeliveries(RdbStream.Group group, Map<RdbStream.Id, RdbStream.Pending> pending) throws IOException {
        for (RdbStream.Consumer consumer : group.consumers()) {
            sender.send("XGROUP", "CREATECONSUMER", key, group.name(), consumer.name());
            for (RdbStream.Id id : consumer.pending()) {
                RdbStream.Pending entry = Objects.requireNonNull(pending.get(id));
                sender.send(
                        "XCLAIM",
                        key,
                        group.name(),
                        consumer.name(),
                        0,
                        id,
                        "TIME",
                        entry.deliveredMs(),
                        "RETRYCOUNT",
                        entry.deliveries(),
                        "FORCE",
                        "JUSTID");
            }
        }
        for (RdbStream.Id id : group.released()) {
            long deliveries = Objects.requireNonNull(pending.get(id)).deliveries();
            sender.send("XNACK", key, group.name(), "FAIL", "IDS", 1, id, "RETRYCOUNT", deliveries, "FORCE");
        }
    }
}
