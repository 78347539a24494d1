/**
 * The state machine of a shard, with its state in memory or on disk. Package {@code apply} executes its entries.
 */
@NullMarked
package io.raftkv.kvserver.shard.state;

import org.jspecify.annotations.NullMarked;
