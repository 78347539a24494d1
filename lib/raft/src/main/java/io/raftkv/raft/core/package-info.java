/**
 * The Raft algorithm. {@link io.raftkv.raft.core.RaftCore} decides, and the driver executes its decisions. The package
 * has no clock, threads, I/O or random numbers of its own, and does not depend on hash order.
 */
@NullMarked
package io.raftkv.raft.core;

import org.jspecify.annotations.NullMarked;
