package io.raftkv.kvserver.service;

import io.raftkv.kvserver.command.Limits;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;

/**
 * Compares what clients without cluster support get with the replies of a single Redis. The keys have different hash slots. Clients with protocol
 * 2 ask a server that forwards their commands to the leader, the others ask the leader.
 */
class PlainDifferenceTest extends RedisDifferenceTest {
    private static FakeServer follower;

    @BeforeAll
    static void start() throws Exception {
        redis = new RedisProcess(folder, false);
        raftkv = new FakeServer(1, new Limits(1024, 8 << 20));
        follower = FakeServer.forwardingTo(raftkv);
    }

    @AfterAll
    static void stopFollower() {
        if (follower != null) {
            follower.close();
        }
    }

    @Override
    int port(int protocol) {
        return (protocol == 2 ? follower : raftkv).plainPort();
    }

    /** Most commands run the same code as for cluster clients. */
    @Override
    int sequences() {
        return 500;
    }

    /** SCRIPT EXISTS describes the replica of the server itself, and the follower has none. */
    @Override
    String grammar() {
        return redisGrammar().replace("{1}", "").replaceAll("(?m)^(CLUSTER|SCRIPT EXISTS).*", "")
                + resource("/plain-commands.txt");
    }
}
