package io.raftkv.coordinator.state;

import io.raftkv.coordinator.wire.WireReader;
import io.raftkv.coordinator.wire.WireWriter;
import io.raftkv.raft.Bytes;
import org.jspecify.annotations.Nullable;

/**
 * The session of a client with a service.
 *
 * @param timeoutMs the session ends after this time without a heartbeat. Time without a coordinator leader does not count.
 * @param member the index and address with which the client has joined its service, or null
 */
public record ServiceSession(
        long id, String service, int timeoutMs, @Nullable Member member) {
    /** A member of a service. */
    public record Member(int index, Bytes address) {}

    /** Returns the address of the member; empty if this is none. */
    Bytes address() {
        return member == null ? Bytes.EMPTY : member.address;
    }

    ServiceSession withMember(@Nullable Member joined) {
        return new ServiceSession(id, service, timeoutMs, joined);
    }

    static void write(WireWriter out, ServiceSession session) {
        out.i64(session.id).text(session.service).i32(session.timeoutMs);
        out.optional(session.member, (o, m) -> o.i32(m.index).bytes(m.address));
    }

    static ServiceSession read(WireReader in) {
        return new ServiceSession(in.i64(), in.text(), in.i32(), in.optional(i -> new Member(i.i32(), i.bytes())));
    }
}
