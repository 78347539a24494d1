package coordinators;

import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * One row of the table, measured in turns of about a second.
 *
 * <p>Threads: one.
 */
interface Measurement extends AutoCloseable {
    long TURN_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** Sends requests to one node for one turn, and returns at least one sample. Throws if a reply is wrong or missing. */
    List<Double> turn(int node) throws Exception;

    @Override
    default void close() throws Exception {}
}
