/**
 * Carries requests from the loop of their connection to their shard, in the order that the client can see, and carries the replies back.
 */
@NullMarked
package io.raftkv.kvserver.shard.delivery;

import org.jspecify.annotations.NullMarked;
