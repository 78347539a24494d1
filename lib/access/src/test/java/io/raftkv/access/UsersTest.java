package io.raftkv.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.protocol.UserLines;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Users who change while a client is connected. */
class UsersTest {
    private final Users users = new Users();

    private User find(String name) {
        return Objects.requireNonNull(users.find(name));
    }

    @Test
    void aUserKeepsItsIdentityUntilItIsDeleted() {
        UserLines lines = UserLines.NONE.with("ada", "ada on +get");
        users.replaceAll(lines);
        User ada = find("ada");
        lines = lines.with("ada", "ada on +set");
        users.replaceAll(UserLines.of(lines.toReply()));
        assertThat(users.present(ada)).isSameAs(find("ada"));
        lines = lines.without(List.of("ada")).with("ada", "ada on +set");
        users.replaceAll(UserLines.of(lines.toReply()));
        assertThat(users.present(ada)).isNull();
    }

    @Test
    void theDefaultUserAlwaysExists() {
        User before = users.defaultUser();
        users.replaceAll(UserLines.NONE.with("default", "default on >secret ~* +@all"));
        assertThat(users.present(before)).isSameAs(users.defaultUser());
    }

    @Test
    void theInitialPasswordStaysUntilTheClusterHasConfirmedOne() {
        Users users = Users.unknown("secret");
        CompletableFuture<Long> confirmed = new CompletableFuture<>();
        users.keepPasswordUntil(confirmed);
        Map<String, String> open = Map.of("default", "default on nopass +get");

        users.replaceAll(new UserLines(1, open));
        assertThat(users.defaultUser().line())
                .isEqualTo(User.parse("default on >secret +get").line());
        confirmed.complete(2L);
        assertThat(users.defaultUser().isOpen()).isFalse();
        users.replaceAll(new UserLines(3, open));
        assertThat(users.defaultUser().isOpen()).isTrue();
    }
}
