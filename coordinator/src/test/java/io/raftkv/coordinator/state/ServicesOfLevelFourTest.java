package io.raftkv.coordinator.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.raft.Bytes;
import io.raftkv.resp.RespValue;
import java.util.List;
import org.junit.jupiter.api.Test;

/** What feature level 4 adds to services. {@link ReleasedLogTest} shows that earlier levels keep their results. */
class ServicesOfLevelFourTest {
    private static final long RANDOM = Command.StartSession.MIN_ID + 12_345;

    private final StateFixture fixture = new StateFixture(4, new Node(1, ":101", 0, Service.LEVEL));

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
        long leader = fixture.open("s");
        fixture.elect(leader, 5);
        assertThat(fixture.events("s", watcher, 0)).containsExactly("elected 5 " + leader);
        assertThat(start("s", RANDOM)).containsExactly(RANDOM, 1L, 5L, leader);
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
}
