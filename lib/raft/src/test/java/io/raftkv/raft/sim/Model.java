package io.raftkv.raft.sim;

import java.util.List;

/**
 * Describes the results of a correct state machine for sequential requests. States and results are immutable, and
 * compared by {@code equals}.
 *
 * @param <I> the requests, see {@link Workload}
 */
public interface Model<I> {
    /** The state after a request, and its result. */
    record Step(Object state, Object result) {}

    /**
     * Returns the effect of a request.
     *
     * @param state the state before the request; null initially
     */
    Step step(Object state, I input);

    /**
     * Returns the key of a request. Requests with different keys must not affect each other. More keys make the check
     * faster.
     */
    default String key(I input) {
        return "";
    }

    /**
     * Returns the operations to check. It may omit operations with an unknown outcome that affect no result, because
     * each of them makes the check slower.
     */
    default List<Operation<I>> relevant(List<Operation<I>> ofOneKey) {
        return ofOneKey;
    }

    /**
     * Returns requests whose known results are impossible after a step. The check takes that step only after them, which makes it faster.
     * A wrong answer can cause a false alarm, but hides no violation.
     */
    default List<I> mustPrecede(I input, Object before, Object after) {
        return List.of();
    }
}
