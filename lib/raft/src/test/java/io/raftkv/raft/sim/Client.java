package io.raftkv.raft.sim;

import java.util.random.RandomGenerator;

/** A client of one group as its {@link Workload} sees it. It has one request in flight at a time. */
public interface Client {
    /** Returns the number of the client, counted from 0 over all groups. */
    int id();

    /** Returns the group of the client. */
    long group();

    /** Returns the only source of random numbers. */
    RandomGenerator random();

    /** Returns the virtual time since the start of the run. */
    long elapsedMs();

    /** Returns the right time in milliseconds since 1970. */
    long rightTimeMs();

    /** Returns the next number, counted from 0. Together with {@link #id} it is unique in the run. */
    int nextNumber();

    /** Returns the result of the last request with a known outcome, or null. */
    Object lastResult();
}
