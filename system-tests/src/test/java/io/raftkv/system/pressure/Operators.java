package io.raftkv.system.pressure;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.system.harness.Run;
import java.time.Duration;

/** The {@linkplain User users} that stand for the work of an operator, and for faults. */
final class Operators {
    private Operators() {}

    /** Other users may end the backup, as by killing its server. Then the next one must complete. */
    static void backup(Load load) {
        Cluster cluster = load.cluster();
        load.operate(random -> {
            if (cluster.backUp().code() != 0) {
                load.afterwards(again -> Cluster.succeeded(cluster.backUp()));
            }
        });
    }

    /** The archive must cover a time after the pressure, and the replay must reach it. */
    static void archive(Load load) {
        Cluster cluster = load.cluster();
        load.prepare(random -> cluster.startArchiver());
        load.afterwards(random -> cluster.endArchiver());
    }

    /** Freezes shards, and reads them so slowly that the copies never end. */
    static void slowBackup(Load load) {
        load.repeat(2, random -> {
            try (Connection connection = new Connection(load.focus()).tolerate("BUSY|ERR .*(backup|shard|split)")) {
                int shard = random.nextInt(load.cluster().setup().shards());
                Object[] open = shard == 0
                        ? new Object[] {"RKV.BACKUP", "OPEN", shard, "DATABASES"}
                        : new Object[] {"RKV.BACKUP", "OPEN", shard, "KEYS", "SLOTS", "0-16383"};
                String backup = connection.require(open).asMap().get("backup").asText();
                int part = 0;
                while (load.lasts(Duration.ofSeconds(1))) {
                    connection.require("RKV.BACKUP", "READ", backup, part++);
                }
                connection.call("RKV.BACKUP", "CLOSE", backup);
            }
        });
    }

    /** The split goes on beside the checks, and beside the next seeds. */
    static void split(Load load) {
        Cluster cluster = load.cluster();
        load.operate(random -> assertDoneOrRefused(
                cluster.raftkv("ctl", "split", random.nextInt(cluster.setup().shards()), "--no-wait")));
    }

    /** The moves go on beside the checks, and beside the next seeds. */
    static void move(Load load) {
        load.prepare(random -> load.cluster().startGuest());
        load.operate(random -> assertDoneOrRefused(load.cluster().joinOrLeave()));
    }

    private static void assertDoneOrRefused(Run result) {
        assertThat(result.err()).doesNotContain("Exception", "internal", "Usage");
    }

    /** Fills the coordinator with slots, as far as it takes them. */
    static void slots(Load load) {
        load.repeat(1, random -> {
            int port = load.cluster().coordinatorPorts().get(random.nextInt(3));
            try (Connection connection = new Connection(port).tolerate("NOLEADER|BUSY|TIMEOUT|REFUSED")) {
                while (load.lasts(Duration.ofMillis(20))) {
                    connection.call("SETSLOT", "pressure", random.nextInt(10_000), "x".repeat(60_000));
                }
            }
        });
    }

    static void laggingFollower(Load load) {
        load.operate(random -> {
            load.cluster().signal(load.victim(), "STOP");
            try {
                load.lasts(Duration.ofMillis(random.nextInt(2_000, 3_500)));
            } finally {
                load.cluster().signal(load.victim(), "CONT");
            }
        });
    }

    static void restart(Load load) {
        load.operate(random -> {
            load.lasts(Duration.ofMillis(random.nextInt(1_500)));
            load.cluster().kill(load.victim());
            load.cluster().startServer(load.victim());
        });
    }
}
