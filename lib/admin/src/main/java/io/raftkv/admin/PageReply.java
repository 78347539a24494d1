package io.raftkv.admin;

import java.nio.charset.StandardCharsets;

/**
 * Sends the reply to a {@link PageRequest}. The first call counts, and later calls have no effect.
 *
 * <p>Threads: any.
 */
public interface PageReply {
    String TEXT = "text/plain; charset=utf-8";
    String JSON = "application/json";

    /**
     * Sends a complete reply.
     *
     * @param status of HTTP, such as 200
     * @param type the content type
     */
    void send(int status, String type, byte[] body);

    /** Sends a text in UTF-8. */
    default void send(int status, String type, String text) {
        send(status, type, text.getBytes(StandardCharsets.UTF_8));
    }

    /** Begins an endless reply of server-sent events, which a browser reads with {@code EventSource}. */
    EventStream stream();
}
