package io.raftkv.kvserver.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.kvserver.apply.Allowance;
import io.raftkv.kvserver.apply.AnswerCodec;
import io.raftkv.kvserver.apply.CommandEncoder;
import io.raftkv.kvserver.apply.DataCommands;
import io.raftkv.kvserver.apply.WriteParts;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Limits;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.shard.state.ShardStateMachine;
import io.raftkv.protocol.Feature;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.Completion;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.EventLoop;
import io.raftkv.raft.MemoryState;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.StateMachine.FrozenState;
import io.raftkv.raft.session.SessionCommand;
import io.raftkv.raft.session.SessionLimits;
import io.raftkv.raft.session.SessionMachine;
import io.raftkv.raft.session.SessionReply;
import io.raftkv.resp.RespValue;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** An APPEND of five parts in a session. The test decides the outcome of each proposal. */
class PartProposalsTest {
    private static final int LAST_ENTRY = 6;
    private static final byte[] VALUE = new byte[2_200_000];

    private record Proposal(Bytes command, Completion completion) {}

    private final ShardStateMachine state = new ShardStateMachine(null);
    private final SessionMachine sessions = new SessionMachine(state, AnswerCodec.INSTANCE);
    private final ArrayDeque<Proposal> proposals = new ArrayDeque<>();
    private final ArrayDeque<Runnable> timers = new ArrayDeque<>();
    private final List<Object> results = new ArrayList<>();
    private final EventLoop loop = proxy(EventLoop.class, (self, method, args) -> switch (method.getName()) {
        case "nowNanos" -> 0L;
        case "schedule" -> {
            timers.add((Runnable) args[1]);
            yield null;
        }
        default -> throw new UnsupportedOperationException(method.getName());
    });
    private final RaftGroup group = proxy(RaftGroup.class, (self, method, args) -> switch (method.getName()) {
        case "loop" -> loop;
        case "isLeader" -> true;
        case "propose" -> proposals.add(new Proposal((Bytes) args[0], (Completion) args[1]));
        default -> throw new UnsupportedOperationException(method.getName());
    });
    private final PartProposals parts = new PartProposals(group, state, sessions);
    private long index;
    private Bytes write;

    private static <T> T proxy(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }

    @BeforeEach
    void nextWrite() throws CommandException {
        new Random(1).nextBytes(VALUE);
        apply(SessionCommand.register("", SessionLimits.DEFAULT));
        byte[][] args = {{}, {'k'}, VALUE};
        write = CommandEncoder.encodeOnce(
                DataCommands.get("append"), Feature.LARGE_REQUESTS.level(), args, new Limits(10, 8 << 20), index, 1, 1);
    }

    private Object apply(Bytes command) {
        return sessions.apply(new EntryInfo(++index, 1, 1), command);
    }

    private void propose(PartProposals leader) {
        leader.propose(write, () -> Allowance.of(MemoryState.FREE, 1 << 30, 1 << 30, 0), new Completion() {
            @Override
            public void succeeded(Object result) {
                results.add(((SessionReply) result).result());
            }

            @Override
            public void failed(RaftException failure) {
                results.add(failure.getClass());
            }
        });
    }

    private void commit(int count) {
        for (int i = 0; i < count && !proposals.isEmpty(); i++) {
            Proposal next = proposals.remove();
            next.completion.succeeded(apply(next.command));
        }
    }

    private void finish() {
        commit(Integer.MAX_VALUE);
        assertThat(results).last().isEqualTo(RespValue.integer(VALUE.length));
        assertThat(state.engine().read(0, 1).get(Key.of("k"))).isEqualTo(VALUE);
        assertThat(state.engine().size()).as("the key, and no parts").isOne();
    }

    @Test
    void aWriteIsExecutedOnceWhicheverOutcomeIsLost() throws CommandException {
        for (int lost = 0; lost <= LAST_ENTRY; lost++) {
            for (boolean isCommitted : List.of(false, true)) {
                apply(CommandEncoder.flush());
                nextWrite();
                propose(parts);
                commit(lost);
                List<Proposal> open = List.copyOf(proposals);
                proposals.clear();
                open.stream().filter(proposal -> isCommitted).forEach(proposal -> apply(proposal.command));
                open.forEach(proposal -> proposal.completion.failed(new RaftException.OutcomeUnknown("lost")));
                assertThat(results)
                        .last()
                        .isEqualTo(
                                lost == LAST_ENTRY
                                        ? RaftException.OutcomeUnknown.class
                                        : RaftException.NotLeader.class);
                propose(parts);
                finish();
            }
        }
    }

    @Test
    void aRefusedEntryIsProposedAgain() {
        propose(parts);
        while (results.isEmpty()) {
            proposals.remove().completion.failed(new RaftException.Busy("busy", 0));
            timers.remove().run();
            commit(1);
        }
        finish();
    }

    @Test
    void aWriteWhosePartsAnotherLeaderHasRemovedCanBeRepeated() {
        propose(parts);
        commit(3);
        apply(WriteParts.clear());
        commit(Integer.MAX_VALUE);
        assertThat(results).containsExactly(WriteParts.INCOMPLETE);
        assertThat(state.engine().size()).isZero();
        propose(parts);
        finish();
    }

    @Test
    void theNextLeaderRemovesTheParts() {
        propose(parts);
        commit(3);
        proposals.clear();
        parts.removeUnused();
        assertThat(proposals).as("while the write is in progress").isEmpty();
        new PartProposals(group, state, sessions).removeUnused();
        commit(1);
        assertThat(state.engine().size()).isZero();
    }

    @Test
    void aSecondWriteWaits() {
        propose(parts);
        propose(parts);
        assertThat(results).containsExactly(RaftException.Busy.class);
        finish();
    }

    @Test
    void aSnapshotContainsTheParts() throws IOException {
        propose(parts);
        commit(3);
        ByteArrayOutputStream snapshot = new ByteArrayOutputStream();
        try (FrozenState frozen = sessions.freeze()) {
            frozen.writeTo(snapshot);
        }
        sessions.clear();
        sessions.load(new ByteArrayInputStream(snapshot.toByteArray())).run();
        finish();
    }
}
