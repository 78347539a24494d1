package io.raftkv.service;

import io.raftkv.config.HostPort;
import io.raftkv.resp.RespTypeException;
import io.raftkv.resp.RespValue;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The reply of a member to {@code STATUS}.
 *
 * @param service the name in its {@link Codecs}
 * @param codecs the versions of its codecs, ascending
 * @param leader null if it knows none
 * @param roster null while it belongs to no service
 */
record Report(
        String service,
        long id,
        MemberStatus.State state,
        long appliedIndex,
        List<Integer> codecs,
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
                roster == null ? RespValue.nil() : roster.toValue());
    }

    /** @throws IllegalArgumentException if another kind of server has replied */
    static Report of(RespValue reply) {
        try {
            Map<String, RespValue> fields = reply.asMap();
            Function<String, RespValue> field = name -> fields.getOrDefault(name, RespValue.nil());
            RespValue roster = field.apply(Wire.MEMBERS);
            RespValue leader = field.apply("leader");
            return new Report(
                    field.apply("service").asText(),
                    field.apply("id").asLong(),
                    MemberStatus.State.valueOf(field.apply("state").asText()),
                    field.apply("applied").asLong(),
                    field.apply("codecs").asList(RespValue::asInt),
                    field.apply("problem").asText(),
                    leader.isNull() ? null : HostPort.parse(leader.asText()),
                    roster.isNull() ? null : Roster.of(roster));
        } catch (RespTypeException e) {
            throw new IllegalArgumentException("this is no member of a service: " + e.getMessage(), e);
        }
    }

    MemberStatus toStatus(HostPort address) {
        int newest = codecs.stream().max(Comparator.naturalOrder()).orElse(0);
        return new MemberStatus(address.toString(), Long.toHexString(id), state, appliedIndex, newest, problem);
    }
}
