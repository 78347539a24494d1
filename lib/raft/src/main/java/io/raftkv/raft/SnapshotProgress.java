package io.raftkv.raft;

/**
 * The part of a snapshot that a follower has received.
 *
 * @param receivedBytes as the follower reported; {@code receivedBytes <= totalBytes}
 */
public record SnapshotProgress(long receivedBytes, long totalBytes) {

    /** @deprecated call {@link #receivedBytes} */
    @Deprecated
    @SuppressWarnings("InlineMeSuggester")
    public long heldBytes() {
        return receivedBytes;
    }
}
