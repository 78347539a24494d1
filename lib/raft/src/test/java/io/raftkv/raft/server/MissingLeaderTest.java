package io.raftkv.raft.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.raftkv.raft.Configuration;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.RaftOptions;
import io.raftkv.raft.ReplicaId;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** A group without a leader names the reason in its status and in the log. */
class MissingLeaderTest {
    private static final long GROUP = 1;
    private static final Configuration BOTH = Configuration.of(List.of(new ReplicaId(1, 1), new ReplicaId(2, 1)));

    @TempDir
    Path folder;

    private final Logger logger = (Logger) LoggerFactory.getLogger("io.raftkv.raft");
    private final Level level = logger.getLevel();
    private final List<String> warnings = new CopyOnWriteArrayList<>();
    private final AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
            warnings.add(event.getFormattedMessage());
        }
    };

    @BeforeEach
    void readLog() {
        appender.start();
        logger.addAppender(appender);
        logger.setLevel(Level.WARN);
    }

    @AfterEach
    void restoreLog() {
        logger.detachAppender(appender);
        logger.setLevel(level);
    }

    private RaftServer start(long id) throws IOException {
        return RaftServer.builder()
                .clusterId("test")
                .serverId(id)
                .dataFolder(folder.resolve("server-" + id))
                .listen("127.0.0.1:0")
                .options(new RaftOptions().with(o -> {
                    o.heartbeatMs = 20;
                    o.electionMinMs = 100;
                    o.electionMaxMs = 200;
                }))
                .start();
    }

    private static void awaitReason(RaftGroup group, String reason) {
        await().untilAsserted(() -> assertThat(group.status().whyNoLeader()).startsWith(reason));
    }

    @Test
    @Tag("full")
    void namesEachObstacleUntilThereIsALeader() throws IOException {
        try (RaftServer one = start(1)) {
            RaftGroup group = one.openGroup(GROUP, 1, BOTH, new Sum());
            await().until(() -> warnings.size() >= 2);
            assertThat(group.status().whyNoLeader()).isEqualTo("no address for server 2");

            String address;
            try (RaftServer two = start(2)) {
                address = "127.0.0.1:" + two.port();
                one.peer(2, address);
                two.peer(1, "127.0.0.1:" + one.port());
                awaitReason(group, "no reply from server 2");
                assertThat(warnings)
                        .satisfiesExactlyInAnyOrder(
                                line -> assertThat(line).startsWith("no address for server 2;"),
                                line -> assertThat(line).matches("group 1 1.1: no leader .*: no address for server 2"));

                two.openGroup(GROUP, 1, BOTH, new Sum());
                await().until(group::status, status -> status.leader() != null && status.whyNoLeader() == null);
            }
            awaitReason(group, "no link to server " + address);
        }
    }

    @Test
    void aReplicaThatJoinsWaitsForALeader() throws IOException {
        try (RaftServer server = start(1)) {
            assertThat(server.joinGroup(GROUP, 1, new Sum()).status().whyNoLeader())
                    .contains("not a voter");
        }
    }
}
