package io.raftkv.kvserver.engine;

import java.util.Locale;

/** The type of a value. The order is part of the snapshot format: new types are added at the end. */
public enum Type {
    STRING,
    HASH,
    SET,
    ZSET,
    LIST,
    STREAM;

    private final String text = name().toLowerCase(Locale.ROOT);

    /** Returns the name that TYPE returns. */
    public String text() {
        return text;
    }
}
