package io.raftkv.kvserver.reopen;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.kvserver.reopen.ClosedReplica.Action;
import io.raftkv.kvserver.reopen.ClosedReplica.Room;
import io.raftkv.resp.Fields;
import io.raftkv.resp.RespValue;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ReopenDecisionsTest {
    private static final long SECOND = 1_000_000_000;
    private static final LeaderCopy SERVED = new LeaderCopy("a", 800, 70, 70);

    private final ClosedReplica replica = new ClosedReplica();

    private Action next(long free, long reachable, LeaderCopy copy, long second) {
        return replica.next(new Room(free, reachable, 0), () -> copy, second * SECOND);
    }

    @Test
    void aReplicaOpensOnlyWithAMargin() {
        replica.closed(800, 60, 0);
        assertThat(next(849, 849, SERVED, 5)).isEqualTo(Action.WAIT);
        assertThat(next(850, 850, SERVED, 6)).isEqualTo(Action.OPEN);
    }

    @Test
    void aReplicaThatItsShardNeedsOpensWithoutAMargin() {
        replica.closed(800, 60, 0);
        assertThat(replica.next(new Room(0, 0, 799), () -> null, 5 * SECOND)).isEqualTo(Action.WAIT);
        assertThat(replica.next(new Room(0, 0, 800), () -> SERVED, 5 * SECOND)).isEqualTo(Action.WAIT);
        assertThat(keptWhileClosed(new Room(0, 850, 800), null, 5))
                .as("a cache evicts first")
                .isEqualTo(1_200);
        assertThat(replica.next(new Room(400, 850, 1_200), () -> null, 5 * SECOND))
                .isEqualTo(Action.OPEN);
        assertThat(replica.next(new Room(0, 50, 800), () -> null, 5 * SECOND)).isEqualTo(Action.OPEN);
        assertThat(replica.next(new Room(0, 850, 800), () -> null, 40 * SECOND))
                .as("in vain")
                .isEqualTo(Action.OPEN);

        replica.opened(40 * SECOND);
        assertThat(replica.expectedBytes(300, 41 * SECOND)).isEqualTo(550);
    }

    @Test
    void aReplicaThatIsClosedEachTimeOpensEverMoreRarely() {
        replica.closed(800, 60, 0);
        int attempts = 0;
        for (long second = 0; second < 3_600; second++) {
            if (next(850, 850, null, second) == Action.OPEN) {
                attempts++;
                replica.opened(second * SECOND);
                replica.closed(800, 60, second * SECOND);
            }
        }
        assertThat(attempts).isBetween(10, 15);
    }

    @Test
    void aCacheEvictsOnlyIfThatCanSufficeAndNotForEver() {
        replica.closed(800, 60, 0);
        assertThat(next(0, 849, SERVED, 5)).isEqualTo(Action.WAIT);
        assertThat(next(0, 850, SERVED, 6)).isEqualTo(Action.EVICT);
        assertThat(replica.wantedBytes()).isEqualTo(850);
        assertThat(next(0, 850, SERVED, 40)).isEqualTo(Action.WAIT);
        assertThat(next(0, 850, SERVED, 90)).isEqualTo(Action.WAIT);
        assertThat(next(0, 850, SERVED, 100)).isEqualTo(Action.EVICT);
    }

    @Test
    void aCacheEvictsBeyondItsLimitOnlyForAShardThatIsDownAndNotForEver() {
        replica.closed(800, 60, 0);
        Room full = new Room(100, 700, 200);
        assertThat(keptWhileClosed(full, SERVED, 5)).isZero();
        assertThat(keptWhileClosed(new Room(100, 700, 199), null, 5)).isZero();
        assertThat(keptWhileClosed(full, null, 6)).isEqualTo(1_200);
        assertThat(keptWhileClosed(full, null, 40)).isZero();
        assertThat(keptWhileClosed(full, null, 90)).isZero();
        assertThat(keptWhileClosed(full, null, 100)).isEqualTo(1_200);
    }

    @Test
    void theRoomIsAlsoKeptIfTheKnownNeedFitsAndDoesNotShrinkWithIt() {
        replica.closed(800, 60, 0);
        replica.closed(300, 60, 0);
        assertThat(next(850, 850, null, 5)).isEqualTo(Action.OPEN);
        assertThat(replica.keptBytes(0, 57, 60, 5 * SECOND)).isEqualTo(1_200);
        assertThat(replica.keptBytes(0, 57, 60, 40 * SECOND))
                .as("no further decision")
                .isZero();
    }

    private long keptWhileClosed(Room room, LeaderCopy copy, long second) {
        assertThat(replica.next(room, () -> copy, second * SECOND)).isEqualTo(Action.WAIT);
        return replica.keptBytes(0, 57, 60, second * SECOND);
    }

    @Test
    void thatRoomIsKeptUntilTheEntryThatDidNotFitIsApplied() {
        replica.closed(800, 60, 0);
        assertThat(replica.next(new Room(0, 0, 800), () -> null, 5 * SECOND)).isEqualTo(Action.OPEN);
        assertThat(replica.keptBytes(0, 57, 60, 5 * SECOND)).as("it loads").isEqualTo(1_200);
        replica.opened(5 * SECOND);

        assertThat(replica.keptBytes(200, 50, 50, 6 * SECOND)).as("an election").isEqualTo(1_000);
        assertThat(replica.keptBytes(200, 50, 50, 40 * SECOND)).as("no leader").isZero();
        assertThat(replica.keptBytes(200, 59, 61, 600 * SECOND))
                .as("a long write")
                .isEqualTo(1_000);
        assertThat(replica.keptBytes(200, 60, 61, 6 * SECOND)).isZero();

        replica.closed(800, 70, 10 * SECOND);
        assertThat(replica.keptBytes(0, 60, 70, 10 * SECOND)).as("a pause").isZero();
        assertThat(next(850, 850, SERVED, 20)).isEqualTo(Action.OPEN);
        assertThat(replica.keptBytes(0, 60, 70, 20 * SECOND))
                .as("the shard is served")
                .isZero();
    }

    @Test
    void aReplicaGivesUpItsStateOnlyForASmallSnapshot() {
        replica.closed(800, 60, 0);
        assertThat(next(500, 500, new LeaderCopy("a", 500, 70, 70), 5)).isEqualTo(Action.WAIT);
        assertThat(next(500, 500, new LeaderCopy("a", 100, 80, 70), 6)).isEqualTo(Action.ASK_FOR_SNAPSHOT);
        assertThat(next(500, 500, new LeaderCopy("a", 100, 95, 90), 7)).isEqualTo(Action.DISCARD);
    }

    @Test
    void aReplicaThatTheMajorityNeedsKeepsItsState() {
        assertThat(proven(row("following", 2, 0), 10, 10)).isNotNull();

        assertThat(proven(null, 10, 10)).as("no reply").isNull();
        assertThat(proven(row("closed: no room", 2, 0), 10, 10)).isNull();
        assertThat(proven(row("following", 2, 1), 10, 10)).as("recovers").isNull();
        assertThat(proven(row("following", 3, 0), 10, 10)).as("another leader").isNull();
        assertThat(proven(row("following", 2, 0), 9, 10)).as("lags").isNull();
        assertThat(proven(row("following", 2, 0), 10, 11))
                .as("an outdated leader")
                .isNull();
    }

    /** Server a leads with commit index 10, b follows, and c is closed. */
    private static LeaderCopy proven(Fields follower, long match, long ownCommit) {
        Map<String, Fields> rows = new HashMap<>();
        rows.put(
                "a",
                row("serving", 2, 0)
                        .add("commit", 10)
                        .add("applied", 10)
                        .add("snapshot", 0)
                        .add("bytes", 0)
                        .add("session-bytes", 0)
                        .add("members", RespValue.array(voter("a", 10), voter("b", match), voter("c", 10))));
        if (follower != null) {
            rows.put("b", follower);
        }
        rows.replaceAll((server, row) -> Fields.of(row.toReply()));
        return LeaderCopy.proven(rows, 2, ownCommit);
    }

    private static Fields row(String state, long term, long recovering) {
        return new Fields().add("state", state).add("term", term).add("recovering", recovering);
    }

    private static RespValue voter(String address, long match) {
        return RespValue.array(RespValue.bulk(address), RespValue.integer(match), RespValue.bulk("voter"));
    }
}
