package io.raftkv.protocol;

import org.jspecify.annotations.Nullable;

/**
 * States whether a connection that many callers share may send a command. It must not send a command that changes the replies to later
 * commands, or that has not exactly one reply. Only clients read this value, so it is no flag of COMMAND.
 *
 * <p>Threads: immutable.
 */
enum Sharing {
    SHARED(null),
    TRANSACTION("use KvClient.transaction, or a script (EVAL)"),
    SUBSCRIPTION("use a Redis client for subscriptions"),
    LOGIN("set the login by ClientConfig.withAccess"),
    /** Like {@link #LOGIN} if the command has arguments, and else like {@link #SHARED}. */
    HANDSHAKE("the client selects the protocol; set the login by ClientConfig.withAccess"),
    CLOSING("call close() of the client"),
    OWN_CONNECTION("use a Redis client with a connection of its own");

    private final @Nullable String remedy;

    Sharing(@Nullable String remedy) {
        this.remedy = remedy;
    }

    /** Returns what to use in place of a request, or null if a shared connection may send the request. */
    @Nullable
    String remedy(byte[][] args) {
        return this == HANDSHAKE && args.length == 1 ? null : remedy;
    }
}
