/**
 * {@code raftkv import} and {@code compare}: the data of Redis, from its files or while it runs.
 */
@NullMarked
package io.raftkv.cli.redis;

import org.jspecify.annotations.NullMarked;
