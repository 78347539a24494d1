package io.raftkv.kvserver.command.feed;

import io.raftkv.kvserver.command.PlainDatabases;
import io.raftkv.kvserver.engine.Type;
import io.raftkv.protocol.Change;
import io.raftkv.rdb.BadDumpException;
import io.raftkv.rdb.DumpOutput;
import io.raftkv.rdb.RdbCode;
import io.raftkv.rdb.RdbValue;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/**
 * Turns stored records into those of clients.
 *
 * <p>Threads: any; no state.
 */
final class FeedChanges {

    private FeedChanges() {}

    /** Returns the value of a record, in the form of DUMP or in that of the commands of its type. */
    static RespValue valueOf(FeedRecord record, boolean asDump) {
        byte[] stored = record.kind() == FeedRecord.Kind.KEY ? record.value() : null;
        if (stored == null) {
            return RespValue.nil();
        } else if (record.type() != Type.STRING) {
            return asDump ? RespValue.bulk(stored) : elements(stored);
        } else if (!asDump) {
            return RespValue.bulk(stored);
        }
        DumpOutput payload = new DumpOutput(RdbCode.STRING);
        payload.string(stored);
        return RespValue.bulk(payload.finish());
    }

    /** A stream has groups and counters, which no such form shows. So its readers fetch what they need. */
    private static RespValue elements(byte[] payload) {
        RdbValue value;
        try {
            value = RdbValue.read(payload);
        } catch (BadDumpException e) {
            throw new IllegalStateException("a record of the feed is damaged: " + e.getMessage(), e);
        }
        if (value instanceof RdbValue.Fields hash) {
            return new RespValue.MapValue(strings(hash.fieldsAndValues()));
        } else if (value instanceof RdbValue.Members set) {
            return RespValue.array(strings(set.members()));
        } else if (value instanceof RdbValue.Elements list) {
            return RespValue.array(strings(list.elements()));
        } else if (value instanceof RdbValue.Scores sorted) {
            List<RespValue> flat = new ArrayList<>();
            for (RdbValue.Scored scored : sorted.members()) {
                flat.add(RespValue.bulk(scored.member()));
                flat.add(new RespValue.DoubleValue(scored.score()));
            }
            return new RespValue.MapValue(flat);
        }
        return RespValue.nil();
    }

    private static List<RespValue> strings(List<byte[]> strings) {
        return strings.stream().map(RespValue::bulk).toList();
    }

    static Change of(FeedRecord record, RespValue value, int shard, boolean isLast) {
        FeedRecord.Kind kind = record.kind();
        boolean hasKey = kind == FeedRecord.Kind.KEY;
        boolean isSwap = kind == FeedRecord.Kind.SWAP;
        Type type = hasKey ? record.type() : null;
        return new Change(
                hasKey ? record.event() : isSwap ? Change.SWAP : Change.FLUSH,
                PlainDatabases.forClients(record.database()),
                hasKey ? record.key() : null,
                type == null ? Change.NONE : type.text(),
                value,
                hasKey ? record.deadlineMs() : -1,
                record.timeMs(),
                shard,
                record.index(),
                isLast,
                kind == FeedRecord.Kind.FLUSH ? record.slots() : new BitSet(0),
                PlainDatabases.forClients(isSwap ? record.otherDatabase() : record.database()));
    }
}
