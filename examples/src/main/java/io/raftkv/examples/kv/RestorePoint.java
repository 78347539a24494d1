package io.raftkv.examples.kv;

import io.raftkv.kvclient.KvClient;
import io.raftkv.resp.RespValue;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.concurrent.TimeoutException;

/**
 * Waits until the archive has the present moment, and prints the command that returns to it. Run it before a risky change.
 *
 * <pre>
 * raftkv backup --follow /backups/archive &amp;
 * examples/run RestorePoint 127.0.0.1:50000
 * </pre>
 */
public final class RestorePoint {
    private static final String ARCHIVE = "archive:";
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static final Duration PAUSE = Duration.ofMillis(200);

    private RestorePoint() {}

    public static void main(String[] args) throws InterruptedException, TimeoutException {
        if (args.length != 1) {
            System.err.println("usage: RestorePoint COORDINATORS");
            System.exit(2);
        }
        try (KvClient client = KvClient.connect(args[0])) {
            System.out.println(create(client, PATIENCE));
        }
    }

    static String create(KvClient client, Duration patience) throws InterruptedException, TimeoutException {
        long nowMs = status(client, "time").asLong();
        for (long begin = System.nanoTime(); System.nanoTime() - begin < patience.toNanos(); ) {
            for (RespValue bookmark : status(client, "bookmarks").asList()) {
                String name = bookmark.asList().get(0).asText();
                long coveredMs = bookmark.asList().get(2).asLong();
                if (name.startsWith(ARCHIVE) && coveredMs >= nowMs) {
                    return "raftkv restore --at " + Instant.ofEpochMilli(nowMs) + " "
                            + name.substring(ARCHIVE.length());
                }
            }
            Thread.sleep(PAUSE.toMillis());
        }
        throw new TimeoutException("no archive has reached the present; does raftkv backup --follow run?");
    }

    private static RespValue status(KvClient client, String field) {
        return Objects.requireNonNull(
                client.command("RKV.FEED", "STATUS").asMap().get(field));
    }
}
