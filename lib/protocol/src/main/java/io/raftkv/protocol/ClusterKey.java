package io.raftkv.protocol;

import java.nio.charset.StandardCharsets;
import java.util.UUID;

/**
 * The secret of a cluster, a random value. Servers accept connections only from servers with the same key. A server receives the key from
 * the coordinator when it binds its address. Clients see the cluster id, from which the key cannot be computed.
 *
 * <p>Threads: any; no state.
 */
public final class ClusterKey {
    private ClusterKey() {}

    /** Returns the public id of the cluster with this key. */
    public static String idOf(String key) {
        return UUID.nameUUIDFromBytes(key.getBytes(StandardCharsets.UTF_8)).toString();
    }
}
