package io.raftkv.kvserver.resources;

import io.raftkv.ledger.Tab;
import io.raftkv.lua.LuaScript;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Counts compiled code once, however many replicas share it.
 *
 * <p>Threads: any.
 */
final class SharedScripts {
    private final Map<LuaScript, Integer> holders = new HashMap<>();
    private final Tab tab;
    private volatile long compilerBytes;

    SharedScripts(Tab tab) {
        this.tab = tab;
    }

    /** Notes a change in one replica. */
    synchronized void replace(List<LuaScript> before, List<LuaScript> after) {
        after.forEach(script -> holders.merge(script, 1, Integer::sum));
        before.forEach(script -> holders.merge(script, -1, Integer::sum));
        holders.values().removeIf(count -> count == 0);
        tab.set(holders.keySet().stream().mapToLong(LuaScript::heapBytes).sum());
        compilerBytes = holders.keySet().stream()
                .mapToLong(LuaScript::compilerBytes)
                .max()
                .orElse(0);
    }

    /** Returns the room to compile any of these scripts again. */
    long compilerBytes() {
        return compilerBytes;
    }
}
