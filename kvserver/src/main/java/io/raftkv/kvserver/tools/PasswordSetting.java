package io.raftkv.kvserver.tools;

import io.raftkv.access.User;
import io.raftkv.access.UserGate;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.function.Consumer;

/**
 * The setting {@code requirepass} of CONFIG: the password of the default user. The users belong to the whole cluster, and so does a change of
 * this setting.
 *
 * <p>Threads: any.
 */
final class PasswordSetting {
    static final String NAME = "requirepass";

    /** Only the hash of the password is known. */
    private static final String HIDDEN = "(hidden)";

    private final UserGate gate;

    PasswordSetting(UserGate gate) {
        this.gate = gate;
    }

    /** Returns an empty text if clients need no password. */
    String shown() {
        return gate.control().users().defaultUser().needsNoPassword() ? "" : HIDDEN;
    }

    /** Changes the password, and replies when this server uses the new one. An empty password means that clients need none. */
    void set(RespConnection connection, String password, Consumer<RespValue> reply) {
        byte[][] rules = {bytes("resetpass"), bytes(password.isEmpty() ? "nopass" : ">" + password)};
        gate.set(connection, User.DEFAULT_NAME, User.rules(rules, 0), reply);
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
