/** The commands on sorted sets. */
@NullMarked
package io.raftkv.kvserver.command.zset;

import org.jspecify.annotations.NullMarked;
