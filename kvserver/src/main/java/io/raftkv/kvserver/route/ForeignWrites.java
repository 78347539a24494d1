package io.raftkv.kvserver.route;

import io.netty.channel.EventLoop;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.plain.DatabaseShards;
import io.raftkv.kvserver.plain.ShardWork;
import io.raftkv.kvserver.shard.SessionToken;
import io.raftkv.kvserver.shard.delivery.Delivery;
import io.raftkv.kvserver.shard.state.ShardIds;
import io.raftkv.protocol.ErrorCode;
import io.raftkv.protocol.Genesis;
import io.raftkv.protocol.KeySlot;
import io.raftkv.protocol.SlotOwners;
import io.raftkv.protocol.SlotRange;
import io.raftkv.protocol.WrongShard;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Serves clients that have sessions and know nothing of splits, such as the {@code KvClient} of release 303bbb09. They send a write in the
 * session of a founding shard, although another shard may have the key now.
 *
 * <p>The write goes to the shard of its session first, because an earlier copy may have been executed there. If that shard refuses the slot,
 * the session stores the refusal, which names the next shard. There the write runs in a guest session, whose number follows from the session
 * and from the count of refusals. So each copy of the write takes the same way, and is executed once.
 *
 * <p>Threads: the loops of the connections.
 */
public final class ForeignWrites {
    /** Above the numbers that shards give to sessions. */
    private static final long FIRST_GUEST = 1L << 62;
    /** Refusals lead to later epochs, unless a batch is on its way. */
    private static final int PAUSE_MS = 100;

    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(30);

    private final ShardTable table;
    private final Function<EventLoop, DatabaseShards> leaders;

    /** @param plain has the connections to the leaders */
    public ForeignWrites(ShardTable table, PlainRoute plain) {
        this.table = table;
        this.leaders = plain::shardsOf;
    }

    /**
     * Returns whether the reads of a client must be forwarded too. After MOVED, it would send all keys of the founding shard to another server,
     * where they could overtake its writes.
     */
    static boolean forwardsReads(ClientState client, SlotOwners owners, int slot) {
        return client.knowsNoSplits && isSplit(owners, slot);
    }

    /** Returns whether the founding shard of a slot has given any slot away. */
    private static boolean isSplit(SlotOwners owners, int slot) {
        if (!owners.hasChanged()) {
            return false;
        }
        int founder = KeySlot.shardOf(slot, owners.founders());
        SlotRange run = owners.runFrom(KeySlot.firstSlot(founder, owners.founders()));
        return run.shard() != founder || run.last() < KeySlot.lastSlot(founder, owners.founders());
    }

    /** Returns what continues with a write that this server has not executed in the shard of its session. */
    public Delivery.Forwarding of(ShardWork.Once write, int slot, Reply reply) {
        return (redirection, result) -> {
            SlotRange next = WrongShard.parse(redirection);
            int home = write.session().shard();
            // The client asks only the servers of the founding shard for a new leader. Without a replica, they may not
            // learn it.
            if (next == null
                    && table.owners().shardOf(slot) == home
                    && (table.group(home) != null || !isSplit(table.owners(), slot))) {
                result.accept(redirection);
                return;
            }
            Map<Integer, Queue<Runnable>> lines = ClientState.of(reply.connection()).foreignWrites;
            Queue<Runnable> line = lines.computeIfAbsent(slot, none -> new ArrayDeque<>());
            // One at a time for each slot, because ways of different lengths would change their order.
            Way way = new Way(write, reply, value -> {
                line.remove();
                if (line.isEmpty()) {
                    lines.remove(slot);
                } else {
                    reply.connection().eventLoop().execute(line.element());
                }
                result.accept(value);
            });
            line.add(next == null ? way::askHome : () -> way.replied(redirection));
            if (line.size() == 1) {
                line.element().run();
            }
        };
    }

    /** One copy of a write, from shard to shard. */
    private final class Way {
        private final ShardWork.Once write;
        private final Reply reply;
        private final Consumer<RespValue> result;
        private final long beginNanos = System.nanoTime();
        private int refusals;
        private long epoch = -1;

        Way(ShardWork.Once write, Reply reply, Consumer<RespValue> result) {
            this.write = write;
            this.reply = reply;
            this.result = result;
        }

        void askHome() {
            ask(write.session().shard(), write, this::replied);
        }

        void replied(RespValue value) {
            SlotRange next = WrongShard.parse(value);
            if (next == null) {
                result.accept(value);
                return;
            }
            refusals++;
            if (next.epoch() > epoch) {
                epoch = next.epoch();
                askAsGuest(next.shard(), true);
            } else if (System.nanoTime() - beginNanos < PATIENCE_NANOS) {
                reply.connection()
                        .eventLoop()
                        .schedule(() -> askAsGuest(next.shard(), true), PAUSE_MS, TimeUnit.MILLISECONDS);
            } else {
                result.accept(Delivery.NO_OWNER);
            }
        }

        private void askAsGuest(int shard, boolean mayAdmit) {
            SessionToken guest = new SessionToken(ShardIds.groupId(Genesis.FIRST, shard), guestNumber());
            // The admission has taken the first number.
            ShardWork once = new ShardWork.Once(guest, write.sequence() + 1, write.ackedBelow() + 1, write.command());
            ask(shard, once, value -> {
                if (mayAdmit && ErrorCode.of(value) == ErrorCode.SESSIONEXPIRED) {
                    ask(shard, new ShardWork.Admit(guest), admitted -> askAsGuest(shard, false));
                } else {
                    replied(value);
                }
            });
        }

        private long guestNumber() {
            String name = write.session().group() + "-" + write.session().session() + "-" + refusals;
            UUID hash = UUID.nameUUIDFromBytes(name.getBytes(StandardCharsets.US_ASCII));
            return FIRST_GUEST | (hash.getMostSignificantBits() ^ hash.getLeastSignificantBits()) >>> 2;
        }

        private void ask(int shard, ShardWork work, Consumer<RespValue> then) {
            leaders.apply(reply.connection().eventLoop()).client(shard).repeat(work, reply, then);
        }
    }
}
