package io.raftkv.lua;

import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * The global variables that each run begins with: the libraries of Redis 7.0, and what the host adds.
 *
 * <p>Threads: one at a time until {@link #protect}, then all.
 */
public final class LuaGlobals {
    private static final LuaString G = LuaString.of("_G");

    /** {@code _G}, {@code KEYS} and {@code ARGV}. */
    private static final int OWN_VARIABLES = 3;

    /** The value {@code cjson.null}: a userdata without content. */
    public static final Object NULL = new Object();

    private final Budget budget = Budget.unlimited();
    private final LuaTable table = new LuaTable(budget);
    private final LuaTable strings = new LuaTable(budget);

    private final boolean hasLibraries;

    /** The protected {@link #table} with room for the variables of a run. */
    private @Nullable LuaTable roomy;

    /** Creates globals with the libraries. */
    public LuaGlobals() {
        this(true);
    }

    /** Returns globals with only what the host adds, not even {@code _G}. Strings still have their methods. */
    public static LuaGlobals empty() {
        return new LuaGlobals(false);
    }

    private LuaGlobals(boolean hasLibraries) {
        this.hasLibraries = hasLibraries;
        LuaTable string = StringLibrary.create(this);
        strings.set(Operations.INDEX, string);
        if (hasLibraries) {
            addLibraries(string);
        }
    }

    private void addLibraries(LuaTable string) {
        BaseLibrary.addTo(this);
        set("coroutine", CoroutineLibrary.create(this));
        set("string", string);
        set("table", TableLibrary.create(this));
        set("math", MathLibrary.create(this));
        set("bit", BitLibrary.create(this));
        set("struct", StructLibrary.create(this));
        set("cjson", JsonLibrary.create(this));
        set("cmsgpack", MessagePackLibrary.create(this));
    }

    /** Creates an empty table for these globals. */
    public LuaTable table() {
        return new LuaTable(budget);
    }

    Library library() {
        return new Library(table(), LuaFunction::of);
    }

    /** Sets a global variable of all runs that are created later. */
    public LuaGlobals set(String name, @Nullable Object value) {
        table.set(LuaString.of(name), value);
        return this;
    }

    /** Makes all tables read-only, and refuses access to unknown global variables, as Redis does. */
    public LuaGlobals protect() {
        LuaTable metatable = table();
        metatable.set(Operations.INDEX, LuaFunction.of(call -> {
            throw call.error("Script attempted to access nonexistent global variable '" + call.string(2) + "'");
        }));
        table.metatable = metatable;
        Deque<LuaTable> open = new ArrayDeque<>();
        open.add(table);
        open.add(strings);
        while (!open.isEmpty()) {
            LuaTable next = open.remove();
            if (!next.readOnly()) {
                next.freeze();
                if (next.metatable != null) {
                    open.add(next.metatable);
                }
                for (int place = next.nextPlace(0); place != 0; place = next.nextPlace(place)) {
                    if (next.value(place) instanceof LuaTable inner) {
                        open.add(inner);
                    }
                }
            }
        }
        LuaTable larger = new LuaTable(budget, 0, table.hashed() + OWN_VARIABLES);
        table.forEach(larger::set);
        larger.metatable = metatable;
        roomy = larger;
        return this;
    }

    /** Returns the globals of a new run. */
    LuaTable copy(Budget owner) {
        // Runs with fixed prices have paid for the growth of this table, and must do so again.
        LuaTable copy = (roomy == null || owner.isFixed() ? table : roomy).copy(owner);
        if (hasLibraries) {
            copy.set(G, copy);
        }
        if (table.readOnly()) {
            copy.freeze();
        }
        return copy;
    }

    /** Returns the metatable of all strings. */
    LuaTable strings() {
        return strings;
    }
}
