/** Moves hash slots between the shards of this server, for splits and merges (docs/adr/0031). */
@NullMarked
package io.raftkv.kvserver.migration;

import org.jspecify.annotations.NullMarked;
