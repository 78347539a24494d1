package io.raftkv.kvserver.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.kvserver.apply.DataCommands;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.Limits;
import io.raftkv.kvserver.service.CommandGrammar.Generated;
import io.raftkv.protocol.AcrossSlots;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;

/** Compares a shared database in four shards with a single Redis. Commands that may span slots get keys of all shards. */
class SharedDifferenceTest extends SequenceComparison {
    private static FakeServer follower;

    @BeforeAll
    static void start() throws Exception {
        redis = new RedisProcess(folder, false);
        raftkv = new FakeServer(4, new Limits(1024, 8 << 20));
        follower = FakeServer.forwardingTo(raftkv);
        assertThat(raftkv.call("RKV.SHARE", "0", "SHARE").asList().get(1).asText())
                .isEqualTo("shared");
        // One client cannot see a difference between the two orders.
        assertThat(follower.call("CONFIG", "SET", "shared-pipeline-order", "key"))
                .isEqualTo(RespValue.ok());
        assertThat(follower.call("CONFIG", "GET", "shared-pipeline-order").toString())
                .contains("key");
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

    @Override
    int sequences() {
        return 300;
    }

    /** Leaves out what the rule refuses, and the other databases. */
    @Override
    List<Generated> sequence(Random random) {
        List<Generated> allowed = new ArrayList<>();
        boolean inTransaction = false;
        for (Generated command : super.sequence(random)) {
            String name = CommandSpec.lowerCase(command.args()[0]);
            inTransaction |= name.equals("multi");
            Command known = DataCommands.findOnDatabase(name);
            if (known == null
                    || !known.spec().accepts(command.args().length)
                    || !name.equals("select")
                            && AcrossSlots.refusal(known.spec(), command.args(), inTransaction) == null) {
                allowed.add(command);
            }
        }
        return allowed;
    }

    @Override
    String grammar() {
        return redisGrammar().replaceAll("(?m)^(CLUSTER|SCRIPT EXISTS).*", "") + resource("/shared-commands.txt");
    }
}
