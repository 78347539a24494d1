package peers.ratis;

import java.nio.file.Path;
import org.apache.ratis.client.RaftClient;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import peers.Cluster;

/** The servers of {@link Ratis}, and one {@code RaftClient} with default settings. It allows 100 calls in flight. */
public final class RatisRemote implements Cluster {
    private final Ratis servers = new Ratis();
    private RaftClient client;

    @Override
    public void start(Path folder, int groups) throws Exception {
        servers.start(folder, 1);
        client = RaftClient.newBuilder()
                .setProperties(new RaftProperties())
                .setRaftGroup(servers.firstGroup())
                .build();
    }

    @Override
    public void propose(int group, byte[] entry, Outcome outcome) {
        client.async()
                .send(Message.valueOf(UnsafeByteOperations.unsafeWrap(entry)))
                .whenComplete((reply, failure) -> outcome.done(failure == null && reply.isSuccess()));
    }

    @Override
    public void close() throws Exception {
        client.close();
        servers.close();
    }
}
