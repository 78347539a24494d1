/**
 * A request while its shard has it, and the places where it waits: for a leader or for room, for its keys, or for its hash slot.
 */
@NullMarked
package io.raftkv.kvserver.shard.request;

import org.jspecify.annotations.NullMarked;
