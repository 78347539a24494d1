package io.raftkv.kvserver.feed;

import io.netty.channel.EventLoop;
import io.raftkv.access.User;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Decimal;
import io.raftkv.kvserver.command.PlainDatabases;
import io.raftkv.kvserver.command.feed.FeedFilter;
import io.raftkv.kvserver.plain.DatabaseShards;
import io.raftkv.kvserver.plain.FeedWork;
import io.raftkv.kvserver.plain.OwnReply;
import io.raftkv.kvserver.plain.ShardClient;
import io.raftkv.kvserver.route.ClientState;
import io.raftkv.kvserver.route.Handlers;
import io.raftkv.kvserver.route.LocalLeader;
import io.raftkv.kvserver.route.LocalShards;
import io.raftkv.protocol.Bookmark;
import io.raftkv.protocol.Feature;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.CommandTable;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/**
 * Executes the commands of the feed, at both ports:
 *
 * <pre>
 * RKV.CHANGES cursor ...                   see {@link ChangesRequest}
 * RKV.FEED ON ... | OFF | STATUS           see {@link FeedOptions}. Each returns the status
 * RKV.FEED HISTORY cursor                  see {@link HistoryCheck}
 * RKV.BOOKMARK SET shard name index time   returns the index and the cluster time of its own entry
 * RKV.BOOKMARK DEL shard name              the same
 * RKV.BOOKMARK LIST shard
 * </pre>
 *
 * <p>Threads: the loops of the connections.
 */
public final class FeedCommands {

    private final LocalShards shards;
    private final ShardTable table;
    private final LocalLeader leader;
    private final Map<EventLoop, OfLoop> byLoop = new ConcurrentHashMap<>();

    /** The readers of one event loop have connections of their own to the leaders. So no write waits behind a page. */
    private final class OfLoop implements Leaders {
        private final DatabaseShards links;
        private final Reply own;
        final FeedWatch watch = new FeedWatch(this);

        OfLoop(EventLoop loop) {
            links = new DatabaseShards(table, loop, leader);
            own = new OwnReply(loop);
        }

        @Override
        public int shards() {
            return table.shards();
        }

        @Override
        public void send(int shard, FeedWork work, int timeoutMs, Consumer<RespValue> result) {
            // In a task, because a leader on this loop may reply at once, and a page can take many rounds.
            links.client(shard).repeat(work, timeoutMs, own, value -> own.connection()
                    .eventLoop()
                    .execute(() -> result.accept(value)));
        }
    }

    public FeedCommands(LocalShards shards, LocalLeader leader) {
        this.shards = shards;
        this.table = shards.table;
        this.leader = leader;
    }

    public void register(CommandTable rows) {
        Handlers.add(rows, "rkv.changes", Handlers.checked(this::changes));
        Handlers.add(rows, "rkv.feed", Handlers.checked(this::feed));
        Handlers.add(rows, "rkv.bookmark", Handlers.checked(this::bookmark));
    }

    private OfLoop leaders(RespConnection connection, String command) throws CommandException {
        shards.levels.check(command, Feature.CHANGE_FEED);
        OfLoop leaders = byLoop.computeIfAbsent(connection.eventLoop(), OfLoop::new);
        leaders.links.checkKnown();
        return leaders;
    }

    private void changes(RespConnection connection, byte[][] args, Reply reply) throws CommandException {
        OfLoop leaders = leaders(connection, "rkv.changes");
        ChangesRequest request = ChangesRequest.parse(args, shards.limits);
        boolean mayWait = request.blockMs() != ChangesRequest.NO_WAIT;
        String refusal = mayWait ? reply.keepIn(shards.memory.blockedClients) : null;
        if (refusal != null) {
            throw new CommandException("OOM " + refusal);
        }
        ChangesCall call = new ChangesCall(request, leaders, leaders.watch, () -> filter(connection, request), reply);
        connection.pauseInput();
        connection.watchEnd();
        Consumer<Runnable> work = done -> call.start(() -> {
            done.run();
            connection.resumeInput();
        });
        ClientState.orderOf(connection)
                .barrier(() -> reply.inOrder(reply::none), work, mayWait ? call::endWaiting : null);
    }

    private FeedFilter filter(RespConnection connection, ChangesRequest request) {
        User user = ClientState.userOf(connection);
        boolean hasAllRights = user == null ? connection.isMember() : user.isUnrestricted();
        return new FeedFilter(
                request.databases(),
                request.pattern(),
                hasAllRights ? null : user == null ? User.named("nobody") : user,
                sharedDatabase());
    }

    private void feed(RespConnection connection, byte[][] args, Reply reply) throws CommandException {
        Leaders leaders = leaders(connection, "rkv.feed");
        String subcommand = CommandSpec.lowerCase(args[1]);
        if (subcommand.equals("status") && args.length == 2) {
            inOrder(
                    reply,
                    end -> FeedSurvey.take(
                            leaders, survey -> end.accept(survey.status().toReply()), end));
        } else if (subcommand.equals("history") && args.length == 3) {
            inOrder(reply, end -> HistoryCheck.run(leaders, args[2], end));
        } else if (subcommand.equals("on") || subcommand.equals("off") && args.length == 2) {
            FeedOptions options = subcommand.equals("on") ? FeedOptions.parse(args) : null;
            inOrder(reply, end -> new FeedSetup(leaders, table.serverId() + connection.id(), shards.levels.level(), end)
                    .change(options, sharedDatabase()));
        } else {
            throw new CommandException("ERR use RKV.FEED ON [DB list] [PREFIX prefix]... [MAXBYTES bytes] [MAXAGE ms]"
                    + " [RESTART], RKV.FEED OFF, RKV.FEED STATUS, or RKV.FEED HISTORY cursor");
        }
    }

    private int sharedDatabase() {
        return PlainDatabases.forClients(table.sharedDatabase());
    }

    private void bookmark(RespConnection connection, byte[][] args, Reply reply) throws CommandException {
        Leaders leaders = leaders(connection, "rkv.bookmark");
        long shard = Decimal.parse(args[2]);
        FeedWork work = bookmarkWork(args);
        if (shard < 0 || shard >= table.shards()) {
            throw new CommandException("TRYAGAIN this server does not know shard " + shard);
        }
        inOrder(
                reply,
                end -> leaders.send((int) shard, work, ShardClient.TIMEOUT_MS, result -> {
                    boolean isList = work instanceof FeedWork.Describe && !result.isError();
                    end.accept(isList ? bookmarksIn(FeedWork.Description.of(result)) : result);
                }));
    }

    private static RespValue bookmarksIn(FeedWork.Description shard) {
        return RespValue.array(
                shard.readers().bookmarks().stream().map(Bookmark::toReply).toList());
    }

    private static FeedWork bookmarkWork(byte[][] args) throws CommandException {
        String name = args.length > 3 ? new String(args[3], StandardCharsets.UTF_8) : "";
        try {
            return switch (CommandSpec.lowerCase(args[1]) + "/" + args.length) {
                case "set/6" -> new FeedWork.Mark(new Bookmark(name, Decimal.parse(args[4]), Decimal.parse(args[5])));
                case "del/4" -> new FeedWork.Unmark(new Bookmark(name, 0, 0));
                case "list/3" -> new FeedWork.Describe();
                default ->
                    throw new CommandException("ERR use RKV.BOOKMARK SET shard name index time, RKV.BOOKMARK DEL shard"
                            + " name, or RKV.BOOKMARK LIST shard");
            };
        } catch (IllegalArgumentException e) {
            throw new CommandException("ERR " + e.getMessage());
        }
    }

    /** Runs work after the earlier commands of the connection, and before the later ones. */
    private static void inOrder(Reply reply, Consumer<Consumer<RespValue>> work) {
        ClientState.orderOf(reply.connection())
                .barrier(
                        reply::nil,
                        done -> work.accept(result -> {
                            reply.send(result);
                            done.run();
                        }));
    }
}
