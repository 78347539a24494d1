package io.raftkv.service;

import io.raftkv.config.HostPort;
import io.raftkv.resp.RespTypeException;
import io.raftkv.resp.RespValue;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The reply of a member to {@code STATUS}.
 *
 * @param service the name in its {@link Codecs}
 * @param process random for each start; 0 from release 0.4
 * @param generation rises with each recovery from a lost majority; 0 from release 0.4
 * @param codecs the versions of its codecs, ascending
 * @param oldestInLog see {@link StatusRow#oldestInLog}
 * @param leader null if it knows none
 * @param roster null while it belongs to no service
 */
record Report(
        String service,
        long id,
        long process,
        long generation,
        MemberStatus.State state,
        long appliedIndex,
        List<Integer> codecs,
        int oldestInLog,
        String problem,
        @Nullable HostPort leader,
        @Nullable Roster roster) {

    RespValue toValue() {
        return RespValue.map(
                RespValue.bulk("service"),
                RespValue.bulk(service),
                RespValue.bulk("id"),
                RespValue.integer(id),
                RespValue.bulk("state"),
                RespValue.bulk(state.name()),
                RespValue.bulk("applied"),
                RespValue.integer(appliedIndex),
                RespValue.bulk("codecs"),
                RespValue.array(codecs.stream().map(RespValue::integer).toList()),
                RespValue.bulk("problem"),
                RespValue.bulk(problem),
                RespValue.bulk("leader"),
                leader == null ? RespValue.nil() : RespValue.bulk(leader.toString()),
                RespValue.bulk(Wire.MEMBERS),
                roster == null ? RespValue.nil() : roster.toValue(),
                RespValue.bulk("process"),
                RespValue.integer(process),
                RespValue.bulk("generation"),
                RespValue.integer(generation),
                RespValue.bulk("oldest"),
                RespValue.integer(oldestInLog));
    }

    /** @throws IllegalArgumentException if another kind of server has replied */
    static Report of(RespValue reply) {
        try {
            Map<String, RespValue> fields = reply.asMap();
            Function<String, RespValue> field = name -> fields.getOrDefault(name, RespValue.nil());
            RespValue roster = field.apply(Wire.MEMBERS);
            RespValue leader = field.apply("leader");
            List<Integer> codecs = field.apply("codecs").asList(RespValue::asInt);
            if (codecs.isEmpty()) {
                throw new IllegalArgumentException("this is no member of a service: it has no codecs");
            }
            return new Report(
                    field.apply("service").asText(),
                    field.apply("id").asLong(),
                    fields.getOrDefault("process", RespValue.integer(0)).asLong(),
                    fields.getOrDefault("generation", RespValue.integer(0)).asLong(),
                    MemberStatus.State.valueOf(field.apply("state").asText()),
                    field.apply("applied").asLong(),
                    codecs,
                    fields.getOrDefault("oldest", RespValue.integer(codecs.get(0)))
                            .asInt(),
                    field.apply("problem").asText(),
                    leader.isNull() ? null : HostPort.parse(leader.asText()),
                    roster.isNull() ? null : Roster.of(roster));
        } catch (RespTypeException e) {
            throw new IllegalArgumentException("this is no member of a service: " + e.getMessage(), e);
        }
    }

    int newestCodecs() {
        return codecs.get(codecs.size() - 1);
    }

    /** Returns whether the member runs release 0.4, which has neither {@code MOVE} nor {@code SNAPSHOT}. */
    boolean isOfFirstRelease() {
        return process == 0;
    }

    /** Tells two names of one member from two copies of its folder. False if that is unknown. */
    boolean isOfSameProcess(Report other) {
        return id == other.id && process == other.process && !isOfFirstRelease();
    }

    /** Returns the end of a sentence about a process with the id of the member at this address. */
    static String copyOf(HostPort original) {
        return "has a copy of the folder of " + original
                + ", which still runs; a new member needs an empty folder, and a member that moves must stop first";
    }

    /** Returns this report with another problem, unless that is empty. */
    Report withProblem(String other) {
        return other.isEmpty()
                ? this
                : new Report(
                        service,
                        id,
                        process,
                        generation,
                        state,
                        appliedIndex,
                        codecs,
                        oldestInLog,
                        other,
                        leader,
                        roster);
    }

    StatusRow toRow(HostPort address) {
        return new StatusRow(
                new MemberStatus(
                        address.toString(), Long.toHexString(id), state, appliedIndex, newestCodecs(), problem),
                oldestInLog);
    }
}
