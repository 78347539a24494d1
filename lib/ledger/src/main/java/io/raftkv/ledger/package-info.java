/**
 * Accounts for the memory of a process. Each byte that outlives a call belongs to one {@link io.raftkv.ledger.Account} of the {@link
 * io.raftkv.ledger.Ledger}. Internal to RaftKV; docs/adr/0033 has the design.
 */
@NullMarked
package io.raftkv.ledger;

import org.jspecify.annotations.NullMarked;
