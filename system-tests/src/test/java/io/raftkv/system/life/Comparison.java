package io.raftkv.system.life;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.awaitility.pollinterval.FibonacciPollInterval.fibonacci;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Compares each node with Redis. After a difference that a node has named, Redis takes the state of the nodes. So each step begins without a
 * difference, and needs messages of its own.
 */
record Comparison(Redis redis, Nodes nodes, Transcript transcript) {
    /** @param excusable the facts that may differ if a message names them */
    void run(Collection<? extends Fact> excusable) {
        Map<Fact, Object> expected = read(redis.port);
        List<Fact> named = new ArrayList<>();
        // A change needs a moment to reach the other nodes, and a message may follow the opening of the port.
        await().pollInterval(fibonacci(10, TimeUnit.MILLISECONDS))
                .pollInSameThread()
                .dontCatchUncaughtExceptions()
                .untilAsserted(() -> named.addAll(namedDifferences(expected, excusable)));
        for (Fact fact : named) {
            transcript.note("named: " + fact);
            try (Client node = Client.admin(nodes.all().get(0).ports.plain());
                    Client ofRedis = Client.admin(redis.port)) {
                if (fact.equals(Fact.MAXMEMORY)) {
                    fact.copy(ofRedis, node); // Each node has its own, so the operator makes them equal.
                } else {
                    fact.copy(node, ofRedis);
                }
            }
        }
    }

    private List<Fact> namedDifferences(Map<Fact, Object> expected, Collection<? extends Fact> excusable) {
        List<Map<Fact, Object>> ofNodes =
                nodes.all().stream().map(node -> read(node.ports.plain())).toList();
        List<Fact> named = new ArrayList<>();
        expected.forEach((fact, value) -> {
            List<Object> found =
                    ofNodes.stream().map(facts -> facts.get(fact)).distinct().toList();
            if (!found.equals(List.of(value))) {
                String difference = fact + " is " + value + " at Redis, and " + found + " at the nodes";
                assertThat(excusable.contains(fact) && (found.size() == 1 || fact.equals(Fact.MAXMEMORY)))
                        .withFailMessage("%s", difference)
                        .isTrue();
                assertThat(isNamed(fact))
                        .withFailMessage("%s; no message names that", difference)
                        .isTrue();
                named.add(fact);
            }
        });
        return named;
    }

    private boolean isNamed(Fact fact) {
        return transcript.stepHasMessage(fact.mention());
    }

    private static Map<Fact, Object> read(int port) {
        Map<Fact, Object> facts = new LinkedHashMap<>();
        try (Client admin = Client.admin(port)) {
            facts.put(Fact.KEYS, Fact.KEYS.read(admin, port));
            Fact.CONFIGURED.forEach(fact -> facts.put(fact, fact.read(admin, port)));
        }
        return facts;
    }
}
