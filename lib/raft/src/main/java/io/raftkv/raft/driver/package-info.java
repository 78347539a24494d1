/**
 * Runs the replicas of one server. All decisions are made by {@link io.raftkv.raft.core.RaftCore}; the driver executes
 * them. A write takes this way:
 *
 * <pre>
 * GroupHandle -> Proposals              accept
 * LoopScheduler -> ReplicaDriver        decide    (RaftCore, EffectExecutor)
 *               -> LogWrites            store     (SharedLog)
 *               -> OutboundMessages     send      -> InboundMessages on the followers
 *               -> EntryApplier         apply and reply, when the entry is committed
 * </pre>
 *
 * <p>{@link io.raftkv.raft.server.RaftServer} is the usual way to use this package.
 * {@link io.raftkv.raft.driver.RaftNode} is for programs with threads or a transport of their own.
 */
@NullMarked
package io.raftkv.raft.driver;

import org.jspecify.annotations.NullMarked;
