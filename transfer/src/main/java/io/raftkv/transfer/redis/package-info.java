/** Reads the data of Redis, from its files or while it runs. */
@NullMarked
package io.raftkv.transfer.redis;

import org.jspecify.annotations.NullMarked;
