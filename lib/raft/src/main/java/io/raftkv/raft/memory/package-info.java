/**
 * Disk and network in memory, for tests of programs that embed Raft. Several servers run in one JVM,
 * without files and sockets, with real threads and real time. The test can cut the network and restart servers. Nothing
 * survives the end of the JVM, so this package is not for production.
 *
 * <p>It does not simulate faults of disks and networks, such as lost writes or repeated frames. The simulator does
 * that, in virtual time.
 */
@NullMarked
package io.raftkv.raft.memory;

import org.jspecify.annotations.NullMarked;
