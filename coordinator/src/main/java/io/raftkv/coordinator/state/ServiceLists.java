package io.raftkv.coordinator.state;

import io.raftkv.protocol.ShardRouting;
import io.raftkv.raft.Bytes;
import io.raftkv.resp.Fields;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;

/**
 * Reads the services. A list that has events begins with the number of the last one, so that a client can continue it without a gap.
 *
 * <p>Threads: the group's event loop.
 */
public final class ServiceLists {
    private final StateData data;
    private final Function<String, RespValue> addresses;

    /** @param addresses returns those of the members of a service */
    ServiceLists(StateData data, Function<String, RespValue> addresses) {
        this.data = data;
        this.addresses = addresses;
    }

    private Service service(String name) {
        return Objects.requireNonNullElseGet(data.services.get(name), () -> new Service(0));
    }

    /** Returns the number of the last event of a service. */
    public long lastEvent(String name) {
        return service(name).events().lastSeq();
    }

    /** Returns whether the last event of a service is a new text of a slot. */
    public boolean endsWithSlotWrite(String name) {
        return service(name).events().endsWith(Event.Kind.SLOT);
    }

    private RespValue atLastEvent(String name, List<RespValue> rows) {
        return RespValue.array(RespValue.integer(lastEvent(name)), RespValue.array(rows));
    }

    /** Replies to {@code SLOT.GET}. */
    public RespValue slot(String name, int index) {
        return service(name).slots.row(index);
    }

    /** Replies to {@code SLOT.LIST}. */
    public RespValue slots(String name, int count) {
        return atLastEvent(name, service(name).slots.rows(count));
    }

    /** Replies to {@code MEMBER.LIST}. */
    public RespValue members(String name) {
        return atLastEvent(name, addresses.apply(name).asList());
    }

    /** Replies to {@code MEMBER.LIST service WITHDATA}. */
    public RespValue membersWithData(String name) {
        return atLastEvent(name, addresses.apply(name).asList(address -> {
            ServiceSession newest = data.newestAt(name, Bytes.wrap(((RespValue.Bulk) address).bytes()));
            ServiceSession.Member member =
                    Objects.requireNonNull(Objects.requireNonNull(newest).member());
            return RespValue.array(address, RespValue.bulk(member.data().toArray()));
        }));
    }

    /** Replies to {@code QUEUE.LIST}. */
    public RespValue claims(String name, Role role) {
        return RespValue.array(service(name).roles.claims(role));
    }

    /** Replies to {@code LEADER.LIST}. */
    public RespValue leaders(String name) {
        return atLastEvent(name, leaderRows(service(name)));
    }

    /** The leader by epoch has the empty name, and its epoch as token. */
    private List<RespValue> leaderRows(Service service) {
        List<RespValue> rows = new ArrayList<>();
        ServiceSession byEpoch = data.sessions.get(service.leader());
        if (byEpoch != null) {
            rows.add(Service.holderRow("", byEpoch.address(), service.epoch(), byEpoch.id()));
        }
        rows.addAll(service.roles.holders(true));
        return rows;
    }

    /** Replies to {@code LOCK.LIST}. */
    public RespValue locks(String name) {
        return RespValue.array(service(name).roles.holders(false));
    }

    /** Replies to {@code BACKUP.STATE}. The rules of the users are not contained: {@code ACL LIST} has rights of its own. */
    public RespValue forBackup() {
        long lastEvent = data.lastRemovedEvent;
        List<RespValue> services = new ArrayList<>();
        for (Map.Entry<String, Service> named : data.services.entrySet()) {
            Service service = named.getValue();
            lastEvent = Math.max(lastEvent, service.events().lastSeq());
            if (!service.isBlank() && !named.getKey().equals(ShardRouting.SERVICE)) {
                services.add(RespValue.array(
                        RespValue.bulk(named.getKey()),
                        RespValue.integer(service.epoch()),
                        RespValue.array(service.slots.lastingRows())));
            }
        }
        return new Fields()
                .add("token", data.lastToken)
                .add("event", lastEvent)
                .add("users", data.users.lines().keySet(), RespValue::bulk)
                .add("settings", data.settings.ofClients().toReply())
                .add("services", RespValue.array(services))
                .toReply();
    }

    /** Replies to {@code SERVICE.LIST}. Leaves out the names that are free for other services. */
    public RespValue services() {
        Map<String, List<ServiceSession>> sessions = new HashMap<>();
        data.sessions.values().forEach(session -> sessions.computeIfAbsent(session.service(), name -> new ArrayList<>())
                .add(session));
        List<RespValue> rows = new ArrayList<>();
        data.services.forEach((name, service) -> {
            if (sessions.containsKey(name) || !service.isBlank()) {
                rows.add(serviceRow(name, service, sessions.getOrDefault(name, List.of())));
            }
        });
        return RespValue.array(rows);
    }

    private RespValue serviceRow(String name, Service service, List<ServiceSession> sessions) {
        long members = sessions.stream()
                .filter(session -> session.member() != null)
                .map(ServiceSession::address)
                .distinct()
                .count();
        return RespValue.array(
                RespValue.bulk(name),
                RespValue.integer(sessions.size()),
                RespValue.integer(members),
                RespValue.integer(service.slots.count()),
                RespValue.integer(service.roles.locks()),
                RespValue.integer(service.roles.waiting()),
                RespValue.array(leaderRows(service)));
    }
}
