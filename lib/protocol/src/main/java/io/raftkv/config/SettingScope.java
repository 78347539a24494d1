package io.raftkv.config;

/** Which KV servers {@code CONFIG SET} changes, and for how long. */
public enum SettingScope {
    /** None. The value changes only with a restart. */
    START,
    /** The server of the client, until its restart. */
    SERVER,
    /**
     * As {@link #SERVER}. But a client of the plain port sees one Redis, and cannot know which server leads. So its value reaches all
     * running servers.
     */
    SERVERS,
    /** All servers. The coordinator stores the value, and it replaces that of their files until a node has an edit. */
    CLUSTER
}
