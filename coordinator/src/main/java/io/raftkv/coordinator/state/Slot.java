package io.raftkv.coordinator.state;

import io.raftkv.coordinator.wire.WireReader;
import io.raftkv.coordinator.wire.WireWriter;
import io.raftkv.protocol.Feature;
import io.raftkv.protocol.Fence;
import org.jspecify.annotations.Nullable;

/**
 * A slot of a service that has a text.
 *
 * @param text never changed, so that all replies can share it
 * @param fence of the last writer, or null if the writer had none
 * @param version the number of its last event, or {@link #OLD_VERSION}
 * @param owner the session with which it ends, or 0
 */
@SuppressWarnings("ArrayRecordComponent") // Never compared.
record Slot(byte[] text, @Nullable Fence fence, long version, long owner) {
    /** The version of all slots that were written below {@link Feature#SERVICES}, whose snapshots have no versions. */
    static final long OLD_VERSION = 1;

    void write(WireWriter out, int level) {
        out.bytes(text).optional(fence, RecordCodec::write);
        if (Feature.SERVICES.isIn(level)) {
            out.i64(version).i64(owner);
        }
    }

    static Slot read(WireReader in, int level) {
        byte[] text = in.bytes().toArray();
        Fence fence = in.optional(RecordCodec::fence);
        return Feature.SERVICES.isIn(level)
                ? new Slot(text, fence, in.i64(), in.i64())
                : new Slot(text, fence, OLD_VERSION, 0);
    }
}
