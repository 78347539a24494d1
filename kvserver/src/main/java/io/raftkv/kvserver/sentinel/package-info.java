/**
 * Lets the servers act as Redis Sentinels at their plain ports. Each server can serve all clients, but Sentinels must agree on one master.
 * So the leader of the shard with the databases chooses it, and the others ask this leader.
 */
@NullMarked
package io.raftkv.kvserver.sentinel;

import org.jspecify.annotations.NullMarked;
