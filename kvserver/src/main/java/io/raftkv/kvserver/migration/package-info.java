/**
 * Moves hash slots between the shards of this server, for splits and merges (docs/adr/0031).
 *
 * <p>The coordinator stores the plan. The log of each shard decides which slots it serves ({@code Ownership}), and a server routes by all that
 * its replicas and the map have reported ({@code SlotOwners}). Each batch takes these steps:
 *
 * <ol>
 *   <li>{@code DETACH} in the source moves the keys of some slots to a system database. Requests for them wait ({@code Departures}).
 *   <li>The leader of the target copies the keys from the replica of the source on its server ({@code SlotReceiver}), by the entries {@code PART} and
 *       {@code ATTACH}. With the last part, the target serves the slots.
 *   <li>{@code DROP} in the source deletes the keys. The requests that have waited go to the target.
 * </ol>
 *
 * <p>After the last batch, {@code CLOSE} ends the migration in the source, whose leader reports the result to the coordinator.
 */
@NullMarked
package io.raftkv.kvserver.migration;

import org.jspecify.annotations.NullMarked;
