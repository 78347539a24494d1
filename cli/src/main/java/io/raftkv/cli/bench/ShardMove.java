package io.raftkv.cli.bench;

import io.raftkv.callback.CoordinatorClient;
import io.raftkv.config.HostPort;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Moves a shard to another group.
 *
 * <p>Threads: immutable.
 */
record ShardMove(int shard, int gid) implements ShardChange {

    /** @param text {@code SHARD:GID} */
    static ShardMove of(String text) {
        if (!text.matches("[0-9]{1,9}:[0-9]{1,9}")) {
            throw new IllegalArgumentException("--move takes a shard and a group, such as 0:2, not '" + text + "'");
        }
        String[] numbers = text.split(":", 2);
        return new ShardMove(Integer.parseInt(numbers[0]), Integer.parseInt(numbers[1]));
    }

    @Override
    public String name() {
        return "move";
    }

    @Override
    public long begin(CoordinatorClient coordinator) {
        return coordinator.move(shard, gid);
    }

    @Override
    public boolean isComplete(CoordinatorClient coordinator, long version) {
        Map<String, Long> ids = coordinator.servers();
        Set<Long> assigned = coordinator.query(version).serversOf(shard).stream()
                .map(address -> ids.getOrDefault(HostPort.parse(address).toString(), 0L))
                .collect(Collectors.toSet());
        return coordinator.placements().stream()
                .anyMatch(placement -> placement.shard() == shard
                        && placement.voters().keySet().equals(assigned));
    }
}
