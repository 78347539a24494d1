package io.raftkv.resp;

/** The user for whom a connection sends commands. Its rights are known to the {@link CommandGate}. Threads: immutable. */
public interface ConnectionUser {
    /** Returns the name, as {@code CLIENT LIST} shows it. */
    String name();
}
