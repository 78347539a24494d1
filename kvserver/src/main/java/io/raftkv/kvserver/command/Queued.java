package io.raftkv.kvserver.command;

/** A command with its arguments and its database in the engine, such as one of a transaction or a pipeline. */
@SuppressWarnings("ArrayRecordComponent") // Never compared.
public record Queued(int database, Command command, byte[][] args) {}
