/**
 * A coordinator node, started by {@link io.raftkv.coordinator.Coordinator}. The sub-packages:
 *
 * <ul>
 *   <li>{@code service} serves the clients
 *   <li>{@code state} is the replicated state machine
 *   <li>{@code plan} decides about dead servers, nodes and the balance
 *   <li>{@code bootstrap} founds a cluster
 *   <li>{@code jgroups} connects the nodes
 *   <li>{@code wire} encodes values for the log, snapshots and frames
 * </ul>
 */
@NullMarked
package io.raftkv.coordinator;

import org.jspecify.annotations.NullMarked;
