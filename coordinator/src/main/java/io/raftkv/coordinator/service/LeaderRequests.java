package io.raftkv.coordinator.service;

import io.raftkv.coordinator.state.Command;
import io.raftkv.coordinator.state.CommandCodec;
import io.raftkv.coordinator.wire.WireException;
import io.raftkv.coordinator.wire.WireReader;
import io.raftkv.coordinator.wire.WireWriter;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.protocol.ServerReport;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.Completion;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.ReadMode;
import io.raftkv.raft.ReplicaId;
import io.raftkv.resp.RespValue;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends requests to the leader that are not commands, and that no other node can answer. Only the leader has the time of the last
 * heartbeat of each session, the progress of each node, and the reports of the KV servers. Each call makes one attempt.
 *
 * <pre>
 * frame: i64 number | u8 kind | fields
 * 0 heartbeats    list of i64 session; the reply lists the sessions that have ended
 * 1 nodes         the reply is that to COORD.NODES
 * 2 reply         value
 * 3 not leader
 * 4 report        text of a report; from feature level 4 on
 * 5 plan          the reply is that to PLAN; from feature level 4 on
 * 6 fit           a command; the reply is OK, or its refusal for lack of room; from feature level 5 on
 * 7 node list     the reply is that to NODE.LIST; if all members have feature level 6
 * </pre>
 *
 * <p>Threads: the group's loop.
 */
final class LeaderRequests {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderRequests.class);
    private static final int HEARTBEATS = 0;
    private static final int NODES = 1;
    private static final int REPLY = 2;
    private static final int NOT_LEADER = 3;
    private static final int REPORT = 4;
    private static final int PLAN = 5;
    private static final int FIT = 6;
    private static final int NODE_LIST = 7;
    private static final long REPLY_NANOS = 1_000_000_000L;

    /** Serves the requests on the leader. */
    interface Handler {
        /** Notes that the clients of these sessions are alive. Called before the read barrier. */
        void noteHeartbeats(List<Long> sessions);

        /** Returns those of the sessions that have ended. */
        RespValue endedAmong(List<Long> sessions);

        /** Describes the nodes of the coordinator. */
        RespValue nodes();

        /** Passes the report of a KV server to the planner. */
        RespValue report(ServerReport report);

        /** Describes the actions of the planner. */
        RespValue plan();

        /** Judges whether the shards that a command would move fit on their targets. */
        RespValue fit(Command command);

        /** Describes the processes of {@code raftkv node}. */
        RespValue nodeList();
    }

    private final RaftGroup group;
    private final ClientService.Sender sender;
    private final Handler handler;
    private final Map<Long, Completion> pending = new HashMap<>();
    /** Begins at random, so that a late reply to an earlier run of this node confirms no heartbeat. */
    private long lastNumber;

    LeaderRequests(RaftGroup group, ClientService.Sender sender, Handler handler, long random) {
        lastNumber = random;
        this.group = group;
        this.sender = sender;
        this.handler = handler;
    }

    /** Notes heartbeats at the leader. Completed with the array of those sessions that have ended. */
    void heartbeats(List<Long> sessions, Completion completion) {
        request(new WireWriter().u8(HEARTBEATS).list(sessions, WireWriter::i64).toBytes(), completion);
    }

    /** Completed with the reply to {@code COORD.NODES}. */
    void nodes(Completion completion) {
        request(new WireWriter().u8(NODES).toBytes(), completion);
    }

    /** Completed when the leader has the report. */
    void report(ServerReport report, Completion completion) {
        request(new WireWriter().u8(REPORT).text(report.format()).toBytes(), completion);
    }

    /** Completed with the reply to {@code PLAN}. */
    void plan(Completion completion) {
        request(new WireWriter().u8(PLAN).toBytes(), completion);
    }

    /** Completed with OK, or with the refusal of a command whose shards do not fit. */
    void fit(Command command, Completion completion) {
        request(new WireWriter().u8(FIT).bytes(CommandCodec.encode(command)).toBytes(), completion);
    }

    /** Completed with the reply to {@code NODE.LIST}. */
    void nodeList(Completion completion) {
        request(new WireWriter().u8(NODE_LIST).toBytes(), completion);
    }

    private void request(Bytes request, Completion completion) {
        ReplicaId leader = group.leader();
        if (leader == null) {
            completion.failed(new RaftException.NotLeader(null));
        } else if (leader.equals(group.self())) {
            WireReader in = new WireReader(request);
            serve(in.u8(), in, completion);
        } else {
            long number = ++lastNumber;
            pending.put(number, completion);
            group.loop().schedule(REPLY_NANOS, () -> fail(number, "the leader does not reply"));
            send(leader.server(), number, request);
        }
    }

    /** Fails all pending requests, so that they are repeated at once. The former leader may never reply. */
    void leaderChanged() {
        List.copyOf(pending.keySet()).forEach(number -> fail(number, "there is another leader, or none"));
    }

    private void fail(long number, String why) {
        Completion waiting = pending.remove(number);
        if (waiting != null) {
            waiting.failed(new RaftException.OutcomeUnknown(why));
        }
    }

    /** Replies after a read barrier, so that a former leader cannot confirm heartbeats. */
    private void serve(int kind, WireReader request, Completion completion) {
        Supplier<RespValue> query =
                switch (kind) {
                    case HEARTBEATS -> {
                        List<Long> sessions = request.list(WireReader::i64);
                        handler.noteHeartbeats(sessions);
                        yield () -> handler.endedAmong(sessions);
                    }
                    case REPORT -> {
                        String text = request.text();
                        yield () -> handler.report(ServerReport.parse(text));
                    }
                    case PLAN -> handler::plan;
                    case NODE_LIST -> handler::nodeList;
                    case FIT -> {
                        Bytes command = request.bytes();
                        yield () -> handler.fit(CommandCodec.decode(command, FeatureLevel.own()));
                    }
                    default -> handler::nodes;
                };
        request.end();
        group.read(ReadMode.LEADER, query, completion);
    }

    private void send(long node, long number, Bytes body) {
        ByteBuffer frame = ByteBuffer.allocate(Long.BYTES + body.length()).putLong(number);
        body.putTo(frame);
        sender.send(node, frame.flip());
    }

    /** Takes a request or a reply of another node. */
    void received(long node, ByteBuffer frame) {
        try {
            WireReader in = new WireReader(frame);
            long number = in.i64();
            int kind = in.u8();
            switch (kind) {
                case HEARTBEATS, NODES, REPORT, PLAN, FIT, NODE_LIST -> serve(kind, in, new Reply(node, number));
                case REPLY -> replied(number, in.reply());
                case NOT_LEADER -> fail(number, "node " + Long.toHexString(node) + " is not the leader");
                default -> throw new WireException("no request to the leader is of kind " + kind);
            }
        } catch (WireException e) {
            LOG.warn("dropped an invalid message of coordinator node {}: {}", Long.toHexString(node), e.getMessage());
        }
    }

    private void replied(long number, RespValue value) {
        Completion waiting = pending.remove(number);
        if (waiting != null) {
            waiting.succeeded(value);
        }
    }

    /** Sends the outcome of a request back to its node. */
    private final class Reply implements Completion {
        private final long node;
        private final long number;

        Reply(long node, long number) {
            this.node = node;
            this.number = number;
        }

        @Override
        public void succeeded(@Nullable Object value) {
            RespValue reply = (RespValue) Objects.requireNonNull(value);
            send(node, number, new WireWriter().u8(REPLY).reply(reply).toBytes());
        }

        @Override
        public void failed(RaftException failure) {
            send(node, number, new WireWriter().u8(NOT_LEADER).toBytes());
        }
    }
}
