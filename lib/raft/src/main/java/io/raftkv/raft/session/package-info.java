/**
 * Exactly-once commands (Raft §6.3).
 *
 * <ul>
 *   <li>{@link SessionMachine} wraps the state machine of a group. It remembers the results of commands that clients
 *       have not acknowledged.
 *   <li>{@link RaftSession} is the client's side. It numbers the commands, and repeats a command under the same number
 *       until it receives a reply.
 *   <li>{@link SessionExpiry} runs on every server and ends the sessions of clients that are gone.
 * </ul>
 *
 * <p>A repeated command is not executed again; its first result is returned again. All of this is replicated state, so
 * it survives changes of leader, crashes and snapshots. The network is not part of this package: {@link SessionLink}
 * sends requests to the group. The formats are in docs/internals/format.md.
 */
@NullMarked
package io.raftkv.raft.session;

import org.jspecify.annotations.NullMarked;
