package counter;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.ResultCodec;
import io.raftkv.raft.SmallStateMachine;
import io.raftkv.raft.memory.MemoryDisk;
import io.raftkv.raft.memory.MemoryNetwork;
import io.raftkv.raft.server.RaftServer;
import io.raftkv.raft.session.LocalSessionLink;
import io.raftkv.raft.session.RaftSession;
import io.raftkv.raft.session.SessionExpiry;
import io.raftkv.raft.session.SessionLimits;
import io.raftkv.raft.session.SessionLink;
import io.raftkv.raft.session.SessionMachine;
import io.raftkv.raft.session.SessionOptions;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Draws 100 numbered tickets through a session, and loses the leader halfway. No ticket is skipped or drawn twice. */
public final class SessionExample {
    private SessionExample() {}

    /** Each command draws the next ticket, so a command must not be executed twice. */
    private static final class Tickets implements SmallStateMachine {
        private long last;

        @Override
        public Object apply(EntryInfo entry, Bytes command) {
            return Bytes.utf8(Long.toString(++last));
        }

        @Override
        public byte[] save() {
            return Bytes.utf8(Long.toString(last)).toArray();
        }

        @Override
        public void restore(byte[] state) {
            last = Long.parseLong(Bytes.wrap(state).toUtf8());
        }
    }

    public static void main(String[] args) throws Exception {
        System.out.println(drawTickets());
    }

    static List<String> drawTickets() throws Exception {
        MemoryNetwork network = new MemoryNetwork();
        try (RaftServer one = start(1, network);
                RaftServer two = start(2, network);
                RaftServer three = start(3, network)) {
            List<RaftGroup> replicas = List.of(open(one), open(two), open(three));
            RaftSession session = openSession(replicas);
            List<String> tickets = new ArrayList<>();
            while (tickets.size() < 100) {
                if (tickets.size() == 50) {
                    replicas.stream()
                            .filter(RaftGroup::isLeader)
                            .findFirst()
                            .ifPresent(leader -> network.isolate(leader.self().server()));
                }
                tickets.add(draw(session));
            }
            session.close().toCompletableFuture().get();
            return tickets;
        }
    }

    private static RaftServer start(long id, MemoryNetwork network) throws IOException {
        return RaftServer.builder()
                .clusterId("tickets")
                .serverId(id)
                .peer(1, "one:1")
                .peer(2, "two:1")
                .peer(3, "three:1")
                .inMemory(network, new MemoryDisk())
                .start();
    }

    private static RaftGroup open(RaftServer server) throws IOException {
        SessionMachine machine = new SessionMachine(new Tickets(), ResultCodec.BYTES);
        RaftGroup group = server.openGroup(1, machine);
        SessionExpiry.start(group, machine, SessionExpiry.DEFAULT_TTL_MS);
        return group;
    }

    private static RaftSession openSession(List<RaftGroup> replicas) throws Exception {
        SessionLink link = new LocalSessionLink(replicas, SessionLimits.DEFAULT);
        return RaftSession.open(link, replicas.get(0).loop(), SessionOptions.DEFAULT, "ticket office")
                .toCompletableFuture()
                .get();
    }

    private static String draw(RaftSession session) throws Exception {
        Bytes ticket = (Bytes) session.run(Bytes.utf8("draw")).toCompletableFuture().get();
        return ticket.toUtf8();
    }
}
