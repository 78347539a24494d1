package io.raftkv.raft.firstformat;

import io.raftkv.raft.Configuration;
import io.raftkv.raft.ReplicaId;
import java.nio.ByteBuffer;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.zip.CRC32C;

/**
 * Fields that both the log and the snapshots of the first format contain.
 *
 * <p>Threads: any; no state.
 */
final class OldFields {
    /** The first format had only a flag for leases. They lasted for the shortest election time-out, and this was its default. */
    private static final int LEASE_MS = 600;

    /** A replica that has only a snapshot cannot compute the origin of its group. Every replica accepts this one. */
    private static final long ANY_ORIGIN = 0;

    private OldFields() {}

    /** Reads {@code u8 version | u8 1 for leases | u16 0 | u64 map version | voters | old voters | learners | retired}. */
    static Configuration configuration(ByteBuffer in) {
        boolean hasLeases = (in.getInt() & 1 << 16) != 0;
        long mapVersion = in.getLong();
        SortedSet<ReplicaId> voters = replicas(in);
        SortedSet<ReplicaId> oldVoters = replicas(in);
        SortedSet<ReplicaId> learners = replicas(in);
        SortedMap<Long, Long> retired = new TreeMap<>();
        replicas(in).forEach(replica -> retired.put(replica.server(), replica.incarnation()));
        return new Configuration(
                voters, oldVoters, learners, mapVersion, retired, hasLeases ? LEASE_MS : 0, ANY_ORIGIN);
    }

    private static SortedSet<ReplicaId> replicas(ByteBuffer in) {
        SortedSet<ReplicaId> replicas = new TreeSet<>();
        for (int left = in.getInt(); left > 0; left--) {
            replicas.add(new ReplicaId(in.getLong(), in.getLong()));
        }
        return replicas;
    }

    /** Returns the checksum of the remaining bytes of all parts. */
    static int crc(ByteBuffer... parts) {
        CRC32C crc = new CRC32C();
        for (ByteBuffer part : parts) {
            crc.update(part.duplicate());
        }
        return (int) crc.getValue();
    }

    static ByteBuffer longs(long... values) {
        ByteBuffer bytes = ByteBuffer.allocate(values.length * Long.BYTES);
        bytes.asLongBuffer().put(values);
        return bytes;
    }
}
