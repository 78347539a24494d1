package io.raftkv.kvserver.command;

import io.raftkv.kvserver.engine.Key;

/** A key that must not have changed when a transaction is executed. */
public record Watched(int database, Key key, long version) {}
