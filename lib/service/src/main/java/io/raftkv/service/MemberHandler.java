package io.raftkv.service;

import io.netty.channel.EventLoop;
import io.raftkv.net.tls.PeerKey;
import io.raftkv.resp.CommandHandler;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.CommandTable;
import io.raftkv.resp.ConnectionCommands;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespHandler;
import io.raftkv.resp.RespValue;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Receives all requests of a member, and runs its periodic work. Threads: the loop. */
final class MemberHandler implements RespHandler {
    private static final int ADVANCE_MS = 200;

    private final LocalMember self;
    private final EventLoop loop;
    private final Gossip gossip;
    private final Steward steward;
    private final SnapshotCommands snapshots;
    private final CommandTable table = new CommandTable().register(new ConnectionCommands(Map.of()));
    private final Set<RespConnection> connections = new HashSet<>();
    private @Nullable Roster announced;

    MemberHandler(
            LocalMember self, ServiceState<?, ?, ?> state, EventLoop loop, @Nullable PeerKey key, Executor transfers) {
        this.self = self;
        this.loop = loop;
        this.gossip = new Gossip(self, state.name(), loop, key);
        this.steward = new Steward(self, state, gossip);
        this.snapshots = new SnapshotCommands(self, state, transfers);
        CallCommands calls = new CallCommands(self, state, steward);
        MemberCommands members = new MemberCommands(self, state.name(), steward, gossip);

        add("open", 1, "Opens a session.", calls::open);
        add("submit", 6, "Executes a command once.", calls::submit);
        add("query", 3, "Reads the state.", calls::query);
        add("close", 2, "Closes a session.", calls::close);
        add("status", 1, "Describes this member, and lists all.", members::status);
        add("meet", 3, "Passes the list of members on.", members::meet);
        add("found", -4, "Founds a service.", members::found);
        add("add", 4, "Adds a member.", members::add);
        add("locate", -3, "Names the addresses of members that have moved.", members::locate);
        add("move", -3, "Stores new addresses.", members::move);
        add("remove", 2, "Removes a member.", members::remove);
        add("lead", 2, "Moves the leader.", members::lead);
        add("snapshot", 1, "Replaces the log by a snapshot.", snapshots::snapshot);
        add("export", 1, "Takes a snapshot.", snapshots::export);
        add("download", 2, "Returns the next part of the snapshot.", snapshots::download);
        add("upload", 3, "Stores a part of the snapshot for FOUND.", snapshots::upload);
        loop.scheduleWithFixedDelay(gossip::meetStrangers, ADVANCE_MS, ADVANCE_MS, TimeUnit.MILLISECONDS);
        loop.scheduleWithFixedDelay(steward::advance, ADVANCE_MS, ADVANCE_MS, TimeUnit.MILLISECONDS);
    }

    private void add(String name, int arity, String summary, CommandHandler handler) {
        table.register(CommandSpec.keyless(name, arity, "service", summary), (connection, args, reply) -> {
            try {
                handler.command(connection, args, reply);
            } catch (Wire.Refusal e) {
                reply.send(Wire.error(e.code, e.getMessage()));
            } catch (IllegalArgumentException e) {
                reply.send(Wire.error(ServiceException.REFUSED, e.getMessage()));
            }
        });
    }

    /** The roster or the leader has changed. Threads: any. */
    void changed() {
        if (!loop.isShuttingDown()) {
            loop.execute(() -> {
                announce();
                steward.advance();
            });
        }
    }

    /** An idle client must learn the new addresses before the old ones are gone. */
    private void announce() {
        Roster roster = self.roster();
        if (roster != null && !roster.equals(announced)) {
            announced = roster;
            RespValue.Push push = RespValue.push(Wire.MEMBERS, roster.toValue());
            List.copyOf(connections).stream()
                    .filter(connection -> connection.protocol() == 3)
                    .forEach(connection -> connection.push(push));
            gossip.exchange();
        }
    }

    @Override
    public void everySecond() {
        gossip.exchange();
    }

    @Override
    public void connected(RespConnection connection) {
        connections.add(connection);
    }

    @Override
    public void command(RespConnection connection, byte[][] args, Reply reply) {
        table.command(connection, args, reply);
    }

    @Override
    public void disconnected(RespConnection connection) {
        connections.remove(connection);
        snapshots.disconnected(connection);
    }
}
