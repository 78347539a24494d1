package io.raftkv.resp;

import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The description of one client in CLIENT LIST. The server of the connection fills it, and the handler of the commands
 * completes it.
 *
 * <p>Threads: the loop of the connection.
 */
public final class ClientFields {
    private final Map<String, Object> fields = new LinkedHashMap<>();
    private final StringBuilder flags = new StringBuilder();

    ClientFields() {}

    /** Returns an address as Redis shows it. */
    public static String text(SocketAddress address) {
        if (address instanceof InetSocketAddress internet) {
            return internet.getAddress().getHostAddress() + ":" + internet.getPort();
        }
        return address instanceof UnixDomainSocketAddress ? address + ":0" : String.valueOf(address);
    }

    /** Sets a field. Its place is that of the first call with this name. */
    public ClientFields set(String name, Object value) {
        fields.put(name, value);
        return this;
    }

    /** Adds a letter to the flags, as Redis documents them for CLIENT LIST. */
    public ClientFields flag(char letter) {
        flags.append(letter);
        return this;
    }

    /** Returns a field as text, which is empty if there is no such field. */
    String get(String name) {
        return fields.getOrDefault(name, "").toString();
    }

    String flags() {
        return flags.isEmpty() ? "N" : flags.toString();
    }

    /** Returns the type of the client: {@code pubsub} if it has subscribed to something, else {@code normal}. */
    String type() {
        return flags.indexOf("P") >= 0 ? "pubsub" : "normal";
    }

    @Override
    public String toString() {
        fields.put("flags", flags());
        StringBuilder line = new StringBuilder(256);
        fields.forEach((name, value) ->
                line.append(line.isEmpty() ? "" : " ").append(name).append('=').append(value));
        return line.toString();
    }
}
