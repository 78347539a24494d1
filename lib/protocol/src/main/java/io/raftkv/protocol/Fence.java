package io.raftkv.protocol;

/**
 * A fencing token: the generation and term of the shard leader that writes a slot. The coordinator keeps the fence with the slot and
 * refuses a smaller one. So a leader that was paused cannot overwrite its successor's text. Generations are compared first, then terms.
 *
 * @param generation of the shard, not negative
 * @param term the Raft term of the leader, not negative
 */
public record Fence(long generation, long term) implements Comparable<Fence> {
    public Fence {
        if (generation < 0 || term < 0) {
            throw new IllegalArgumentException(
                    "a fence must not be negative: generation " + generation + " term " + term);
        }
    }

    @Override
    public int compareTo(Fence other) {
        int byGeneration = Long.compare(generation, other.generation);
        return byGeneration != 0 ? byGeneration : Long.compare(term, other.term);
    }

    @Override
    public String toString() {
        return "generation " + generation + " term " + term;
    }
}
