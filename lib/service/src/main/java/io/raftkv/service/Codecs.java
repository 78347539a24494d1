package io.raftkv.service;

import java.util.Objects;

/**
 * What the members and the clients of a service share.
 *
 * @param service 1 to 64 letters, digits, dots, dashes and underscores. Members, clients and snapshots of other services are refused
 * @param version from 1. Raise it when the bytes of a codec or of the snapshots, or the meaning of a command change, and pass the earlier codecs to
 *     {@link RaftService.Builder#alsoAccept}
 * @param <C> commands, which change the state
 * @param <Q> queries, which only read it
 * @param <R> replies to both
 */
public record Codecs<C, Q, R>(String service, int version, Codec<C> commands, Codec<Q> queries, Codec<R> replies) {
    public Codecs {
        if (!service.matches("[A-Za-z0-9._-]{1,64}") || version < 1) {
            throw new IllegalArgumentException("service \"" + service + "\", version " + version
                    + ": need 1 to 64 letters, digits, '.', '-' or '_', and a version from 1");
        }
        Objects.requireNonNull(commands, "commands");
        Objects.requireNonNull(queries, "queries");
        Objects.requireNonNull(replies, "replies");
    }
}
