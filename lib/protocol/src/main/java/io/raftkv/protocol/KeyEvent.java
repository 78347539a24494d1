package io.raftkv.protocol;

/**
 * A keyspace event.
 *
 * @param type its class, as in {@code notify-keyspace-events}
 * @param needsKey whether there is no such event if the command has removed the key. {@code del} follows in any case
 */
public record KeyEvent(char type, String name, boolean needsKey) {}
