package io.raftkv.kvserver.tools;

import io.raftkv.kvserver.metrics.ServerActivity;
import io.raftkv.kvserver.route.ClientState;
import io.raftkv.kvserver.route.Port;
import io.raftkv.kvserver.sentinel.Sentinel;
import io.raftkv.resp.RespConnection;
import java.util.Set;
import java.util.function.BiConsumer;

/** Closes connections of clients for the {@link Sentinel}. Threads: any. */
record SentinelClients(ServerActivity activity) implements Sentinel.Clients {
    /** Also at the Sentinel port, because node-redis turns to another Sentinel only then. */
    @Override
    public void dismiss() {
        forEach(Set.of(Port.PLAIN, Port.SENTINEL), SentinelClients::dismiss);
    }

    @Override
    public void dismissWaiting() {
        forEach(Set.of(Port.PLAIN), (connection, client) -> {
            if (connection.pendingReplies() > 0) {
                dismiss(connection, client);
            }
        });
    }

    private static void dismiss(RespConnection connection, ClientState client) {
        client.isDismissed = true;
        connection.close();
    }

    @Override
    public void reconnect() {
        forEach(Set.of(Port.PLAIN), (connection, client) -> {
            connection.closeAfterReplies();
            client.order.stopWaiting();
        });
    }

    private void forEach(Set<Port> ports, BiConsumer<RespConnection, ClientState> action) {
        for (RespConnection connection : activity.connections().all()) {
            connection.eventLoop().execute(() -> {
                ClientState client = ClientState.of(connection);
                if (ports.contains(client.port) && !Sentinel.isListener(client.subscriptions)) {
                    action.accept(connection, client);
                }
            });
        }
    }
}
