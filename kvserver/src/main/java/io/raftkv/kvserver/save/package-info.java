/** Writes the RDB file of a node, for SAVE, BGSAVE and the {@code save} lines (docs/adr/0046). */
@NullMarked
package io.raftkv.kvserver.save;

import org.jspecify.annotations.NullMarked;
