package io.raftkv.coordinator.state;

import io.raftkv.coordinator.wire.WireReader;
import io.raftkv.coordinator.wire.WireWriter;
import io.raftkv.protocol.Feature;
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
    /**
     * A member of a service.
     *
     * @param data what it tells others about itself; may be empty
     */
    public record Member(int index, Bytes address, Bytes data) {
        boolean isAt(Member other) {
            return index == other.index && address.equals(other.address);
        }
    }

    /** Returns the address of the member; empty if this is none. */
    Bytes address() {
        return member == null ? Bytes.EMPTY : member.address;
    }

    ServiceSession withMember(@Nullable Member joined) {
        return new ServiceSession(id, service, timeoutMs, joined);
    }

    void write(WireWriter out, int level) {
        out.i64(id).text(service).i32(timeoutMs).optional(member, (o, joined) -> {
            o.i32(joined.index).bytes(joined.address);
            if (Feature.RECIPES.isIn(level)) {
                o.bytes(joined.data);
            }
        });
    }

    static ServiceSession read(WireReader in, int level) {
        return new ServiceSession(
                in.i64(),
                in.text(),
                in.i32(),
                in.optional(i -> new Member(
                        i.i32(),
                        i.bytes(),
                        Feature.RECIPES.isIn(level) ? i.bytes().compact() : Bytes.EMPTY)));
    }
}
