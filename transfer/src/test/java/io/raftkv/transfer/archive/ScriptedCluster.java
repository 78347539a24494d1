package io.raftkv.transfer.archive;

import io.raftkv.kvserver.apply.AnswerCodec;
import io.raftkv.kvserver.apply.CommandEncoder;
import io.raftkv.kvserver.apply.DataCommands;
import io.raftkv.kvserver.apply.Ownership;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Limits;
import io.raftkv.kvserver.shard.state.ShardStateMachine;
import io.raftkv.kvserver.tools.ArchiveStreams;
import io.raftkv.protocol.Feature;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.CommittedEntry;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.OpenSnapshot;
import io.raftkv.raft.StateMachine;
import io.raftkv.raft.session.SessionMachine;
import io.raftkv.transfer.archive.ArchiveSource.Mark;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Two shards with three servers each, whose logs a test writes by hand. Each entry takes 10 ms. Keys must belong to their shards. */
final class ScriptedCluster implements ArchiveSource {
    static final long BEGIN_MS = 1_800_000_000_000L;

    private static final Limits LIMITS = new Limits(1024, 8 << 20);

    long nowMs = BEGIN_MS;
    long term = 1;
    /** The first entry that the servers have, by shard. */
    final long[] firstIndex = {1, 1};
    /** By how much the clock of each shard is ahead. */
    final long[] aheadMs = {0, 0};
    /** How many of the servers of each shard do not reply. */
    int downServers;

    String coordinator = "";
    final List<List<CommittedEntry>> logs = List.of(new ArrayList<>(), new ArrayList<>());

    /** Appends a write, whose words are separated by spaces. Returns its time. */
    long write(int shard, String words) {
        return append(shard, encode(words));
    }

    static Bytes encode(String words) {
        byte[][] args = Stream.of(words.split(" "))
                .map(word -> word.getBytes(StandardCharsets.UTF_8))
                .toArray(byte[][]::new);
        try {
            return CommandEncoder.encode(
                    DataCommands.get(words.split(" ", 2)[0]), Feature.ARCHIVES.level(), args, LIMITS);
        } catch (CommandException e) {
            throw new IllegalArgumentException(e);
        }
    }

    long append(int shard, Bytes... commands) {
        nowMs += 10;
        List<CommittedEntry> log = logs.get(shard);
        log.add(new CommittedEntry(
                new EntryInfo(log.size() + 1, nowMs - BEGIN_MS, nowMs + aheadMs[shard]), term, List.of(commands)));
        return nowMs;
    }

    /** Returns the present state of a shard. */
    ShardReplay replica(int shard) throws IOException {
        ShardReplay replica = new ShardReplay(new ShardStateMachine(null, Ownership.first(shard, 2)));
        for (CommittedEntry entry : logs.get(shard)) {
            replica.apply(entry);
        }
        return replica;
    }

    @Override
    public int shards() {
        return logs.size();
    }

    @Override
    public int founders() {
        return logs.size();
    }

    @Override
    public Mark mark(int shard, long index, long timeMs) {
        append(shard);
        return new Mark(logs.get(shard).size(), nowMs + aheadMs[shard]);
    }

    @Override
    public List<Replica> replicas(int shard) {
        return IntStream.range(0, 3)
                .<Replica>mapToObj(server -> new Server(shard, server < downServers))
                .toList();
    }

    @Override
    public byte[] coordinator() {
        return coordinator.getBytes(StandardCharsets.UTF_8);
    }

    private final class Server implements Replica {
        private final int shard;
        private final boolean isDown;

        Server(int shard, boolean isDown) {
            this.shard = shard;
            this.isDown = isDown;
        }

        @Override
        public InputStream log(long from, long to) throws IOException {
            if (isDown) {
                throw new ConnectException("the server is down");
            } else if (from < firstIndex[shard]) {
                throw new Compacted("entry " + from + " is deleted");
            }
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            for (CommittedEntry entry : logs.get(shard).subList((int) from - 1, (int) to)) {
                ArchiveStreams.writeEntry(new DataOutputStream(bytes), entry);
            }
            return new ByteArrayInputStream(bytes.toByteArray());
        }

        @Override
        public InputStream state() throws IOException {
            SessionMachine machine =
                    new SessionMachine(new ShardStateMachine(null, Ownership.first(shard, 2)), AnswerCodec.INSTANCE);
            List<CommittedEntry> log = logs.get(shard);
            log.forEach(entry -> entry.commands().forEach(command -> machine.apply(entry.info(), command)));
            ByteArrayOutputStream state = new ByteArrayOutputStream();
            try (StateMachine.FrozenState frozen = machine.freeze()) {
                frozen.writeTo(state);
            }
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            bytes.write(ArchiveStreams.WAIT);
            ArchiveStreams.writeState(
                    new DataOutputStream(bytes),
                    new OpenSnapshot(log.get(log.size() - 1).info(), new ByteArrayInputStream(state.toByteArray())));
            return new ByteArrayInputStream(bytes.toByteArray());
        }
    }
}
