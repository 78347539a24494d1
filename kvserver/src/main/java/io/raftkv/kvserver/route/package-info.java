/**
 * The two ways from a client to its data, see {@link io.raftkv.kvserver.route.Route}; and what a server keeps for each connection.
 *
 * <p>Threads: the loop of the connection.
 */
@NullMarked
package io.raftkv.kvserver.route;

import org.jspecify.annotations.NullMarked;
