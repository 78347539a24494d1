package io.raftkv.kvserver.engine;

import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.List;

/**
 * A state that is being made durable.
 *
 * <p>Threads: immutable.
 *
 * @param released what the root does not contain of {@link ReleasedPages}
 * @param hold holds the pages of this state until the next one is durable
 * @param rest writes what the engine does not contain
 */
record Checkpoint(StateRoot root, List<ReleasedPages.Part> released, Pages.Hold hold, StoredEngine.RestWriter rest) {
    /** Stores this state, whose pages the store has already. */
    void writeTo(PageStore store) throws IOException {
        for (ReleasedPages.Part part : released) {
            part.writeTo(store);
        }
        store.sync(encode());
    }

    private byte[] encode() throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(bytes);
        root.writeTo(out);
        rest.writeTo(out);
        out.flush();
        return bytes.toByteArray();
    }
}
