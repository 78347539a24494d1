package io.raftkv.system.released;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.Completion;
import io.raftkv.raft.Configuration;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.RaftOptions;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.ResultCodec;
import io.raftkv.raft.SmallStateMachine;
import io.raftkv.raft.server.RaftServer;
import io.raftkv.raft.server.RaftServerBuilder;
import io.raftkv.raft.session.SessionCommand;
import io.raftkv.raft.session.SessionMachine;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * A program on the Raft library: three servers keep a text, to which commands append. {@link #main} runs with the jars of a release, so this
 * class may use only what the oldest release has.
 */
final class JournalProgram implements AutoCloseable {
    static final int SERVERS = 3;
    static final int COMMANDS = 300;
    static final long SESSION = 42;
    private static final long GROUP = 1;

    final List<RaftGroup> groups = new ArrayList<>();
    final List<Journal> journals = new ArrayList<>();
    private final List<RaftServer> servers = new ArrayList<>();

    static final class Journal implements SmallStateMachine {
        volatile String text = "";

        @Override
        public Object apply(EntryInfo entry, Bytes command) {
            text += command.toUtf8();
            return Bytes.utf8("length " + text.length());
        }

        @Override
        public byte[] save() {
            return Bytes.utf8(text).toArray();
        }

        @Override
        public void restore(byte[] state) {
            text = Bytes.wrap(state).toUtf8();
        }
    }

    /** Opens the folders. A new group begins with two voters, and the third server waits to be added. */
    JournalProgram(Path folder, List<Integer> ports) throws IOException {
        Configuration founders = Configuration.of(List.of(new ReplicaId(1, 1), new ReplicaId(2, 1)));
        for (int id = 1; id <= SERVERS; id++) {
            RaftServerBuilder builder = RaftServer.builder()
                    .clusterId("journal")
                    .serverId(id)
                    .dataFolder(folder.resolve("server-" + id))
                    .options(new RaftOptions().with(options -> options.segmentBytes = 8 << 10));
            for (int peer = 1; peer <= SERVERS; peer++) {
                builder.peer(peer, "127.0.0.1:" + ports.get(peer - 1));
            }
            RaftServer server = builder.start();
            servers.add(server);
            Journal journal = new Journal();
            journals.add(journal);
            SessionMachine machine = new SessionMachine(journal, ResultCodec.BYTES);
            groups.add(
                    id < SERVERS ? server.openGroup(GROUP, 1, founders, machine) : server.joinGroup(GROUP, 1, machine));
        }
    }

    /** Writes new folders: snapshots, a log of several files, a session and a change of members. Arguments: folder, ports. */
    public static void main(String[] args) throws Exception {
        List<Integer> ports = Stream.of(args).skip(1).map(Integer::valueOf).toList();
        JournalProgram program = new JournalProgram(Path.of(args[0]), ports);
        for (int number = 1; number <= COMMANDS; number++) {
            program.append(number);
            if (number == COMMANDS / 3) {
                program.takeSnapshot(program.groups.get(0));
            } else if (number == COMMANDS / 2) {
                var voters = new TreeSet<>(
                        program.groups.stream().map(RaftGroup::self).toList());
                program.atLeader(group -> group.changeMembers(voters, 1));
            } else if (number == COMMANDS - 50) {
                program.takeSnapshot(program.groups.get(1));
            }
        }
        Runtime.getRuntime().halt(0); // As in a crash.
    }

    /** Appends a number, once. Returns the reply of the session. */
    Object append(int number) throws Exception {
        Bytes command = SessionCommand.openingCommand(SESSION, number, number, Bytes.utf8(number + " "));
        return atLeader(group -> group.propose(command));
    }

    private void takeSnapshot(RaftGroup group) throws Exception {
        CompletableFuture<Object> done = new CompletableFuture<>();
        group.takeSnapshot(new Completion() {
            @Override
            public void succeeded(Object index) {
                done.complete(index);
            }

            @Override
            public void failed(RaftException failure) {
                done.completeExceptionally(failure);
            }
        });
        done.get(30, TimeUnit.SECONDS);
    }

    /** Sends a request that may be repeated to one replica after the other, until one executes it. */
    private Object atLeader(Function<RaftGroup, CompletionStage<Object>> request) throws Exception {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
        for (int i = 0; ; i = (i + 1) % SERVERS) {
            try {
                return request.apply(groups.get(i)).toCompletableFuture().get(30, TimeUnit.SECONDS);
            } catch (ExecutionException refused) {
                if (System.nanoTime() - deadline > 0) {
                    throw refused;
                }
            }
        }
    }

    @Override
    public void close() throws IOException {
        for (RaftServer server : servers) {
            server.close();
        }
    }
}
