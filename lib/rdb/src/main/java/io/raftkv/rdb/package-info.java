/**
 * The RDB format of Redis: the files that Redis writes, and the payloads of DUMP and RESTORE. So Redis, Valkey and RaftKV can exchange
 * values and files.
 *
 * <p>{@link io.raftkv.rdb.RdbReader} and {@link io.raftkv.rdb.RdbWriter} read and write files. {@link io.raftkv.rdb.RdbValue} decodes one
 * value.
 *
 * <p>Threads: each object one.
 */
@NullMarked
package io.raftkv.rdb;

import org.jspecify.annotations.NullMarked;
