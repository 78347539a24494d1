package io.raftkv.kvserver.command.stream;

import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.engine.View;
import io.raftkv.protocol.Feature;

/**
 * A stream from which a consumer reads.
 *
 * @param after the id behind which the consumer reads its pending entries again, or {@link #NEW}
 */
record GroupSource(StreamEntries stream, StreamGroup group, StreamId after) {

    /** Stands for the id {@code >}: entries that were not delivered to the group. */
    static final StreamId NEW = StreamId.MAX;

    /** Returns a stream of a request, for reading. */
    static GroupSource of(View view, ReadRequest request, int i) throws CommandException {
        StreamEntries stream = StreamEntries.of(view, request.key(i));
        byte[] name = request.args().get(request.group());
        StreamGroup group = stream == null ? null : StreamGroup.of(stream, name);
        byte[] id = request.id(i);
        if (stream == null || group == null) {
            throw new CommandException(
                    StreamGroup.missing(request.args(), request.name(i), name) + " in XREADGROUP with GROUP option");
        } else if (Args.is(id, "$") || Args.is(id, "+") && request.args().has(Feature.REDIS_8)) {
            throw new CommandException(
                    "ERR The " + (char) id[0] + " ID is meaningless in the context of XREADGROUP: you want to read"
                            + " the history of this consumer by specifying a proper ID, or use the > ID to get new messages."
                            + " The " + (char) id[0] + " ID would just return an empty result set.");
        }
        return new GroupSource(stream, group, Args.is(id, ">") ? NEW : StreamId.parse(id, 0));
    }

    boolean readsNew() {
        return after.equals(NEW);
    }
}
