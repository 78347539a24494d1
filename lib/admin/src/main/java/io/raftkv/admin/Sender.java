package io.raftkv.admin;

import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The sender of a request.
 *
 * <p>Threads: immutable.
 *
 * @param isLocal whether the request came from this machine, and named it by an address. A page of another site can let the browser send
 *     requests to this machine only by a name of that site
 * @param user the name of basic authentication; null if there is none
 * @param password empty if there is none
 */
@SuppressWarnings("ArrayRecordComponent") // Never compared.
public record Sender(boolean isLocal, @Nullable String user, byte[] password) {
    /** A request from this machine without a name. */
    public static final Sender LOCAL = new Sender(true, null, new byte[0]);

    private static final String BASIC = "Basic ";
    private static final Pattern LOCAL_HOST = Pattern.compile("(localhost|127\\.[0-9.]+|\\[::1])(:\\d+)?");

    static Sender of(SocketAddress address, HttpHeaders headers) {
        String host = headers.get(HttpHeaderNames.HOST, "");
        boolean isLocal = address instanceof InetSocketAddress client
                && client.getAddress().isLoopbackAddress()
                && LOCAL_HOST.matcher(host).matches();
        String authorization = headers.get(HttpHeaderNames.AUTHORIZATION, "");
        if (!authorization.startsWith(BASIC)) {
            return new Sender(isLocal, null, new byte[0]);
        }
        String text;
        try {
            text = new String(
                    Base64.getDecoder().decode(authorization.substring(BASIC.length())), StandardCharsets.UTF_8);
        } catch (IllegalArgumentException e) {
            text = ""; // An unknown user.
        }
        int colon = text.indexOf(':');
        String password = text.substring(colon + 1);
        return new Sender(isLocal, text.substring(0, Math.max(0, colon)), password.getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public String toString() {
        return user == null ? "a client without a name" : "user " + user; // Without the password.
    }
}
