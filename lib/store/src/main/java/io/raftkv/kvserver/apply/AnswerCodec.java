package io.raftkv.kvserver.apply;

import io.raftkv.kvserver.firstformat.OldReply;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.ResultCodec;
import io.raftkv.resp.PackedItems;
import io.raftkv.resp.RespValue;

/**
 * Encodes the replies that sessions keep, see {@link RespValue#toBytes}.
 *
 * <p>Threads: any.
 */
public final class AnswerCodec implements ResultCodec {
    /** It has no state. */
    public static final ResultCodec INSTANCE = new AnswerCodec();

    private static final Bytes OK = Bytes.wrap(RespValue.ok().toBytes());

    /** The answer to a single write of the plain port, and its bytes. */
    private static final RespValue ONE_OK = RespValue.array(RespValue.ok());

    private static final Bytes ONE_OK_BYTES = Bytes.wrap(ONE_OK.toBytes());

    private AnswerCodec() {}

    @Override
    public Bytes encode(Object answer) {
        if (answer instanceof OldReply old) {
            return old.encoded();
        } else if (answer instanceof KeptAnswer kept) {
            return kept.encoded();
        } else if (ONE_OK.equals(answer)) {
            return ONE_OK_BYTES;
        }
        return answer == RespValue.ok() ? OK : Bytes.wrap(PackedItems.encode((RespValue) answer));
    }

    @Override
    public boolean isKept(Object answer) {
        return answer != WriteParts.INCOMPLETE
                && answer != AcrossEntries.LOCKED
                && answer != Recall.RESULT
                && answer != Sharing.PAUSED
                && answer != WriteStops.PAUSED;
    }

    @Override
    public Object decode(Bytes encoded) {
        if (OldReply.isOne(encoded)) {
            return new OldReply(encoded).toReply();
        } else if (encoded.length() >= KeptAnswer.LEAST_BYTES) {
            return new KeptAnswer(encoded);
        }
        return encoded.equals(OK) ? RespValue.ok() : PackedItems.decode(encoded.toArray());
    }
}
