package io.raftkv.service;

import io.raftkv.config.HostPort;
import io.raftkv.raft.Configuration;
import io.raftkv.raft.ReplicaId;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The members that a service should have, and their addresses. The log decides each version, and the leader changes the Raft group to
 * match it. Members and clients pass it on outside the log too, because they need the addresses to reach the log.
 *
 * @param serviceId random; chosen when the service is founded
 * @param version 1 at the founding
 * @param members also the removed ones: a member that leaves still needs messages, and its id never returns
 */
record Roster(long serviceId, long version, List<Member> members) {
    enum Part {
        VOTER,
        READONLY,
        REMOVED
    }

    /** @param id the server id in its data folder */
    record Member(long id, HostPort address, Part part) {
        Member {
            checked(address);
            if (id == 0) {
                throw new IllegalArgumentException("0 is not the id of a member");
            }
        }

        /** Returns its replica in a configuration, or else the one with which it joins. Only a recovery raises the incarnation. */
        ReplicaId replicaIn(Configuration configuration) {
            return configuration.members().stream()
                    .filter(replica -> replica.server() == id)
                    .findFirst()
                    .orElse(new ReplicaId(id, 1));
        }

        boolean votesIn(Configuration configuration) {
            return configuration.isVoter(replicaIn(configuration));
        }

        Member as(Part other) {
            return new Member(id, address, other);
        }

        Member at(HostPort other) {
            return new Member(id, other, part);
        }
    }

    Roster {
        members = List.copyOf(members);
        if (members.stream().map(Member::id).distinct().count() < members.size()
                || members.stream().noneMatch(member -> member.part() == Part.VOTER)) {
            throw new IllegalArgumentException("a service needs a voter, and each member once");
        }
    }

    static HostPort checked(HostPort address) {
        if (address.port() == 0 || address.isWildcard()) {
            throw new IllegalArgumentException("the other members cannot reach a member at " + address);
        }
        return address;
    }

    @Nullable
    Member find(long id) {
        // No stream, because this runs for each Raft message.
        for (Member member : members) {
            if (member.id() == id) {
                return member;
            }
        }
        return null;
    }

    /** Returns the members that are not removed. */
    List<Member> active() {
        return members.stream().filter(member -> member.part() != Part.REMOVED).toList();
    }

    Set<HostPort> addresses() {
        return active().stream().map(Member::address).collect(Collectors.toCollection(LinkedHashSet::new));
    }

    List<Member> voters() {
        return members.stream().filter(member -> member.part() == Part.VOTER).toList();
    }

    /** Returns whether the member with this id has this address. */
    boolean lists(long id, HostPort address) {
        Member member = find(id);
        return member != null && member.address().equals(address);
    }

    /** Returns the next version. */
    Roster next(List<Member> changed) {
        return new Roster(serviceId, version + 1, changed);
    }

    /**
     * Returns the members as far as a configuration allows them. A recovery changes the configuration alone: it retires the lost members,
     * and its only voter may be a read-only member, or one that was leaving.
     */
    List<Member> allowedBy(Configuration configuration) {
        Predicate<Member> isLost = member -> !configuration.permits(member.replicaIn(configuration));
        boolean hasNoVoter = voters().stream().allMatch(isLost);
        List<Member> allowed = new ArrayList<>();
        for (Member member : members) {
            if (isLost.test(member)) {
                allowed.add(member.as(Part.REMOVED));
            } else if (member.votesIn(configuration) && (member.part() == Part.READONLY || hasNoVoter)) {
                allowed.add(member.as(Part.VOTER));
            } else {
                allowed.add(member);
            }
        }
        return allowed;
    }

    /**
     * Returns whether this roster can come after a configuration. That of a lost member cannot, whatever its version: it keeps members
     * that the recovery has retired, or lacks those that were added since.
     */
    boolean canFollow(Configuration configuration) {
        return active().stream().allMatch(member -> configuration.permits(member.replicaIn(configuration)))
                && configuration.members().stream().allMatch(replica -> find(replica.server()) != null);
    }

    /** Returns the next version, with a new or changed member at the end. */
    Roster with(Member changed) {
        List<Member> next = new ArrayList<>(members);
        next.removeIf(member -> member.id() == changed.id());
        next.add(changed);
        return next(next);
    }

    boolean isNewerThan(Roster other) {
        return serviceId == other.serviceId && version > other.version;
    }

    RespValue toValue() {
        List<RespValue> rows = members.stream()
                .map(member -> RespValue.array(
                        RespValue.integer(member.id()),
                        RespValue.bulk(member.address().toString()),
                        RespValue.bulk(member.part().name())))
                .toList();
        return RespValue.array(RespValue.integer(serviceId), RespValue.integer(version), RespValue.array(rows));
    }

    static Roster of(RespValue value) {
        List<RespValue> columns = value.asRow(3);
        return new Roster(
                columns.get(0).asLong(), columns.get(1).asLong(), columns.get(2).asList(member -> {
                    List<RespValue> row = member.asRow(3);
                    return new Member(
                            row.get(0).asLong(),
                            HostPort.parse(row.get(1).asText()),
                            Part.valueOf(row.get(2).asText()));
                }));
    }

    byte[] toBytes() {
        return toValue().toBytes();
    }

    static Roster ofBytes(byte[] bytes) {
        return of(RespValue.ofBytes(bytes));
    }
}
