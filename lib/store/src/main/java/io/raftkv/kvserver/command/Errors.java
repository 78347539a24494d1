package io.raftkv.kvserver.command;

import io.raftkv.resp.RespValue;

/** Redis's error texts, word for word: clients match them. */
public final class Errors {
    public static final String SYNTAX = "ERR syntax error";
    public static final String NOT_AN_INTEGER = "ERR value is not an integer or out of range";
    public static final String TOO_LONG = "ERR string exceeds maximum allowed size (proto-max-bulk-len)";
    public static final String NO_KEY = "ERR no such key";
    public static final String SAME_OBJECT = "ERR source and destination objects are the same";
    static final String CURSOR = "ERR invalid cursor";

    static final RespValue WRONG_TYPE_REPLY =
            RespValue.error("WRONGTYPE Operation against a key holding the wrong kind of value");
    public static final String NO_MEMORY = "OOM command not allowed when used memory > 'maxmemory'.";
    public static final RespValue NO_MEMORY_REPLY = RespValue.error(NO_MEMORY);

    private Errors() {}

    public static String wrongArguments(String command) {
        return "ERR wrong number of arguments for '" + command + "' command";
    }
}
