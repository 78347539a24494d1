package io.raftkv.kvserver.cluster;

import io.raftkv.protocol.ShardSize;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * The arguments of {@code RKV.RESERVE}, by which the leader of a shard asks a server to keep room for a new replica. {@code RKV.RESERVE shard}
 * alone ends the reservation.
 *
 * <p>Threads: immutable.
 *
 * @param incarnation of the new replica
 * @param leader the id of the server that asks
 * @param index the commit index of the leader. A replica that has applied it has arrived
 * @param hasBegun whether the data are already on their way, so that a refusal would come too late
 */
public record RoomRequest(int shard, long incarnation, long leader, long index, ShardSize size, boolean hasBegun) {
    private static final String COMMAND = "RKV.RESERVE";

    /**
     * The reply.
     *
     * @param isReserved false if the shard does not fit now
     * @param maxBytes the logical bytes to which the leader must shrink the shard; {@link Long#MAX_VALUE} if it need not
     * @param waitsFor why the shard must not be sent yet; empty if the server is ready
     */
    public record Verdict(boolean isReserved, long maxBytes, String waitsFor) {
        static Verdict refused(String why) {
            return new Verdict(false, Long.MAX_VALUE, why);
        }

        static Verdict of(RespValue reply) {
            List<RespValue> row = reply.asRow(3);
            return new Verdict(
                    row.get(0).asLong() != 0, row.get(1).asLong(), row.get(2).asText());
        }

        public RespValue toReply() {
            return RespValue.array(
                    RespValue.integer(isReserved ? 1 : 0), RespValue.integer(maxBytes), RespValue.bulk(waitsFor));
        }
    }

    /** @throws IllegalArgumentException if the arguments have another form */
    public static RoomRequest parse(byte[][] args) {
        if (args.length < 9) {
            throw new IllegalArgumentException("a reservation has 8 arguments");
        }
        long[] numbers = Stream.of(args)
                .skip(1)
                .limit(8)
                .mapToLong(arg -> Long.parseLong(new String(arg, StandardCharsets.US_ASCII)))
                .toArray();
        ShardSize size = new ShardSize(numbers[4], numbers[5], numbers[6]);
        return new RoomRequest(shardOf(args), numbers[1], numbers[2], numbers[3], size, numbers[7] != 0);
    }

    /** @throws IllegalArgumentException if the first argument is no number */
    public static int shardOf(byte[][] args) {
        return Integer.parseInt(new String(args[1], StandardCharsets.US_ASCII));
    }

    String[] toCommand() {
        LongStream numbers = LongStream.of(
                shard,
                incarnation,
                leader,
                index,
                size.bytes(),
                size.heapBytes(),
                size.evictableBytes(),
                hasBegun ? 1 : 0);
        return Stream.concat(Stream.of(COMMAND), numbers.mapToObj(Long::toString))
                .toArray(String[]::new);
    }

    /** Returns the command that ends a reservation. */
    static String[] release(int shard) {
        return new String[] {COMMAND, Integer.toString(shard)};
    }
}
