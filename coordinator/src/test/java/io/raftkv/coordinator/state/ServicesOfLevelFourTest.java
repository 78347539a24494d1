package io.raftkv.coordinator.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.protocol.Feature;
import io.raftkv.raft.Bytes;
import io.raftkv.resp.RespValue;
import java.util.List;
import org.junit.jupiter.api.Test;

/** What feature level 4 adds to services. {@link ReleasedLogTest} shows that earlier levels keep their results. */
class ServicesOfLevelFourTest {
    private static final long RANDOM = Command.StartSession.MIN_ID + 12_345;

    private final StateFixture fixture = new StateFixture(4, new Node(1, ":101", 0, Feature.SERVICES.level()));

    private List<Long> start(String service, long firstId) {
        return fixture.apply(new Command.StartSession(new Command.OpenSession(service, 2_000), firstId))
                .asList(RespValue::asLong);
    }

    private long member(String service, String address) {
        long session = fixture.open(service);
        fixture.ok(new Command.JoinMember(session, 0, Bytes.utf8(address)));
        return session;
    }

    @Test
    void idsBeginAtARandomNumberOnce() {
        assertThat(fixture.open("s")).isEqualTo(1);
        assertThat(start("s", RANDOM).get(0)).isEqualTo(RANDOM);
        assertThat(start("s", 2 * RANDOM).get(0)).isEqualTo(RANDOM + 1);
        assertThat(fixture.state.resumable("s", 1, 0)).isEqualTo(RespValue.ok());
        assertThat(fixture.state.resumable("s", 2, 0).errorMessage()).startsWith("SESSIONEXPIRED");
    }

    @Test
    void everySessionReceivesTheLeader() {
        long watcher = fixture.open("s");
        long leader = member("s", "host:1");
        fixture.elect(leader, 5);
        assertThat(fixture.events("s", watcher, 1)).containsExactly("elected 5 " + leader + " host:1");
        assertThat(start("s", RANDOM)).containsExactly(RANDOM, 2L, 5L, leader);
    }

    @Test
    void aMemberThatRestartsQuicklyIsNotReportedAsGone() {
        long watcher = fixture.open("s");
        member("another", "host:1");
        long old = member("s", "host:1");
        long restarted = member("s", "host:1");
        assertThat(StateFixture.texts(fixture.state.alive("s"))).containsExactly("host:1");
        fixture.load(fixture.snapshot());
        fixture.ok(new Command.ExpireSessions(List.of(old)));
        assertThat(fixture.events("s", watcher, 0)).containsExactly("member-join 0 host:1", "member-join 0 host:1");
        fixture.ok(new Command.CloseSession(restarted));
        assertThat(fixture.events("s", watcher, 2)).containsExactly("member-leave host:1");
    }

    @Test
    void aSessionThatHasEndedWritesNoSlot() {
        long session = fixture.open("s");
        Command write = new Command.SetSlotInSession(
                session, new Command.SetSlot("s", 0, Bytes.utf8("mine"), null, null, false));
        fixture.ok(write);
        fixture.ok(new Command.ExpireSessions(List.of(session)));
        fixture.setSlot("s", 0, "of the successor");
        assertThat(fixture.error(write)).startsWith("SESSIONEXPIRED");
        assertThat(StateFixture.texts(fixture.state.slots("s"))).containsExactly("of the successor");
    }

    @Test
    void namesWithoutSessionSlotOrEpochAreFreed() {
        long open = member("with-session", "host:1");
        fixture.setSlot("with-slot", 0, "text");
        long leader = fixture.open("with-epoch");
        fixture.elect(leader, 7);
        fixture.ok(new Command.CloseSession(leader));
        for (int job = 0; job < 3 * Limits.MAX_SERVICES; job++) {
            fixture.ok(new Command.CloseSession(fixture.open("job-" + job)));
        }
        assertThat(fixture.events("with-session", open + 1, 0)).containsExactly("member-join 0 host:1");
        assertThat(StateFixture.texts(fixture.state.slots("with-slot"))).containsExactly("text");
        assertThat(start("with-epoch", RANDOM).get(2)).isEqualTo(7);
    }

    @Test
    void theServiceOfTheKvServersAlwaysHasRoom() {
        for (int job = 0; job < Limits.MAX_SERVICES; job++) {
            fixture.open("job-" + job);
        }
        assertThat(fixture.error(new Command.OpenSession("more", 2_000))).startsWith("REFUSED there can be 128");
        assertThat(fixture.open("kv")).isPositive();
    }

    private static Command lock(long session, long claim, String name) {
        return new Command.JoinQueue(session, claim, new Role(false, name), Bytes.EMPTY);
    }

    private long token(Command join) {
        return fixture.apply(join).asList().get(0).asLong();
    }

    @Test
    void onlyTheNextClaimIsWoken() {
        long first = fixture.open("s");
        long second = fixture.open("s");
        long third = fixture.open("s");
        token(lock(first, 1, "l"));
        token(lock(first, 2, "l"));
        long token = token(lock(second, 7, "l"));
        token(lock(third, 1, "l"));
        fixture.load(fixture.snapshot());

        assertThat(fixture.apply(lock(second, 7, "l"))).isEqualTo(StateFixture.row(token, 0));
        assertThat(fixture.error(lock(second, 7, "another"))).startsWith("ERR claim 7");
        fixture.ok(new Command.CloseSession(first));
        assertThat(fixture.events("s", second, 0)).containsExactly("granted 7 " + token);
        assertThat(fixture.events("s", third, 0)).isEmpty();
        assertThat(fixture.apply(lock(second, 7, "l"))).isEqualTo(StateFixture.row(token, 1));
    }

    @Test
    void tokensRiseAlsoInALaterCluster() {
        long session = fixture.open("s");
        long first = token(lock(session, 1, "l"));
        fixture.load(fixture.snapshot());
        long second = token(lock(session, 2, "m"));
        StateFixture later = new StateFixture(4, new Node(1, ":101", 0, Feature.SERVICES.level()));
        later.timeMs = fixture.timeMs + 1;
        long third = later.apply(lock(later.open("s"), 1, "l")).asList().get(0).asLong();
        assertThat(List.of(first, second, third)).isSorted().doesNotHaveDuplicates();
    }

    @Test
    void claimsHaveALimit() {
        long session = fixture.open("s");
        String name = "n".repeat(Limits.MAX_ROLE_BYTES);
        int claims = 0;
        while (!fixture.apply(lock(session, claims, name)).isError()) {
            claims++;
        }
        assertThat(claims).isEqualTo(43_690);
        assertThat(fixture.error(lock(session, claims, name))).startsWith("REFUSED the elections and locks");
        fixture.ok(new Command.LeaveQueue(session, 0));
        assertThat(token(lock(session, claims, name))).isPositive();
    }

    @Test
    void allEventsOfOneCommandAreKeptUntilTheNextOne() {
        long owner = fixture.open("s");
        int slots = Limits.MAX_SLOT_INDEX + 1;
        for (int i = 0; i < slots; i++) {
            fixture.apply(new Command.ChangeSlot("s", i, Bytes.EMPTY, Command.ChangeSlot.ANY_VERSION, owner, 0, false));
        }
        assertThat(fixture.error(
                        new Command.ChangeSlot("s", Command.ChangeSlot.FIRST_FREE, Bytes.EMPTY, 0, 0, 0, false)))
                .startsWith("REFUSED all 65536 slots");
        fixture.ok(new Command.CloseSession(owner));
        assertThat(fixture.state.eventsAfter("s", slots)).hasSize(slots);
        assertThat(fixture.state.slots("s").asList()).isEmpty();
        fixture.open("s");
        assertThat(fixture.state.eventsAfter("s", slots)).isNull();
    }

    @Test
    void slotsOfAnEarlierLevelHaveOneVersionOnAllReplicas() {
        StateFixture applied = new StateFixture(4, new Node(1, ":101", 0, Feature.SERVICES.level() - 1));
        applied.setSlot("s", 0, "a");
        applied.setSlot("s", 0, "b");
        StateFixture loaded = new StateFixture(4, new Node(1, ":101", 0, Feature.SERVICES.level() - 1));
        loaded.load(applied.snapshot());
        for (StateFixture replica : List.of(applied, loaded)) {
            replica.ok(new Command.UpdateNode(new Node(1, ":101", 0, Feature.SERVICES.level())));
            assertThat(replica.apply(new Command.RaiseLevel()).asInt()).isEqualTo(Feature.SERVICES.level());
            assertThat(replica.apply(new Command.ChangeSlot("s", 0, Bytes.utf8("c"), 1, 0, 0, false)))
                    .isEqualTo(StateFixture.row(0, 4, 0));
        }
        assertThat(loaded.snapshot()).isEqualTo(applied.snapshot());
    }
}
