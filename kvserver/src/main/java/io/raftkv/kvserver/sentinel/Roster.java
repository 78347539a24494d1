package io.raftkv.kvserver.sentinel;

import io.raftkv.config.HostPort;
import io.raftkv.resp.Fields;
import io.raftkv.resp.RespValue;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The servers with a plain port, and the master among them.
 *
 * <p>Threads: immutable.
 *
 * @param epoch grows with each change of the master
 * @param master the id of the server; 0 if there is none
 * @param isUsed whether a client has asked any server for the master
 */
record Roster(long epoch, long master, boolean isUsed, List<Server> servers) {
    static final Roster NONE = new Roster(0, 0, false, List.of());

    /**
     * @param address of the plain port
     * @param isUp whether the server reaches the leader
     * @param sentinelPort 0 for none
     * @param servesAsReplica whether it is a replica unless it is the master. That needs a Sentinel port, and a copy of the databases
     */
    record Server(long id, HostPort address, boolean isUp, int sentinelPort, boolean servesAsReplica) {
        Server withUp(boolean reachesLeader) {
            return new Server(id, address, reachesLeader, sentinelPort, servesAsReplica);
        }

        Server atSentinelPort() {
            return new Server(id, address.withPort(sentinelPort), isUp, sentinelPort, servesAsReplica);
        }

        private static Server of(RespValue reply) {
            List<RespValue> row = reply.asRow(3);
            boolean hasPort = row.size() > 3;
            return new Server(
                    row.get(0).asLong(),
                    HostPort.parse(row.get(1).asText()),
                    row.get(2).asLong() != 0,
                    hasPort ? (int) row.get(3).asLong() : 0,
                    hasPort && row.get(4).asLong() != 0);
        }

        /** Without a Sentinel port, the row is that of release 0.3. */
        private RespValue toReply() {
            List<RespValue> row = List.of(
                    RespValue.integer(id),
                    RespValue.bulk(address.toString()),
                    RespValue.integer(isUp ? 1 : 0),
                    RespValue.integer(sentinelPort),
                    RespValue.integer(servesAsReplica ? 1 : 0));
            return RespValue.array(sentinelPort == 0 ? row.subList(0, 3) : row);
        }
    }

    /** Returns this roster for a server that is cut off. As the leader it has taken all others for down, and clients would forget them. */
    Roster withOnlyDown(long id) {
        return new Roster(
                epoch,
                master,
                isUsed,
                servers.stream().map(server -> server.withUp(server.id != id)).toList());
    }

    /** Returns the servers that clients see as the replicas of a master, also those that are down. */
    List<Server> replicasOf(long masterId) {
        return servers.stream()
                .filter(server -> server.servesAsReplica && server.id != masterId)
                .toList();
    }

    @Nullable
    Server find(long id) {
        return servers.stream().filter(server -> server.id() == id).findFirst().orElse(null);
    }

    /** Returns a number that is equal for equal rosters, in all processes. */
    long digest() {
        CRC32C sum = new CRC32C();
        sum.update(toReply().toBytes());
        return sum.getValue();
    }

    static Roster of(RespValue reply) {
        Fields fields = Fields.of(reply);
        return new Roster(
                fields.number("epoch"),
                fields.number("master"),
                fields.number("used") != 0,
                fields.list("servers", Server::of));
    }

    RespValue toReply() {
        return new Fields()
                .add("epoch", epoch)
                .add("master", master)
                .add("used", isUsed ? 1 : 0)
                .add("servers", servers, Server::toReply)
                .toReply();
    }
}
