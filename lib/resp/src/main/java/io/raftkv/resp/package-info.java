/**
 * The Redis protocol (RESP2 and RESP3) over Netty: a codec, a server and a client.
 *
 * <ul>
 *   <li>{@link io.raftkv.resp.RespServer} passes the commands of its clients to a {@link io.raftkv.resp.RespHandler}.
 *   <li>{@link io.raftkv.resp.CommandTable} is a handler that dispatches by command name.
 *   <li>{@link io.raftkv.resp.ConnectionCommands} implements the commands that every server has.
 *   <li>{@link io.raftkv.resp.RespClient} is a pipelining client.
 * </ul>
 *
 * <p>The package does not depend on keys, shards or Raft.
 *
 * <p>Threads: each connection belongs to one Netty event loop. Handlers run on that loop and must never block.
 */
@NullMarked
package io.raftkv.resp;

import org.jspecify.annotations.NullMarked;
