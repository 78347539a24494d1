package io.raftkv.resp;

/** Shared values. Not in {@link RespValue}, because all fields of an interface are public. */
final class RespConstants {
    static final RespValue OK = new RespValue.Simple("OK");
    static final RespValue NIL = new RespValue.Null();
    static final RespValue NULL_ARRAY = new RespValue.NullArray();

    /** Approximate overhead of an object in the heap, so that many small replies count too. */
    static final int OBJECT_BYTES = 32;

    private RespConstants() {}
}
