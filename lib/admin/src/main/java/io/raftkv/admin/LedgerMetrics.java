package io.raftkv.admin;

import io.raftkv.ledger.Ledger;

/**
 * Shows where the memory of a process is.
 *
 * <p>Threads: any; no state.
 */
public final class LedgerMetrics {
    private LedgerMetrics() {}

    public static void add(Metrics metrics, Ledger ledger) {
        ledger.usedByName()
                .forEach((name, bytes) -> metrics.gauge(
                        "raftkv_memory_account_bytes", "Heap of an account of the ledger.", bytes, "account", name));
        metrics.gauge("raftkv_memory_capacity_bytes", "Heap that all accounts may use together.", ledger.capacity());
        metrics.gauge("raftkv_memory_free_bytes", "Heap that accounts can still borrow.", ledger.freeBytes());
    }
}
