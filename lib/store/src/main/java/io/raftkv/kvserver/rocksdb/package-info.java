/** Keeps the pages of shards in RocksDB, for data that is larger than memory. The only package that uses RocksDB. */
@NullMarked
package io.raftkv.kvserver.rocksdb;

import org.jspecify.annotations.NullMarked;
