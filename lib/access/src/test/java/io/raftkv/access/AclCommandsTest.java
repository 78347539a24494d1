package io.raftkv.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.resp.CommandTable;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

class AclCommandsTest {
    private final List<String> stored = new ArrayList<>();
    private final List<String> errors = new ArrayList<>();

    private final UserStore store = new UserStore() {
        @Override
        public void set(String name, List<String> rules, Consumer<RespValue> done) {
            stored.add(name + " " + String.join(" ", rules));
        }

        @Override
        public void delete(List<String> names, Consumer<RespValue> done) {}
    };

    private static <T> T proxy(Class<T> type, Consumer<Object[]> onError) {
        return type.cast(Proxy.newProxyInstance(
                AclCommandsTest.class.getClassLoader(), new Class<?>[] {type}, (proxy, method, args) -> {
                    if (method.getName().equals("error")) {
                        onError.accept(args);
                    }
                    return null;
                }));
    }

    private void send(String... words) {
        UserGate gate = new UserGate(new AccessControl(new Users(), store, new AccessLog(), true, true));
        byte[][] args = Arrays.stream(words)
                .map(word -> word.getBytes(StandardCharsets.UTF_8))
                .toArray(byte[][]::new);
        new AclCommands(gate, new CommandTable())
                .table()
                .command(
                        proxy(RespConnection.class, none -> {}),
                        args,
                        proxy(Reply.class, error -> errors.add(String.valueOf(error[0]))));
    }

    /** The store writes also errors to its log. */
    @Test
    void aPasswordWithoutItsSignDoesNotReachTheStore() {
        send("ACL", "SETUSER", "bob", "on", "secret", "~*");
        send("ACL", "SETUSER", "bob", "(>secret)");
        assertThat(stored).isEmpty();
        assertThat(errors)
                .containsExactly(
                        "ERR Error in ACL SETUSER modifier 'secret': Syntax error",
                        "ERR Error in ACL SETUSER modifier '(>secret)': Syntax error");
    }

    @Test
    void theStoreDecidesWhetherAPasswordCanBeRemoved() {
        send("ACL", "SETUSER", "bob", "<x");
        assertThat(errors).isEmpty();
        assertThat(stored).containsExactly("bob !2d711642b726b04401627ca9fbac32f5c8530fb1903cc4db02258717921a4881");
    }
}
