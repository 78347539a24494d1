package io.raftkv.cli.bench;

import io.raftkv.callback.CoordinatorClient;

/**
 * Gives the upper half of a shard's slots to another shard. The keys of the load are spread evenly over the slots.
 *
 * <p>Threads: immutable.
 */
record ShardSplit(int shard) implements ShardChange {
    @Override
    public String name() {
        return "split";
    }

    @Override
    public long begin(CoordinatorClient coordinator) {
        return coordinator.split(shard, coordinator.query().owners().middleOf(shard));
    }

    @Override
    public boolean isComplete(CoordinatorClient coordinator, long version) {
        return coordinator.query().layout().migrations().stream().noneMatch(migration -> migration.id() == version);
    }
}
