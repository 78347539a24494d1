/**
 * Runs RaftKV in the process of a test: {@link io.raftkv.testing.TestingCoordinator} for elections, locks and members, and {@link
 * io.raftkv.testing.TestingCluster} for keys. {@link io.raftkv.testing.RaftKvExtension} passes both to JUnit tests. Only that class needs
 * JUnit.
 *
 * <p>Threads: any thread may use the public classes.
 */
@NullMarked
package io.raftkv.testing;

import org.jspecify.annotations.NullMarked;
