/**
 * The threads of a shard. All its tasks run one after the other: on an event loop, on a data loop, or on a thread for a long write.
 */
@NullMarked
package io.raftkv.kvserver.shard.loop;

import org.jspecify.annotations.NullMarked;
