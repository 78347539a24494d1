/** The change feed of one shard: its records, how a system database keeps them, and how a reader finds its own among them. */
@NullMarked
package io.raftkv.kvserver.command.feed;

import org.jspecify.annotations.NullMarked;
