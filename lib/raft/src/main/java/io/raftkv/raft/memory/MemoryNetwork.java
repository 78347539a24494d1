package io.raftkv.raft.memory;

import io.raftkv.raft.transport.Lane;
import io.raftkv.raft.transport.Transport;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The network between the servers of one JVM, for tests. A frame arrives immediately. It is lost if its link is cut or
 * its receiver does not run.
 *
 * <pre>{@code
 * network.isolate(leader);  // the others elect a new leader
 * network.heal();           // the old leader becomes its follower
 * }</pre>
 *
 * <p>Threads: any.
 */
public final class MemoryNetwork {
    private record Link(long from, long to) {}

    private final Map<Long, Endpoint> endpoints = new ConcurrentHashMap<>();
    private final Set<Link> cut = ConcurrentHashMap.newKeySet();
    private final Set<Long> isolated = ConcurrentHashMap.newKeySet();

    /** Creates the transport of a server. It replaces the transport from before a restart. */
    public Transport transport(long server) {
        return new Endpoint(server);
    }

    /** Drops all frames from {@code from} to {@code to} from now on. The other direction still works. */
    public void cut(long from, long to) {
        cut.add(new Link(from, to));
        reportLink(to, from, false);
    }

    /** Drops all frames from and to {@code server}. */
    public void isolate(long server) {
        isolated.add(server);
        for (long other : endpoints.keySet()) {
            if (other != server) {
                reportLink(server, other, false);
                reportLink(other, server, false);
            }
        }
    }

    /** Reverts all calls of {@link #cut} and {@link #isolate}. */
    public void heal() {
        cut.clear();
        isolated.clear();
    }

    /** Returns whether a frame would arrive now. */
    private boolean carries(long from, long to) {
        return !isolated.contains(from) && !isolated.contains(to) && !cut.contains(new Link(from, to));
    }

    private void reportLink(long server, long peer, boolean up) {
        Endpoint endpoint = endpoints.get(server);
        if (endpoint != null) {
            endpoint.linkChanged(peer, up);
        }
    }

    private final class Endpoint implements Transport {
        private final long server;
        /** Guarded by this, so that no frame is received after {@link #close} has returned. */
        private @Nullable Receiver receiver;

        Endpoint(long server) {
            this.server = server;
        }

        @Override
        public void start(Receiver newReceiver) {
            synchronized (this) {
                receiver = newReceiver;
            }
            endpoints.put(server, this);
        }

        @Override
        public void send(long peer, Lane lane, ByteBuffer frame) {
            Endpoint to = endpoints.get(peer);
            if (to != null && carries(server, peer)) {
                to.received(server, frame);
            }
        }

        @Override
        public long queuedBytes(long peer) {
            return 0;
        }

        private synchronized void received(long from, ByteBuffer frame) {
            if (receiver != null) {
                receiver.received(from, frame);
            }
        }

        private synchronized void linkChanged(long peer, boolean up) {
            if (receiver != null) {
                receiver.linkChanged(peer, up);
            }
        }

        @Override
        public void close() {
            synchronized (this) {
                receiver = null;
            }
            if (endpoints.remove(server, this)) {
                endpoints.keySet().forEach(other -> reportLink(other, server, false));
            }
        }
    }
}
