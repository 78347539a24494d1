package io.raftkv.system.released;

import io.raftkv.callback.ClientConfig;
import io.raftkv.callback.CoordinatorClient;
import io.raftkv.kvclient.KvClient;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Writes with the client of a release while its cluster splits and merges. It checks each reply: a lost, doubled or overtaken write changes the
 * length of a list. The arguments name the coordinators, and the commands for them.
 */
final class SplitProgram {
    private static final int LISTS = 100;
    private static final int WRITES = 3;

    private long rounds;

    private SplitProgram() {}

    public static void main(String[] args) throws Exception {
        ClientConfig config = ClientConfig.of(args[0]).withRequestTimeoutMs(60_000);
        SplitProgram program = new SplitProgram();
        try (CoordinatorClient coordinator = CoordinatorClient.open(config);
                KvClient early = KvClient.connect(config)) {
            program.write(early);
            for (String change : List.of(args).subList(1, args.length)) {
                long version = coordinator
                        .call(change.split(" "))
                        .get(60, TimeUnit.SECONDS)
                        .asLong();
                do {
                    program.write(early);
                } while (coordinator.query().version() == version);
                try (KvClient late = KvClient.connect(config)) {
                    program.write(late);
                    List<String> keys = new ArrayList<>();
                    late.scan("split:*").forEachRemaining(keys::add);
                    System.out.println("> " + change + ": " + keys.size() + " keys");
                }
            }
        }
    }

    private void write(KvClient client) throws Exception {
        List<CompletableFuture<RespValue>> lengths = new ArrayList<>();
        for (int i = 0; i < WRITES * LISTS; i++) {
            lengths.add(client.async().command("RPUSH", "split:" + i % LISTS, "x"));
        }
        for (int i = 0; i < lengths.size(); i++) {
            check(lengths.get(i).get(60, TimeUnit.SECONDS), WRITES * rounds + i / LISTS + 1);
        }
        rounds++;
        for (int i = 0; i < LISTS; i += 10) {
            check(client.command("LLEN", "split:" + i), WRITES * rounds);
        }
    }

    private static void check(RespValue length, long expected) {
        if (length.asLong() != expected) {
            throw new IllegalStateException("a list has " + length.asLong() + " elements instead of " + expected);
        }
    }
}
