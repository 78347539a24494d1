package io.raftkv.coordinator.firstformat;

import io.raftkv.coordinator.state.CommandCodec;
import io.raftkv.coordinator.state.CoordinatorState;
import io.raftkv.coordinator.state.Node;
import io.raftkv.coordinator.wire.WireReader;
import io.raftkv.coordinator.wire.WireWriter;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.firstformat.OldProgram;
import io.raftkv.raft.session.SessionCommand;
import io.raftkv.resp.RespValue;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Converts the snapshot and the commands of the coordinator's group. An old command is:
 *
 * <pre>u8 version | u8 tag | flag [u64 client | u64 sequence] | fields</pre>
 *
 * <p>Sessions recognise repeated requests by other rules than {@link OldRequests}. So this class executes the commands on a state of its
 * own, and leaves out those that the old release did not execute. The latest request of each client goes into a session, so that the client
 * can repeat it. The repetition of an earlier request is refused as too late.
 *
 * <p>Threads: one at a time.
 */
final class OldCommands implements OldProgram.Group {
    // The tags whose fields have changed.
    private static final int BIND_SERVER = 10;
    private static final int CHANGE_NODES = 20;
    private static final int UPDATE_NODE = 22;

    private static final Bytes EXPIRE = SessionCommand.expire(OldRequests.TTL_MS, Integer.MAX_VALUE);

    private final CoordinatorState state;
    private final OldRequests requests = new OldRequests();

    /** @param state before the first entry */
    OldCommands(CoordinatorState state) {
        this.state = state;
    }

    @Override
    public void state(InputStream old, OutputStream converted) throws IOException {
        byte[] data = OldState.convert(old.readAllBytes(), requests);
        state.load(new ByteArrayInputStream(data)).run();
        WireWriter sessions = new WireWriter();
        requests.writeSessions(sessions);
        converted.write(sessions.toArray());
        converted.write(data);
    }

    @Override
    public List<Bytes> command(long index, long logTimeMs, Bytes old) {
        WireReader in = new WireReader(old.slice(1, old.length()));
        int tag = in.u8();
        OldRequests.Id id = in.optional(fields -> new OldRequests.Id(fields.i64(), fields.i64()));
        requests.expire(logTimeMs);
        if (id != null && !requests.isNew(id)) {
            return List.of(EXPIRE);
        }
        Bytes command = convert(tag, in);
        RespValue result = state.apply(new EntryInfo(index, logTimeMs, 0), command);
        if (id == null || !state.resultCodec().isKept(result)) {
            return List.of(EXPIRE, SessionCommand.plain(command));
        }
        if (requests.keep(id, logTimeMs, result) && id.fitsSession()) {
            return List.of(EXPIRE, SessionCommand.openingCommand(id.client(), id.sequence(), id.sequence(), command));
        }
        // A later request has overtaken this one. The acknowledgement only marks the session as used.
        return List.of(EXPIRE, SessionCommand.plain(command), SessionCommand.acknowledge(id.client(), 1));
    }

    private static Bytes convert(int tag, WireReader in) {
        WireWriter out = new WireWriter().u8(CommandCodec.CONVERTED).u8(tag);
        switch (tag) {
            case BIND_SERVER -> out.text(in.text()).i64(in.i64()).u8(FeatureLevel.FIRST);
            case CHANGE_NODES ->
                out.optional(in.optional(OldState::node), Node::write).i64(in.i64());
            case UPDATE_NODE -> Node.write(out, OldState.node(in));
            default -> {} // The fields are the same.
        }
        byte[] changed = out.toArray();
        ByteBuffer rest = in.rest();
        return Bytes.wrap(ByteBuffer.allocate(changed.length + rest.remaining())
                .put(changed)
                .put(rest)
                .array());
    }
}
