/** Slows down the background work of a server, so that requests do not wait for it. Internal. */
@NullMarked
package io.raftkv.raft.pace;

import org.jspecify.annotations.NullMarked;
