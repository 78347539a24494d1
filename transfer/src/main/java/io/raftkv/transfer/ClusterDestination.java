package io.raftkv.transfer;

import io.raftkv.callback.ClientConfig;
import io.raftkv.kvclient.KvClient;
import io.raftkv.resp.RespValue;
import java.util.concurrent.CompletableFuture;

/**
 * Writes keys for cluster clients. They have one database.
 *
 * <p>Threads: any.
 */
final class ClusterDestination implements Destination {
    private final KvClient client;

    ClusterDestination(ClientConfig config) {
        this.client = KvClient.connect(config);
    }

    @Override
    public CompletableFuture<RespValue> send(int database, byte[]... command) {
        return client.async().command(command);
    }

    @Override
    public void close() {
        client.close();
    }
}
