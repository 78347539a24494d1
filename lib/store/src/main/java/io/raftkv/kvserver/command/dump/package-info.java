/** Values in the format of Redis: DUMP, RESTORE, and the data of a shard for backups. */
@NullMarked
package io.raftkv.kvserver.command.dump;

import org.jspecify.annotations.NullMarked;
