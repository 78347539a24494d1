/**
 * The protocol that coordinators, KV servers and clients share: its records, each with its RESP form, and the rule that maps keys to
 * shards.
 *
 * <p>Each record has a method {@code toReply}, by which a server writes it, and a method {@code of}, by which a client reads it. {@code
 * of} throws an {@link java.lang.IllegalArgumentException} if the reply has another form.
 *
 * <p>Threads: all types are immutable or stateless.
 */
@NullMarked
package io.raftkv.protocol;

import org.jspecify.annotations.NullMarked;
