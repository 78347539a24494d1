package io.raftkv.system.server;

import static org.awaitility.Awaitility.await;

import com.sun.management.ThreadMXBean;
import io.netty.util.ResourceLeakDetector;
import io.raftkv.config.HostPort;
import io.raftkv.config.StorageEngine;
import io.raftkv.kvserver.apply.CommandEncoder;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.raft.RaftGroup;
import io.raftkv.system.harness.FixedShards;
import io.raftkv.system.harness.TestCluster;
import io.raftkv.testkit.Patience;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/** Three servers with one shard, and the work that they do for the commands of a client. Its counts do not depend on the speed of the machine. */
final class CountedCluster implements AutoCloseable {

    private static final int SERVERS = 3;
    private static final ThreadMXBean JVM = (ThreadMXBean) ManagementFactory.getThreadMXBean();

    private final TestCluster cluster;
    private final int leader;
    private final ResourceLeakDetector.Level leakDetection = ResourceLeakDetector.getLevel();

    /** @param loops the event loops of each server */
    CountedCluster(Path folder, int loops) throws Exception {
        ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.DISABLED); // As in bin/raftkv.
        cluster = FixedShards.cluster(folder, SERVERS, 1);
        for (int i = 0; i < SERVERS; i++) {
            cluster.start(
                    i,
                    cluster.config(i, StorageEngine.MEMORY).toBuilder()
                            .set("ioThreads", loops)
                            .set("heartbeatMs", 500)
                            .set("electionMinMs", 3_000)
                            .set("electionMaxMs", 6_000)
                            .build());
        }
        leader = await().until(this::presentLeader, server -> server >= 0);
    }

    private int presentLeader() {
        return IntStream.range(0, SERVERS)
                .filter(server -> shard(server) != null && shard(server).leads())
                .findAny()
                .orElse(-1);
    }

    private ShardGroup shard(int server) {
        return cluster.server(server).table().group(0);
    }

    /** Connects to the leader. */
    Socket connect(boolean isPlain) throws IOException {
        HostPort address = isPlain ? cluster.plain(leader) : cluster.address(leader);
        Socket socket = new Socket(address.host(), address.port());
        socket.setTcpNoDelay(true);
        socket.setSoTimeout(30_000);
        return socket;
    }

    /** Waits until the followers have begun an empty entry behind all writes. They learn of its commit with the next one. */
    void settle() throws Exception {
        RaftGroup group = shard(leader).group();
        Patience.get(group.propose(CommandEncoder.time()).toCompletableFuture());
        long last = shard(leader).appliedIndex();
        Patience.get(group.propose(CommandEncoder.time()).toCompletableFuture());
        await().pollInSameThread().pollInterval(Duration.ofMillis(1)).until(() -> IntStream.range(0, SERVERS)
                .allMatch(server -> shard(server).appliedIndex() >= last));
    }

    /** Returns the bytes that all threads except the caller have allocated. */
    static long allocatedBytes() {
        return LongStream.of(JVM.getThreadAllocatedBytes(JVM.getAllThreadIds())).sum()
                - JVM.getCurrentThreadAllocatedBytes();
    }

    /** Returns how often the servers have searched a key in their trees, each key on its own. */
    long searches() {
        return IntStream.range(0, SERVERS)
                .mapToLong(server -> shard(server).engine().searches())
                .sum();
    }

    /** Returns how often a thread of a server has waited for work. An event loop waits for its sockets, and does not count. */
    static long handovers() {
        return Arrays.stream(JVM.getThreadInfo(JVM.getAllThreadIds()))
                .filter(thread -> thread != null && thread.getThreadName().startsWith("raftkv"))
                .mapToLong(ThreadInfo::getWaitedCount)
                .sum();
    }

    @Override
    public void close() {
        cluster.close();
        ResourceLeakDetector.setLevel(leakDetection);
    }
}
