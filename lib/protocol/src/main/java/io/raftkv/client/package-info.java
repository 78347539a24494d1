/**
 * The request engine of the clients {@code CoordinatorClient} and {@code KvClient}. Applications use those
 * clients, not this package.
 *
 * <p>{@link io.raftkv.client.RequestEngine} bounds the number of open requests and ends each one at its deadline. {@link
 * io.raftkv.client.ClientRequest} is one request with all its attempts. {@link io.raftkv.client.WriteNumbers} makes repeated writes
 * safe. A client adds the choice of the server and the meaning of the server's error codes.
 */
@NullMarked
package io.raftkv.client;

import org.jspecify.annotations.NullMarked;
