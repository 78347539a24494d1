package io.raftkv.kvserver.service;

import io.raftkv.kvserver.command.Limits;
import io.raftkv.testkit.Peer;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeAll;

/** Compares the commands and options that only Valkey has. For all others, RaftKV follows Redis. */
class ValkeyDifferenceTest extends SequenceComparison {

    @BeforeAll
    static void start() throws Exception {
        redis = new RedisProcess(Peer.VALKEY_9, folder, true);
        raftkv = new FakeServer(1, new Limits(1024, 8 << 20));
    }

    /** Keeps the classes, the additions, and the lines that create and check their data. */
    @Override
    String grammar() {
        return resource("/redis-commands.txt")
                .lines()
                .filter(line -> line.matches("<.*|GEOADD .*|[^X].* ~ .*(valkey|common|check).*"))
                .collect(Collectors.joining("\n"));
    }

    @Override
    int sequences() {
        return 200;
    }
}
