package io.raftkv.lua;

import org.jspecify.annotations.Nullable;

/**
 * The function {@code table.sort}: the quicksort of Lua 5.1. So equal elements have the same order as there, and a function
 * that does not define an order has the same effect.
 *
 * <p>Threads: one at a time.
 */
final class TableSort {
    private final LuaRun run;
    private final LuaCall call;
    private final LuaTable table;
    private final @Nullable LuaFunction order;

    private TableSort(LuaCall call, LuaTable table, @Nullable LuaFunction order) {
        this.run = call.run;
        this.call = call;
        this.table = table;
        this.order = order;
    }

    static Object sort(LuaCall call) {
        LuaTable table = call.table(1);
        int length = table.length();
        LuaFunction order = call.get(2) == null ? null : call.function(2);
        new TableSort(call, table, order).sort(1, length);
        return LuaCall.NO_VALUES;
    }

    private boolean less(@Nullable Object x, @Nullable Object y) {
        run.budget.step(1);
        return order == null ? Operations.less(run, x, y) : Operations.truth(LuaCall.first(run.invoke(order, x, y)));
    }

    private void swap(int i, int j) {
        Object value = table.get(i);
        table.set(i, table.get(j));
        table.set(j, value);
    }

    private void swapIfLess(int i, int j) {
        if (less(table.get(i), table.get(j))) {
            swap(i, j);
        }
    }

    /** Recurses into the smaller part only, so the depth is logarithmic. */
    private void sort(int first, int last) {
        int low = first;
        int high = last;
        while (low < high) {
            swapIfLess(high, low);
            if (high - low == 1) {
                return;
            }
            int middle = (low + high) / 2;
            if (less(table.get(middle), table.get(low))) {
                swap(middle, low);
            } else {
                swapIfLess(high, middle);
            }
            if (high - low == 2) {
                return;
            }
            int split = partition(low, high, middle);
            if (split - low < high - split) {
                sort(low, split - 1);
                low = split + 1;
            } else {
                sort(split + 1, high);
                high = split - 1;
            }
        }
    }

    private int partition(int low, int high, int middle) {
        Object pivot = table.get(middle);
        swap(middle, high - 1);
        int i = low;
        int j = high - 1;
        while (true) {
            while (less(table.get(++i), pivot)) {
                if (i > high) {
                    throw call.error("invalid order function for sorting");
                }
            }
            while (less(pivot, table.get(--j))) {
                if (j < low) {
                    throw call.error("invalid order function for sorting");
                }
            }
            if (j < i) {
                swap(high - 1, i);
                return i;
            }
            swap(i, j);
        }
    }
}
