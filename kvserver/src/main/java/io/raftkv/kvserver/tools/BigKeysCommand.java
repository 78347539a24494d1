package io.raftkv.kvserver.tools;

import io.netty.channel.EventLoop;
import io.raftkv.config.HostPort;
import io.raftkv.kvserver.apply.DataCommands;
import io.raftkv.kvserver.cluster.PeerConnector;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Queued;
import io.raftkv.kvserver.command.key.BigKeysRequest;
import io.raftkv.kvserver.route.ClientState;
import io.raftkv.kvserver.route.PlainClient;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.kvserver.shard.delivery.Delivery;
import io.raftkv.kvserver.shard.request.ShardTask;
import io.raftkv.protocol.KeySlot;
import io.raftkv.protocol.SlotRange;
import io.raftkv.resp.CommandHandler;
import io.raftkv.resp.ForwardedReply;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Executes RKV.BIGKEYS over the shards that this server leads, or over the database of a client without cluster support. For a shared database, it
 * asks the leaders of all shards.
 *
 * <p>The search looks at the keys of a few hash slots at once, and in the background if these are many. So it delays no other client, and a
 * frozen state is soon released.
 *
 * <p>Threads: the loops of the connections.
 */
final class BigKeysCommand implements CommandHandler {
    /** The most hash slots of a step. They have 40,000 keys in a cluster with 10 million. */
    private static final int STEP_SLOTS = 64;

    /** For the search of another server. */
    private static final int PATIENCE_MINUTES = 5;

    private static final Command COMMAND = Objects.requireNonNull(DataCommands.findOnDatabase("rkv.bigkeys"));

    private final ShardTable table;

    BigKeysCommand(ShardTable table) {
        this.table = table;
    }

    @Override
    public void command(RespConnection connection, byte[][] args, Reply reply) {
        try {
            int database = ClientState.of(connection).database;
            BigKeysRequest request = BigKeysRequest.parse(args);
            if (database != 0 && database == table.sharedDatabase()) {
                askLeaders(request, reply);
                return;
            }
            Search search = new Search(request, database, reply);
            if (database == 0) {
                for (ShardGroup group : table.led()) {
                    table.owners().runsOf(group.shard()).forEach(run -> search.add(run.first(), run.last()));
                }
            } else {
                search.add(0, KeySlot.SLOTS - 1);
            }
            search.next();
        } catch (CommandException e) {
            reply.send(e.reply());
        }
    }

    private void askLeaders(BigKeysRequest request, Reply reply) throws CommandException {
        Set<HostPort> leaders = new LinkedHashSet<>();
        for (SlotRange run : table.owners().runs()) {
            if (run.first() <= request.last() && run.last() >= request.first()) {
                leaders.add(ShardLeaders.addressOf(table, run.shard()));
            }
        }
        EventLoop loop = reply.connection().eventLoop();
        List<CompletableFuture<RespValue>> replies =
                leaders.stream().map(leader -> ask(leader, request, loop)).toList();
        CompletableFuture.allOf(replies.toArray(CompletableFuture[]::new))
                .thenRunAsync(
                        () -> reply.send(merge(
                                request,
                                replies.stream().map(CompletableFuture::join).toList())),
                        loop);
    }

    /** The result may be an error reply, and never fails. */
    private CompletableFuture<RespValue> ask(HostPort leader, BigKeysRequest request, EventLoop loop) {
        return table.peers()
                .connect(loop, leader, PeerConnector.PATIENT)
                .thenCompose(server -> server.send(request.args())
                        .orTimeout(PATIENCE_MINUTES, TimeUnit.MINUTES)
                        .whenComplete((rows, failure) -> server.close()))
                .exceptionally(failure ->
                        RespValue.error("TRYAGAIN " + leader + " has not replied: " + RespClient.causeOf(failure)));
    }

    /** A key whose shard changes its leader meanwhile may be in two replies. */
    private static RespValue merge(BigKeysRequest request, List<RespValue> replies) {
        return replies.stream()
                .filter(RespValue::isError)
                .findFirst()
                .orElseGet(() -> request.largest(replies.stream()
                        .flatMap(rows -> rows.asList().stream())
                        .distinct()
                        .toList()));
    }

    /** One execution of the command. It receives the reply to each of its steps. */
    private final class Search extends ForwardedReply {
        private final BigKeysRequest request;
        private final int database;
        private final Queue<BigKeysRequest> steps = new ArrayDeque<>();
        private RespValue largest = RespValue.array();

        Search(BigKeysRequest request, int database, Reply reply) {
            super(reply);
            this.database = database;
            this.request = request;
        }

        /** Adds the requested ones of these hash slots. */
        void add(int first, int last) {
            int end = Math.min(last, request.last());
            for (int slot = Math.max(first, request.first()); slot <= end; slot += STEP_SLOTS) {
                steps.add(new BigKeysRequest(request.count(), slot, Math.min(end, slot + STEP_SLOTS - 1)));
            }
        }

        void next() {
            BigKeysRequest step = steps.poll();
            if (step == null) {
                reply.send(largest);
            } else if (database == 0) {
                new Delivery(
                                ClientState.orderOf(connection()),
                                table,
                                ShardTask.readShard(step.first(), 0, step::read),
                                this)
                        .submit();
            } else {
                PlainClient client = Objects.requireNonNull(ClientState.of(connection()).plain);
                try {
                    client.execute(new Queued(database, COMMAND, step.args()), this);
                } catch (CommandException e) {
                    reply.send(e.reply());
                }
            }
        }

        @Override
        public void send(RespValue value) {
            if (value instanceof RespValue.Array rows) {
                List<RespValue> all = new ArrayList<>(largest.asList());
                all.addAll(rows.items());
                largest = request.largest(all);
                connection().eventLoop().execute(this::next); // A call would need more stack with each step.
            } else {
                reply.send(value); // An error, or null if the client has disconnected.
            }
        }
    }
}
