package io.raftkv.raft.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.RaftOptions;
import io.raftkv.raft.StateMachine;
import io.raftkv.testkit.Patience;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A server with real threads and files, inside a program that interrupts and closes it from anywhere. */
class HostProgramTest {
    private static final long GROUP = 1;

    @TempDir
    Path folder;

    private RaftServer server;

    private static RaftServerBuilder builder(Path folder) {
        return RaftServer.builder().clusterId("test").dataFolder(folder).options(new RaftOptions().with(o -> {
                    o.heartbeatMs = 10;
                    o.electionMinMs = 20;
                    o.electionMaxMs = 40;
                }));
    }

    private RaftGroup lead(RaftServerBuilder builder, StateMachine machine) throws IOException {
        server = builder.start();
        RaftGroup group = server.openGroup(GROUP, machine);
        await().until(group::isLeader);
        return group;
    }

    @AfterEach
    void close() throws IOException {
        if (server != null) {
            server.close();
        }
    }

    /** The loop writes the log itself after some quick syncs. */
    @Test
    @Tag("full")
    void interruptsOfTheLoopDoNotStopTheServer() throws Exception {
        RaftGroup group = lead(builder(folder), new Sum());
        Thread loop = Patience.get(CompletableFuture.supplyAsync(Thread::currentThread, group.loop()));
        for (long sum = 1; sum <= 500; sum++) {
            CompletionStage<Object> added = group.propose(Sum.add(1));
            loop.interrupt();
            assertThat(Patience.get(added)).isEqualTo(sum);
        }
    }
}
