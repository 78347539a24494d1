package io.raftkv.kvserver.shard;

import io.raftkv.kvserver.apply.Allowance;
import io.raftkv.kvserver.apply.WriteParts;
import io.raftkv.kvserver.shard.state.ShardStateMachine;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.Completion;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.session.SessionMachine;
import io.raftkv.resp.RespValue;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Proposes a write that is too large for one entry, as {@link WriteParts}. Heartbeats and other writes pass between the parts. Only the last
 * entry has an effect for clients, so a write that ends earlier was not executed. The leader removes the parts of such a write.
 *
 * <p>Threads: the loop of the shard.
 */
final class PartProposals {
    /** Parts that are proposed and not applied. Far fewer bytes than the group accepts, so that other writes have room. */
    private static final int WINDOW = 4;

    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
    /** How long an entry is proposed again while the group is busy. */
    private static final long BUSY_NANOS = TimeUnit.SECONDS.toNanos(10);

    private static final long CLEAR_AGAIN_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final RaftGroup group;
    private final ShardStateMachine state;
    private final SessionMachine sessions;
    /** The write in progress, or null. */
    private @Nullable Upload current;

    private boolean isClearing;

    PartProposals(RaftGroup group, ShardStateMachine state, SessionMachine sessions) {
        this.group = group;
        this.state = state;
        this.sessions = sessions;
    }

    /** Like {@link RaftGroup#propose}, except that later proposals may overtake the write. It gets its allowance when its parts are stored. */
    void propose(Bytes write, Supplier<Allowance> allowance, Completion completion) {
        if (sessions.wasExecuted(write)) {
            group.propose(WriteParts.last(write, 0), completion); // The session has the result.
        } else if (current != null) {
            completion.failed(new RaftException.Busy("another large write is being stored", 0));
        } else {
            current = new Upload(write, allowance, completion);
            current.start();
        }
    }

    /** Removes the parts that no write needs, if this replica leads. */
    void removeUnused() {
        if (current != null || isClearing || !group.isLeader() || state.engine().size(WriteParts.DATABASE) == 0) {
            return;
        }
        isClearing = true;
        group.propose(WriteParts.clear(), new Completion() {
            @Override
            public void succeeded(@Nullable Object result) {
                isClearing = false;
                removeUnused();
            }

            @Override
            public void failed(RaftException failure) {
                isClearing = false;
                if (!(failure instanceof RaftException.Stopped)) {
                    group.loop().schedule(CLEAR_AGAIN_NANOS, PartProposals.this::removeUnused);
                }
            }
        });
    }

    /** One write on its way into the log. */
    private final class Upload {
        private final Bytes write;
        private final Supplier<Allowance> allowance;
        private final Completion completion;
        private final int count;
        private long id;
        /** {@code stored <= proposed <= count}, in parts. */
        private int proposed;

        private int stored;
        private boolean isLastProposed;

        Upload(Bytes write, Supplier<Allowance> allowance, Completion completion) {
            this.write = write;
            this.allowance = allowance;
            this.completion = completion;
            this.count = WriteParts.count(write);
        }

        void start() {
            new Entry(WriteParts.clear(), result -> {
                        id = ((RespValue) result).asLong();
                        proposeMore();
                    })
                    .run();
        }

        private void proposeMore() {
            if (stored == count) {
                isLastProposed = true;
                Bytes last = allowance.get().before(WriteParts.last(write, id));
                new Entry(last, result -> end(() -> completion.succeeded(result))).run();
            }
            while (proposed < Math.min(count, stored + WINDOW) && current == this) {
                new Entry(WriteParts.part(write, id, proposed++), result -> {
                            stored++;
                            proposeMore();
                        })
                        .run();
            }
        }

        private void fail(RaftException failure) {
            boolean isKnown = failure instanceof RaftException.OutcomeUnknown && !isLastProposed;
            end(() -> completion.failed(isKnown ? new RaftException.NotLeader(null) : failure));
        }

        private void end(Runnable complete) {
            current = null;
            complete.run();
            removeUnused();
        }

        /** Proposes one command until the group accepts it. */
        private final class Entry implements Completion, Runnable {
            private final Bytes command;
            private final Consumer<Object> onApplied;
            private final long beginNanos = group.loop().nowNanos();

            Entry(Bytes command, Consumer<Object> onApplied) {
                this.command = command;
                this.onApplied = onApplied;
            }

            @Override
            public void run() {
                if (current == Upload.this) {
                    group.propose(command, this);
                }
            }

            @Override
            public void succeeded(@Nullable Object result) {
                if (current == Upload.this) {
                    onApplied.accept(Objects.requireNonNull(result));
                } else {
                    removeUnused();
                }
            }

            @Override
            public void failed(RaftException failure) {
                if (current != Upload.this) {
                    return;
                }
                if (failure instanceof RaftException.Busy && group.loop().nowNanos() - beginNanos < BUSY_NANOS) {
                    group.loop().schedule(RETRY_NANOS, this);
                } else {
                    fail(failure);
                }
            }
        }
    }
}
