package io.raftkv.protocol;

import io.raftkv.config.HostPort;
import io.raftkv.resp.RespValue;
import java.util.List;

/**
 * The initial configuration of a shard's Raft group. The coordinator writes it once, and never changes it. Later members join and leave
 * by Raft's membership changes alone.
 *
 * @param shard {@code [0, shards)}
 * @param generation of the shard; always {@link #FIRST} today
 * @param voters in the order of the group's address list
 * @param leaseMs milliseconds for which the voters elect no other leader after a heartbeat, so that the leader can read without asking
 *     them; 0 if it has to ask
 */
public record Genesis(int shard, long generation, List<Voter> voters, int leaseMs) {
    /** The first generation of a shard, and the incarnation of its first voters. Replicas that join later have higher incarnations. */
    public static final long FIRST = 1;

    public Genesis {
        voters = List.copyOf(voters);
    }

    /**
     * A first member of the group.
     *
     * @param server the server's id
     * @param incarnation of the server's replica of this shard
     * @param address of the server at that time, in its normal form
     */
    public record Voter(long server, long incarnation, String address) {
        /**
         * Brings the address into its normal form.
         *
         * @throws IllegalArgumentException if {@code address} is not an address
         */
        public Voter {
            address = HostPort.parse(address).toString();
        }

        private static Voter of(RespValue reply) {
            List<RespValue> row = reply.asRow(3);
            return new Voter(
                    ServerId.of(row.get(0)), row.get(1).asLong(), row.get(2).asText());
        }

        private RespValue toReply() {
            return RespValue.array(ServerId.toReply(server), RespValue.integer(incarnation), RespValue.bulk(address));
        }
    }

    /** Reads {@code [shard, generation, [[server, incarnation, address], ...], lease-ms]}. */
    public static Genesis of(RespValue reply) {
        List<RespValue> row = reply.asRow(4);
        return new Genesis(
                row.get(0).asInt(),
                row.get(1).asLong(),
                row.get(2).asList(Voter::of),
                row.get(3).asInt());
    }

    /** Returns the form that {@link #of} reads. */
    public RespValue toReply() {
        return RespValue.array(
                RespValue.integer(shard),
                RespValue.integer(generation),
                RespValue.array(voters.stream().map(Voter::toReply).toList()),
                RespValue.integer(leaseMs));
    }
}
