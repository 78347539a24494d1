/**
 * Forwards proposals from any replica to the leader, and the results back.
 * {@link io.raftkv.raft.forward.ProposalForwarder} is the side of the caller,
 * {@link io.raftkv.raft.forward.ForwardedProposals} the side of the leader. Internal to the library: use
 * {@link io.raftkv.raft.RaftGroup#forward}.
 */
@NullMarked
package io.raftkv.raft.forward;

import org.jspecify.annotations.NullMarked;
