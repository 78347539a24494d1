package io.raftkv.resp;

/**
 * The user and the password with which a client logs in.
 *
 * <p>Threads: immutable.
 */
public record Credentials(String user, String password) {
    /** The user of clients that send only a password. */
    public static final String DEFAULT_USER = "default";

    /** Does not show the password. */
    @Override
    public String toString() {
        return "user " + user;
    }
}
