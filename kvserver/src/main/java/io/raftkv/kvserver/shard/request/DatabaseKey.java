package io.raftkv.kvserver.shard.request;

import io.raftkv.kvserver.engine.Key;

/** A key in one of the databases of a shard. */
public record DatabaseKey(int database, Key key) {}
