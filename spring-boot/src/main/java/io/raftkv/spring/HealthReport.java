package io.raftkv.spring;

import io.raftkv.callback.ServiceClient;
import io.raftkv.callback.SessionState;
import io.raftkv.kvclient.KvClient;
import io.raftkv.resp.RespClient;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;

/**
 * What the cluster replies to the clients of an application.
 *
 * <p>Threads: immutable.
 *
 * @param details for each client by the name of its bean: {@code ok}, or the fault
 */
record HealthReport(Map<String, String> details) {
    private static final String OK = "ok";

    /** Longer than an election, and shorter than the time-out of a request. */
    private static final int LIMIT_MS = 3_000;

    /** Lets all connected clients send a request, and blocks for {@link #LIMIT_MS} at most. Connects no client that the application does not use. */
    static HealthReport ask(ConfigurableListableBeanFactory beans) {
        Map<String, CompletableFuture<String>> replies = new TreeMap<>();
        askEach(beans, ServiceClient.class, HealthReport::askCoordinator, replies);
        askEach(beans, KvClient.class, HealthReport::askServer, replies);
        Map<String, String> details = new TreeMap<>();
        replies.forEach((name, reply) -> details.put(name, reply.join()));
        return new HealthReport(details);
    }

    private static <C> void askEach(
            ConfigurableListableBeanFactory beans,
            Class<C> type,
            Function<C, CompletableFuture<String>> question,
            Map<String, CompletableFuture<String>> replies) {
        for (String name : beans.getBeanNamesForType(type, false, false)) {
            if (beans.containsSingleton(name)) {
                replies.put(
                        name,
                        question.apply(beans.getBean(name, type))
                                .exceptionally(failure -> String.valueOf(
                                        RespClient.causeOf(failure).getMessage()))
                                .completeOnTimeout(
                                        "no reply within " + LIMIT_MS + " ms", LIMIT_MS, TimeUnit.MILLISECONDS));
            }
        }
    }

    /** The read is linearizable, so its reply shows that the coordinator has a leader with a majority. */
    private static CompletableFuture<String> askCoordinator(ServiceClient client) {
        SessionState state = client.state();
        return state == SessionState.ACTIVE
                ? client.slots().getAsync(0).thenApply(slot -> OK)
                : CompletableFuture.completedFuture("the session is " + state);
    }

    private static CompletableFuture<String> askServer(KvClient client) {
        return client.async().command("CLUSTER", "INFO").thenApply(info -> {
            if (info.isError()) {
                return info.errorMessage();
            }
            return info.asText().contains("cluster_state:ok") ? OK : "a shard has no leader";
        });
    }

    /** Returns the code of Spring's status. */
    String status() {
        if (details.isEmpty()) {
            return "UNKNOWN";
        }
        return details.values().stream().allMatch(OK::equals) ? "UP" : "DOWN";
    }
}
