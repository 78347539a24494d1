package io.raftkv.system.life;

import io.raftkv.testkit.FreePorts;
import java.util.List;
import java.util.stream.Stream;

/**
 * The ports of successive lives. {@link FreePorts} has too few to give each life its own.
 *
 * @param loader for the Redis that loads a saved file
 */
record Ports(int redis, int loader, List<OfNode> nodes) {
    record OfNode(int plain, int cluster) {}

    static Ports take(int nodes) {
        return new Ports(
                FreePorts.next(),
                FreePorts.next(),
                Stream.generate(() -> new OfNode(FreePorts.next(), FreePorts.nextNode()))
                        .limit(nodes)
                        .toList());
    }
}
