/**
 * Serves the requests for one replica of one shard. {@link io.raftkv.kvserver.shard.ShardGroup} puts the parts of a replica together, and
 * package {@code cluster} decides which replicas a server has.
 *
 * <h2>The states of a request</h2>
 *
 * <p>A route turns a command into a {@code ShardTask}: an encoded write, or a function that reads. One object, a {@code Delivery}, carries
 * the task through all states. The shard sees that object as a {@code Request}.
 *
 * <ol>
 *   <li><b>Ordered</b>, on the loop of its connection. {@code PipelineOrder} keeps it behind the earlier commands that it must not
 *       overtake. A request above 8 MiB also waits in the {@code LargeRequestQueue}.
 *   <li><b>Arrived</b>, on the loop of the shard. {@link io.raftkv.kvserver.shard.ShardService} goes on if this replica leads. Otherwise
 *       it replies {@code MOVED}, or lets {@code ReadsAtFollower} serve a read.
 *   <li><b>Submitted</b> to Raft. {@code WriteProposer} proposes a write, as far as memory, disk and the {@code StepThrottle} allow.
 *       A read waits in {@code ReadBatches} until a majority has confirmed the leader.
 *   <li><b>Executed</b>. {@code ShardStateMachine} applies the committed write on every replica. {@code ShardReads} runs the read. If that
 *       takes long, a write continues on the {@code LongWriteThread}, and a read in {@code LongReads}.
 *   <li><b>Replied</b>, on the loop of its connection. The commands that have waited for it start.
 * </ol>
 *
 * <p>A request can wait in four further states. It has had no effect there, and continues as an arrived one.
 *
 * <ul>
 *   <li><b>Held</b> in {@code HeldRequests}: the shard has no leader, or its leader has no room. After its time, the request gets {@code
 *       CLUSTERDOWN} or {@code TRYAGAIN}.
 *   <li><b>Blocked</b> in {@code BlockedRequests}: a command such as {@code BLPOP} waits until a key changes.
 *   <li><b>Paused</b> in {@code StoppedWrites}: the shard has a write stop with a lease.
 *   <li><b>Departed</b> in {@code Departures}: its hash slot is on the way to another shard, where the request arrives again.
 * </ul>
 *
 * <p>If the leader changes while a write is submitted, the outcome can be unknown. The client then gets {@code UNKNOWN}.
 *
 * <h2>Four reasons why a write is special</h2>
 *
 * <table>
 *   <caption>Each has one class</caption>
 *   <tr><th>the write<th>class<th>what it does
 *   <tr><td>has many bytes<td>{@code delivery.LargeRequestQueue}<td>lets one at a time take memory for its copies
 *   <tr><td>is expected to take many steps<td>{@code StepThrottle}<td>proposes few at a time, so that an entry stays short
 *   <tr><td>reaches a limit<td>{@code apply.WriteAttempts}<td>undoes it, and tries again with its full allowance
 *   <tr><td>runs too long for a loop<td>{@code loop.LongWriteThread}<td>moves the shard to a thread of its own
 * </table>
 */
@NullMarked
package io.raftkv.kvserver.shard;

import org.jspecify.annotations.NullMarked;
