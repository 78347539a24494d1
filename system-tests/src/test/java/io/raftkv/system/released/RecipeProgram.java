package io.raftkv.system.released;

import io.raftkv.callback.ClientConfig;
import io.raftkv.callback.Election;
import io.raftkv.callback.FencedLock;
import io.raftkv.callback.LiveList;
import io.raftkv.callback.ServiceClient;
import java.time.Duration;

/** Like {@link ClientProgram}, with the locks, elections and lists that release 0.3 has added. */
final class RecipeProgram {
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    private RecipeProgram() {}

    public static void main(String[] args) throws Exception {
        ClientConfig config = ClientConfig.of(args[0]).withService("billing").withSessionTimeoutMs(60_000);
        try (ServiceClient first = ServiceClient.connect(config);
                ServiceClient second = ServiceClient.connect(config)) {
            long token;
            try (FencedLock lock = first.lock("report")) {
                token = lock.token();
                print(
                        "a held lock is free",
                        second.tryLock("report", Duration.ofMillis(50)).isPresent());
            }
            print("the token rises", second.lock("report").token() > token);

            Election leader = first.elect("scheduler", "first");
            if (!leader.awaitLeadership(PATIENCE)) {
                throw new IllegalStateException("the only candidate does not lead");
            }
            Election successor = second.elect("scheduler", "second");
            leader.close();
            print("the successor leads", successor.awaitLeadership(PATIENCE));

            second.register("10.0.0.2:9000");
            try (LiveList<String> members = first.watchMembers()) {
                print("members", members.get());
            }
        }
    }

    private static void print(String what, Object value) {
        System.out.println("> " + what + ": " + value);
    }
}
