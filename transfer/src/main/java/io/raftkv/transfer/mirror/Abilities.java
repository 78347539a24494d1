package io.raftkv.transfer.mirror;

import io.raftkv.resp.RespValue;
import io.raftkv.transfer.ServerLink;
import java.io.IOException;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What a target accepts.
 *
 * <p>Threads: immutable.
 *
 * @param rdbVersion the highest version of a payload for RESTORE
 * @param bulkBytes the longest argument
 * @param limit names the origin of {@code bulkBytes}, for messages
 */
record Abilities(boolean isRaftKv, int rdbVersion, int bulkBytes, String limit) {
    /** That of Redis 7.0, which has brought functions and the counters of streams. */
    static final int REDIS_7 = 10;
    /** For the other words of a command, and for what the target reads with it. */
    private static final int SLACK_BYTES = 128 << 10;
    /** Redis allows no lower value of either limit than 1 MiB. */
    static final int LEAST_BULK_BYTES = (1 << 20) - SLACK_BYTES;

    private static final int DEFAULT_BULK_BYTES = 512 << 20;
    private static final String BULK_LIMIT = "proto-max-bulk-len";
    private static final String BUFFER_LIMIT = "client-query-buffer-limit";

    /** @param guessedBytes the longest argument for a target that does not report its limits */
    static Abilities of(ServerLink link, int guessedBytes) throws IOException {
        Map<String, String> server = link.info("server");
        boolean isRaftKv = server.containsKey("raftkv_version");
        int rdbVersion = isRaftKv ? Integer.MAX_VALUE : rdbVersionOf(server.getOrDefault("redis_version", ""));
        int bulk = setting(link, BULK_LIMIT);
        int buffer = isRaftKv ? 0 : setting(link, BUFFER_LIMIT) - SLACK_BYTES;
        if (bulk == 0) {
            String limits = BULK_LIMIT + " and " + BUFFER_LIMIT + ", and start the mirror again";
            return new Abilities(isRaftKv, rdbVersion, Math.min(guessedBytes, DEFAULT_BULK_BYTES), limits);
        }
        return buffer > 0 && buffer < bulk
                ? new Abilities(isRaftKv, rdbVersion, buffer, BUFFER_LIMIT)
                : new Abilities(isRaftKv, rdbVersion, bulk, BULK_LIMIT);
    }

    /** Returns 0 if the server refuses CONFIG, as hosted ones do. */
    private static int setting(ServerLink link, String name) throws IOException {
        RespValue reply = link.ask("CONFIG", "GET", name);
        return reply.isError() || reply.asList().size() < 2
                ? 0
                : (int) Math.min(Integer.MAX_VALUE, reply.asList().get(1).asLong());
    }

    /** Valkey reports the version 7.2 of Redis, and refuses the payloads of later ones. */
    private static int rdbVersionOf(String redisVersion) {
        Matcher numbers = Pattern.compile("(\\d{1,3})\\.(\\d{1,3}).*").matcher(redisVersion);
        int release =
                numbers.matches() ? 1_000 * Integer.parseInt(numbers.group(1)) + Integer.parseInt(numbers.group(2)) : 0;
        return release >= 8_008 ? 14 : release >= 7_004 ? 12 : release >= 7_000 ? REDIS_7 : 9;
    }

    /** Returns the length of the parts of large values. One RESTORE is much quicker than the commands for parts. */
    int partBytes() {
        return Math.min(2 << 20, bulkBytes / 2);
    }
}
