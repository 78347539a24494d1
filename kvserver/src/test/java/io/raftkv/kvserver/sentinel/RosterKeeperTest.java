package io.raftkv.kvserver.sentinel;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.config.HostPort;
import org.junit.jupiter.api.Test;

class RosterKeeperTest {
    private static Roster tick(RosterKeeper keeper, int ticks, long... reporting) {
        Roster roster = Roster.NONE;
        for (int i = 0; i < ticks; i++) {
            for (long server : reporting) {
                keeper.report(new Roster.Server(server, new HostPort("", (int) server), true, 0, false), 0, false);
            }
            roster = keeper.tick(server -> server != 3);
        }
        return Roster.of(roster.toReply());
    }

    @Test
    void theMasterChangesOnlyWhenItIsDown() {
        Roster first = tick(new RosterKeeper(2, Roster.NONE), 2, 1, 2, 3);
        assertThat(first.master()).isEqualTo(2);

        RosterKeeper successor = new RosterKeeper(1, first);
        assertThat(tick(successor, RosterKeeper.DOWN_TICKS - 1, 1)).isEqualTo(first);
        assertThat(tick(successor, 20, 1, 2, 3)).isEqualTo(first);

        assertThat(tick(successor, RosterKeeper.DOWN_TICKS, 1).master())
                .as("the leader may be cut off")
                .isEqualTo(2);
        Roster next = tick(successor, RosterKeeper.LONELY_TICKS - RosterKeeper.DOWN_TICKS, 1);
        assertThat(next.master()).isOne();
        assertThat(next.epoch()).isEqualTo(first.epoch() + 1);
        assertThat(next.digest()).isNotEqualTo(first.digest());
        assertThat(next.servers())
                .as("server 3 has left the cluster")
                .extracting(Roster.Server::isUp)
                .containsExactly(true, false);
        assertThat(tick(successor, 20, 1, 2).master()).isOne();
    }

    @Test
    void aLeaderThatHearsAnotherServerReplacesTheMasterAtOnce() {
        RosterKeeper successor = new RosterKeeper(1, tick(new RosterKeeper(2, Roster.NONE), 2, 1, 2, 4));
        assertThat(tick(successor, RosterKeeper.DOWN_TICKS, 1, 4).master()).isOne();
    }

    @Test
    void aLeaderThatHasJustStartedKeepsTheMasterOfTheOthers() {
        RosterKeeper keeper = new RosterKeeper(1, Roster.NONE);
        assertThat(tick(keeper, 1, 1).master()).isZero();
        keeper.report(new Roster.Server(2, new HostPort("", 2), true, 0, false), 4, true);
        tick(keeper, 2, 1, 2);
        Roster roster = tick(keeper, 20, 1, 2, 4);
        assertThat(roster.master()).isEqualTo(4);
        assertThat(roster.isUsed()).isTrue();
    }

    @Test
    void aLeaderWithoutAPlainPortChoosesAnotherServer() {
        assertThat(tick(new RosterKeeper(9, Roster.NONE), 2, 4, 5).master()).isEqualTo(4);
    }

    @Test
    void anAddressBelongsToItsLastServer() {
        RosterKeeper keeper = new RosterKeeper(1, Roster.NONE);
        tick(keeper, 2, 1, 2);
        keeper.report(new Roster.Server(7, new HostPort("", 2), true, 0, false), 1, false);
        assertThat(tick(keeper, 1, 1).servers()).extracting(Roster.Server::id).containsExactly(1L, 7L);
    }
}
