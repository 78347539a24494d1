package io.raftkv.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.protocol.KvCommands;
import io.raftkv.protocol.UserLines;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.ConnectionUser;
import io.raftkv.resp.RespConnection;
import java.lang.reflect.Proxy;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Connects from this host and from another one to a server whose default user has no password. */
class ProtectedModeTest {
    private static final byte[][] GET = {"get".getBytes(StandardCharsets.UTF_8), "key".getBytes(StandardCharsets.UTF_8)
    };

    private final Users users = new Users();

    private static RespConnection from(String host) {
        return from(host, false);
    }

    private static RespConnection from(String host, boolean isMember) {
        AtomicReference<@Nullable ConnectionUser> user = new AtomicReference<>();
        return (RespConnection) Proxy.newProxyInstance(
                ProtectedModeTest.class.getClassLoader(),
                new Class<?>[] {RespConnection.class},
                (proxy, method, args) -> switch (method.getName()) {
                    case "remoteAddress" -> new InetSocketAddress(host, 1);
                    case "user" -> user.get();
                    case "setUser" -> {
                        user.set((ConnectionUser) args[0]);
                        yield null;
                    }
                    case "isMember" -> isMember;
                    default -> null;
                });
    }

    private @Nullable String get(String host, boolean isProtected) {
        UserGate gate = new UserGate(new AccessControl(users, UserStore.NONE, new AccessLog(), true, isProtected));
        RespConnection connection = from(host);
        gate.connected(connection);
        CommandSpec command = Objects.requireNonNull(KvCommands.get("get").find(GET));
        return gate.of(command).refusal(connection, GET);
    }

    /** Each password is correct for a user who needs none. */
    @Test
    void otherHostsCannotLogInAsAUserWithoutPassword() {
        users.replaceAll(new UserLines(1, Map.of("bob", "bob on nopass ~* +@all", "eve", "eve on >x ~* +@all")));
        UserGate gate = new UserGate(new AccessControl(users, UserStore.NONE, new AccessLog(), true, true));
        RespConnection connection = from("10.0.0.1");
        gate.connected(connection);
        byte[] password = {'x'};
        assertThat(gate.authenticate(connection, GET, "default", password)).startsWith("DENIED ");
        assertThat(gate.authenticate(connection, GET, "bob", password)).startsWith("DENIED ");
        assertThat(connection.user()).isNull();
        assertThat(gate.authenticate(connection, GET, "eve", password)).isNull();
    }

    @Test
    void otherHostsHaveNoRightsUntilThereIsAPassword() {
        assertThat(get("127.0.0.1", true)).isNull();
        assertThat(get("::1", true)).isNull();
        assertThat(get("10.0.0.1", true)).startsWith("DENIED ");
        assertThat(get("10.0.0.1", false)).isNull();
        users.replaceAll(new UserLines(1, Map.of("default", "default on >secret ~* &* +@all")));
        assertThat(get("10.0.0.1", true)).startsWith("NOAUTH ");
        assertThat(get("127.0.0.1", true)).startsWith("NOAUTH ");
    }

    /** The update of the connection may come after its next command. */
    @Test
    void aClientMayContinueAsSoonAsTheUsersAreKnown() {
        Users late = Users.unknown("");
        UserGate gate = new UserGate(new AccessControl(late, UserStore.NONE, new AccessLog(), true, true));
        RespConnection connection = from("127.0.0.1");
        gate.connected(connection);
        CommandSpec command = Objects.requireNonNull(KvCommands.get("get").find(GET));
        assertThat(gate.of(command).refusal(connection, GET)).startsWith("LOADING ");
        late.replaceAll(new UserLines(0, Map.of()));
        assertThat(gate.mustAuthenticate(connection)).isFalse();
        connection.setUser(null);
        assertThat(gate.of(command).refusal(connection, GET)).isNull();
    }

    /** A script would run with the rights of its user. */
    @Test
    void aMemberOfTheClusterHasNoUser() {
        UserGate gate = new UserGate(new AccessControl(users, UserStore.NONE, new AccessLog(), true, true));
        RespConnection member = from("127.0.0.1", true);
        gate.connected(member);
        assertThat(member.user()).isNull();
        assertThat(gate.mustAuthenticate(member)).isFalse();
        gate.authenticate(member, GET, "default", new byte[0]);
        assertThat(member.user()).isNotNull();
        gate.reset(member);
        assertThat(member.user()).isNull();
    }
}
