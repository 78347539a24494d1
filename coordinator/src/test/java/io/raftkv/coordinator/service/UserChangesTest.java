package io.raftkv.coordinator.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.access.User;
import io.raftkv.access.Users;
import io.raftkv.coordinator.state.CoordinatorState;
import io.raftkv.coordinator.state.Node;
import io.raftkv.ledger.Ledger;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.raft.Completion;
import io.raftkv.raft.ReadMode;
import io.raftkv.raft.sim.world.ManualLoop;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

class UserChangesTest {
    private static final String HASH = "#" + "0".repeat(64);
    private static final RequestId FIRST = new RequestId(9, 1, 1);

    private final ManualLoop loop = new ManualLoop();
    private final List<RespValue> replies = new ArrayList<>();
    private final CoordinatorState state = new CoordinatorState(
            4, 0, List.of(new Node(1, ":1", 0, FeatureLevel.NEWEST)), CoordinatorState.Observer.NONE);
    /** Runs after the next read, before its result is used. */
    private Runnable meanwhile = () -> {};

    private final FakeGroup group = new FakeGroup(loop, state) {
        @Override
        public void read(ReadMode mode, Supplier<? extends Object> query, Completion completion) {
            Object read = query.get();
            Runnable other = meanwhile;
            meanwhile = () -> {};
            other.run();
            completion.succeeded(read);
        }
    };
    private final ClientRequests requests =
            new ClientRequests(loop, 77, () -> "no node is reachable", new StateMemory(new Ledger(1 << 30)));
    private final UserChanges changes = new UserChanges(loop, requests, new Users(), true);

    UserChangesTest() {
        requests.open(group, state);
    }

    private RespValue set(String name, String... rules) {
        replies.clear();
        changes.set(name, List.of(rules), replies::add);
        assertThat(replies).hasSize(1);
        return replies.get(0);
    }

    private String line(String name) {
        return state.users().lines().get(name);
    }

    @Test
    void changesAtTheSameTimeLoseNoRule() {
        set("ada", "on");
        meanwhile = () -> changes.set("ada", List.of("+get"), reply -> {});
        assertThat(set("ada", "~a*")).isEqualTo(RespValue.ok());
        assertThat(line("ada")).startsWith("ada on").contains("~a*").contains("+get");
    }

    @Test
    void aWrongRuleChangesNothingAndHasTheErrorOfRedis() {
        assertThat(set("ada", "on", "+nosuch").errorMessage())
                .isEqualTo("ERR Error in ACL SETUSER modifier '+nosuch': Unknown command or category name in ACL");
        assertThat(set("a b", "on").errorMessage()).startsWith("ERR Usernames can't contain spaces");
        assertThat(state.users().lines()).isEmpty();
    }

    /** The second execution would fail, because the password is already removed. */
    @Test
    void aRepeatedRequestGetsItsFirstResult() {
        set("ada", "on", HASH);
        String removal = "!" + HASH.substring(1);
        for (int i = 0; i < 2; i++) {
            changes.set(FIRST, "ada", "", List.of(removal), replies::add);
        }
        assertThat(replies).containsExactly(RespValue.ok(), RespValue.ok(), RespValue.ok());
        assertThat(set("ada", removal).errorMessage()).endsWith("does not exist");
    }

    /** Otherwise a new rule would remove the password of {@code requirepass}. */
    @Test
    void theFirstChangeOfTheDefaultUserKeepsThePasswordInTheSettings() {
        String initial = Users.defaultWithPassword("sesame").line();
        changes.set(FIRST, User.DEFAULT_NAME, initial, List.of("-flushall"), replies::add);
        User changed = User.parse(line(User.DEFAULT_NAME));
        assertThat(changed.accepts("sesame".getBytes(java.nio.charset.StandardCharsets.UTF_8)))
                .isTrue();
        assertThat(changed.needsNoPassword()).isFalse();
    }

    @Test
    void theDefaultUserCannotBeDeleted() {
        set("ada", "on");
        changes.delete(List.of("ada", User.DEFAULT_NAME), replies::add);
        assertThat(replies.get(1).errorMessage()).isEqualTo("ERR The 'default' user cannot be removed");
        changes.delete(List.of("ada"), replies::add);
        assertThat(replies.get(2)).isEqualTo(RespValue.integer(1));
        assertThat(state.users().lines()).isEmpty();
    }
}
