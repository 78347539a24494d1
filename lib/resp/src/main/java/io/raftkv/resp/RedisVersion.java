package io.raftkv.resp;

/** The version of Redis that servers report. Clients choose their commands by it. */
public final class RedisVersion {

    /** The last version all of whose commands for the supported types RaftKV has. */
    public static final String TEXT = "8.4.0";

    /** One byte for each part. */
    public static final int NUMBER = 0x080400;

    private RedisVersion() {}
}
