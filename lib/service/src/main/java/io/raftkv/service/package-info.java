/**
 * A replicated service with remote clients. Write a {@link io.raftkv.service.SmallServiceMachine}, run it as a {@link
 * io.raftkv.service.RaftService} on each machine, and call it with a {@link io.raftkv.service.RaftServiceClient}.
 */
@NullMarked
package io.raftkv.service;

import org.jspecify.annotations.NullMarked;
