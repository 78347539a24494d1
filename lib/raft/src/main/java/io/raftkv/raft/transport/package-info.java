/** The encoding of messages between servers, and their transport. */
@NullMarked
package io.raftkv.raft.transport;

import org.jspecify.annotations.NullMarked;
