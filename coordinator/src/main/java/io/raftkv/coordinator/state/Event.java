package io.raftkv.coordinator.state;

import io.raftkv.coordinator.wire.WireReader;
import io.raftkv.coordinator.wire.WireWriter;
import io.raftkv.raft.Bytes;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;

/**
 * An event that is pushed to the sessions of a service.
 *
 * @param seq number of the event in its service, from 1
 * @param only the only session that receives the event, or 0 for all
 * @param except a session that does not receive the event, or 0
 */
public record Event(long seq, Kind kind, List<Bytes> args, long only, long except) {
    /** The type of an event. Snapshots contain the ordinal. */
    public enum Kind {
        MEMBER_JOIN("member-join"),
        MEMBER_LEAVE("member-leave"),
        LEADER_FAILED("leader-failed"),
        DEPOSED("deposed"),
        SLOT("slot"),
        MAP("map"),
        LEVEL("level"),
        USERS("users"),
        ELECTED("elected"),
        SLOT_EMPTIED("slot"),
        LEADER("leader"),
        GRANTED("granted"),
        MEMBER_DATA("member-data");

        private static final Kind[] VALUES = values();
        private final String word;

        Kind(String word) {
            this.word = word;
        }

        /** Returns the name in the protocol. */
        public String word() {
            return word;
        }
    }

    public Event {
        args = List.copyOf(args);
    }

    /** Returns whether {@code session} receives this event. */
    public boolean concerns(long session) {
        return session != except && (only == 0 || only == session);
    }

    /** Returns the message for clients. */
    public RespValue.Push toPush() {
        List<RespValue> items =
                new ArrayList<>(List.of(RespValue.bulk("event"), RespValue.integer(seq), RespValue.bulk(kind.word)));
        args.forEach(arg -> items.add(RespValue.bulk(arg.toArray())));
        if (kind == Kind.SLOT_EMPTIED) {
            items.add(RespValue.nil());
        }
        return RespValue.push(items);
    }

    int bytes() {
        int bytes = 64;
        for (Bytes arg : args) {
            bytes += arg.length();
        }
        return bytes;
    }

    static void write(WireWriter out, Event event) {
        out.i64(event.seq).u8(event.kind.ordinal()).list(event.args, WireWriter::bytes);
        out.i64(event.only).i64(event.except);
    }

    static Event read(WireReader in) {
        return new Event(in.i64(), Kind.VALUES[in.u8()], in.list(WireReader::bytes), in.i64(), in.i64());
    }
}
