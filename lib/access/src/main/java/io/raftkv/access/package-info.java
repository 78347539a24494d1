/**
 * Users and their rights, as in Redis. Coordinators and KV servers check each command with this package.
 *
 * <p>A {@link io.raftkv.access.User} consists of passwords and {@linkplain io.raftkv.access.Selector selectors}. A selector allows some
 * commands on some keys and channels. {@link io.raftkv.access.Users} are the present users of a process, and
 * {@link io.raftkv.access.UserGate} applies their rights to the commands of connections.
 *
 * <p>Threads: users are immutable.
 */
@NullMarked
package io.raftkv.access;

import org.jspecify.annotations.NullMarked;
