/**
 * A replicated service with remote clients. Write a {@link io.raftkv.service.SmallServiceMachine}, run it as a {@link
 * io.raftkv.service.RaftService} on each machine, and call it with a {@link io.raftkv.service.RaftServiceClient}.
 *
 * <p>The {@code Roster} has the members and their addresses. The log decides each roster, {@code Gossip} passes it on, and the {@code Steward} of the leader
 * makes roster and group agree, also after a recovery.
 */
@NullMarked
package io.raftkv.service;

import org.jspecify.annotations.NullMarked;
