package io.raftkv.transfer;

import java.io.IOException;

/**
 * Keys, scripts and functions that can be read several times: files, or a running server.
 *
 * <p>Threads: one.
 */
public interface Source {
    /** The usual length of the parts of large values. Decoded, they take up to 17 times as much memory. */
    int PART_BYTES = 256 << 10;

    /** Returns the name for messages. */
    String name();

    /** Reads everything once. */
    void read(int partBytes, Visitor visitor, TransferProgress progress) throws IOException;

    /** Returns by how many ms the deadlines may differ from the stored ones. */
    default long deadlineErrorMs() {
        return 0;
    }
}
