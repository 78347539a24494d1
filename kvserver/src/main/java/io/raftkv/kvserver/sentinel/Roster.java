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
     */
    record Server(long id, HostPort address, boolean isUp) {
        private static Server of(RespValue reply) {
            List<RespValue> row = reply.asRow(3);
            return new Server(
                    row.get(0).asLong(),
                    HostPort.parse(row.get(1).asText()),
                    row.get(2).asLong() != 0);
        }

        private RespValue toReply() {
            return RespValue.array(
                    RespValue.integer(id), RespValue.bulk(address.toString()), RespValue.integer(isUp ? 1 : 0));
        }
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
