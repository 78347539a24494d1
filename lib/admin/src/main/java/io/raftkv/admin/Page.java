package io.raftkv.admin;

/**
 * Replies to the requests for one path.
 *
 * <p>Threads: {@link #get} runs on the only thread of the {@link AdminServer} and may take some milliseconds. Longer work belongs on
 * another thread, which sends the reply later.
 */
@FunctionalInterface
public interface Page {
    /** Sends one reply, now or within {@link AdminServer#MAX_IDLE_SECONDS}. After an exception the client receives the status 500. */
    void get(PageRequest request, PageReply reply);

    /**
     * Returns whether the page also accepts POST requests, which can change something. They need the header {@code x-raftkv}, which a page of
     * another site cannot let a browser send.
     */
    default boolean acceptsPost() {
        return false;
    }
}
