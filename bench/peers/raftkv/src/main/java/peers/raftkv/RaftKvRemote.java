package peers.raftkv;

import io.raftkv.raft.EntryInfo;
import io.raftkv.service.Codec;
import io.raftkv.service.Codecs;
import io.raftkv.service.RaftService;
import io.raftkv.service.RaftServiceClient;
import io.raftkv.service.SmallServiceMachine;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import peers.Cluster;

/** A {@code RaftService} and one client, with default settings. Each command has a session number, and is executed once. */
public final class RaftKvRemote implements Cluster {
    private static final Codecs<byte[], byte[], Long> CODECS = new Codecs<>("bench", 1, Codec.BYTES, Codec.BYTES, Codec.LONG);

    private final List<RaftService> members = new ArrayList<>();
    private RaftServiceClient<byte[], byte[], Long> client;

    @Override
    public void start(Path folder, int groups) throws IOException {
        List<String> addresses = new ArrayList<>();
        for (int i = 0; i < NODES; i++) {
            addresses.add("127.0.0.1:" + (7301 + i));
            members.add(RaftService.builder(new Count(), CODECS)
                    .listen(addresses.get(i))
                    .dataFolder(folder.resolve("node-" + i))
                    .start());
        }
        client = RaftServiceClient.connect(String.join(",", addresses), CODECS);
        client.admin().found();
    }

    @Override
    public void propose(int group, byte[] entry, Outcome outcome) {
        client.submit(entry).whenComplete((count, failure) -> outcome.done(failure == null));
    }

    @Override
    public void close() throws IOException {
        client.close();
        for (RaftService member : members) {
            member.close();
        }
    }

    private static final class Count implements SmallServiceMachine<byte[], byte[], Long> {
        private long count;

        @Override
        public Long apply(EntryInfo entry, byte[] command) {
            return ++count;
        }

        @Override
        public Long query(byte[] query) {
            return count;
        }

        @Override
        public void save(DataOutputStream out) throws IOException {
            out.writeLong(count);
        }

        @Override
        public void restore(DataInputStream in) throws IOException {
            count = in.readLong();
        }
    }
}
