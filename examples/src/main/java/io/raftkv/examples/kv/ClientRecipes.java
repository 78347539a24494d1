package io.raftkv.examples.kv;

import io.raftkv.callback.ClientConfig;
import io.raftkv.client.ClientAccess;
import io.raftkv.config.Secret;
import io.raftkv.kvclient.KvClient;
import io.raftkv.kvclient.KvClientConfig;
import io.raftkv.kvclient.KvException;
import io.raftkv.resp.RespValue;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** The code of docs/use/java-client.md. */
final class ClientRecipes {
    private ClientRecipes() {}

    static void hello() {
        try (KvClient client = KvClient.connect()) {
            client.put("hello", "world");
            System.out.println(client.get("hello"));
        }
    }

    static String useAnyCommand(KvClient client) {
        client.command("HSET", "user:1", "name", "Ada");
        RespValue name = client.command("HGET", "user:1", "name");
        return name.isError() ? name.errorMessage() : name.asText();
    }

    static long countWithoutBlocking(KvClient client) {
        CompletableFuture<Long> views = client.async().increment("views", 1);
        CompletableFuture<Void> page = client.async().put("last-page", "/home");
        return page.thenCompose(stored -> views).join();
    }

    static List<String> openAccounts(KvClient client) {
        client.putAll(Map.of("ada", "15", "bob", "0"));
        return client.getAll("ada", "bob");
    }

    static boolean transfer(KvClient client) {
        List<RespValue> replies = client.transaction(tx -> {
            String balance = tx.get("ada");
            if (balance != null && Long.parseLong(balance) >= 10) {
                tx.queue("DECRBY", "ada", "10");
                tx.queue("INCRBY", "bob", "10");
            }
        });
        return !replies.isEmpty();
    }

    static String pay(KvClient client) {
        try {
            client.increment("balance", -10);
            return "paid";
        } catch (KvException e) {
            return e.mayHaveHappened() ? "unknown: read the balance" : "not paid: " + e.code();
        }
    }

    static KvClient connectWithSettings(String addresses) {
        KvClientConfig config = KvClientConfig.of(addresses).withRequestTimeoutMs(30_000);
        return KvClient.connect(config);
    }

    static KvClient connectWithTls(String addresses, String password) {
        ClientAccess access = ClientAccess.NONE.withTls(Path.of("certs/ca.pem")).withLogin("shop", Secret.of(password));
        return KvClient.connect(ClientConfig.of(addresses).withAccess(access));
    }
}
