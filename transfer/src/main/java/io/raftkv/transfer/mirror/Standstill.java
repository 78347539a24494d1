package io.raftkv.transfer.mirror;

import io.raftkv.protocol.Feature;
import io.raftkv.transfer.TransferListener;
import java.io.IOException;

/**
 * Keeps the source of a switch from changing. Writes wait meanwhile, and continue soon if this process is killed.
 *
 * <p>Threads: one.
 */
interface Standstill extends AutoCloseable {
    /**
     * Returns the safest kind that the cluster has.
     *
     * @param owner see {@link io.raftkv.protocol.WriteStop#owner}
     */
    static Standstill of(TransferListener listener, Pairing pairing, String owner) throws IOException {
        return Feature.WRITE_STOP.isIn(pairing.cluster().level())
                ? new LoggedStop(listener, pairing.cluster(), owner)
                : new WritePause(listener, pairing.cluster());
    }

    /** Lets the writes wait. Writes that a server has accepted before may still take effect. */
    void begin() throws IOException;

    /** Lets the standstill outlast this process, unless {@link #close} ends it. */
    void prolong() throws IOException;

    /** Sets whether {@link #close} leaves the standstill in force. */
    void setRemains(boolean value);

    /** Returns what happens to the writes after {@link #prolong}, as the end of a sentence about the cluster. */
    String future();

    @Override
    void close() throws IOException;
}
