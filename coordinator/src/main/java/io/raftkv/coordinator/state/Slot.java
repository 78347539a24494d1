package io.raftkv.coordinator.state;

import io.raftkv.coordinator.wire.WireReader;
import io.raftkv.coordinator.wire.WireWriter;
import io.raftkv.protocol.Fence;
import org.jspecify.annotations.Nullable;

/**
 * A slot of a service.
 *
 * @param text never changed, so that all replies can share it
 * @param fence of the last writer, or null if the writer had none
 */
@SuppressWarnings("ArrayRecordComponent") // Never compared.
record Slot(byte[] text, @Nullable Fence fence) {
    static void write(WireWriter out, Slot slot) {
        out.bytes(slot.text).optional(slot.fence, RecordCodec::write);
    }

    static Slot read(WireReader in) {
        return new Slot(in.bytes().toArray(), in.optional(RecordCodec::fence));
    }
}
