package io.raftkv.transfer.redis;

import static io.raftkv.transfer.ServerLink.word;

import io.raftkv.transfer.OwnKeys;
import io.raftkv.transfer.Uploader;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Collects writes of one server, and executes each one once. Each write belongs to a <i>lane</i>: a whole database, or a hash slot of the
 * cluster's keys. A lane has a key with the offset of its last write, which {@code RKV.REPLAY} changes together with the data. Lanes do not
 * wait for each other.
 *
 * <p>Threads: one.
 */
final class Lanes {
    private final Uploader uploader;
    private final String source;

    /** The arguments of the next request of each lane. */
    private final Map<Lane, List<byte[]>> requests = new HashMap<>();

    /** @param slot -1 for a whole database */
    record Lane(int database, int slot) {
        static Lane whole(int database) {
            return new Lane(database, -1);
        }

        /** Returns the key with the offsets. */
        byte[] key() {
            return slot < 0 ? word(OwnKeys.NAME + ":" + OwnKeys.OFFSETS) : OwnKeys.inSlot(slot, OwnKeys.OFFSETS);
        }
    }

    /** @param source the name of the server */
    Lanes(Uploader uploader, String source) {
        this.uploader = uploader;
        this.source = source;
    }

    /** Adds a write. All writes of a lane with the same offset must be added before the next {@link #flush}. */
    void add(Lane lane, long offset, byte[]... words) {
        List<byte[]> request = requests.computeIfAbsent(
                lane, absent -> new ArrayList<>(List.of(word("RKV.REPLAY"), lane.key(), word(source))));
        request.add(word(offset));
        request.add(word(words.length));
        Collections.addAll(request, words);
    }

    /** Returns when the cluster has executed all writes. */
    void flush() throws IOException {
        try {
            for (Map.Entry<Lane, List<byte[]>> request : requests.entrySet()) {
                uploader.require(request.getKey().database(), request.getValue().toArray(byte[][]::new));
            }
            uploader.finish();
        } catch (IOException e) {
            // The server speaks of one request.
            throw new IOException(
                    String.valueOf(e.getMessage()).replace("; nothing was changed", "")
                            + ". The import is NOT complete; the cluster has a part of it",
                    e);
        }
        requests.clear();
    }
}
