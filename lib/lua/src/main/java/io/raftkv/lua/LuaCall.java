package io.raftkv.lua;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A call of a function that is being executed. A host function reads its arguments from it. Their numbers begin with 1, as
 * in the messages of Lua.
 *
 * <p>The objects are on the heap and are used again by the next call of the same depth. So the depth of a script does not
 * depend on the stack of Java.
 *
 * <p>Threads: one at a time, until the host function returns.
 */
public final class LuaCall extends Counted {
    static final @Nullable Object[] NO_VALUES = {};
    /** Result of a host function that suspends its coroutine. */
    static final Object YIELD = new Object();

    static final int MAX_DEPTH = 20_000;
    /** Further calls for the handler of a stack overflow. */
    private static final int RESERVE = 200;

    private static final int CALL_BYTES = 80;
    private static final int SHORT_LIST = 10;

    final LuaRun run;
    final @Nullable LuaCall caller;
    private final int depth;
    private @Nullable LuaCall callee;

    @Nullable
    LuaFunction function;
    /** Registers of a function of a script, or the arguments of a host function. */
    @Nullable
    Object[] r = NO_VALUES;
    /** End of the arguments, or of a list of values in the registers. */
    int top;

    @Nullable
    Object[] varargs = NO_VALUES;
    /** Next instruction. */
    int pc;
    /** True if Java code waits for the end of this call. */
    boolean fromJava;
    /** Calls that this one replaced. */
    int tailCalls;

    /** What Java code works with in this call: the arguments or results of a function that it calls, or captures. */
    @Nullable
    Object inUse;
    /** The bytes in the buffers of a host function. */
    long heldBytes;
    /** The values that a host function has created. It may not have connected them yet. */
    private @Nullable List<Object> held;

    LuaCall(LuaRun run, @Nullable LuaCall caller) {
        this.run = run;
        this.caller = caller;
        this.depth = caller == null ? 1 : caller.depth + 1;
        run.budget.allocate(CALL_BYTES);
    }

    /** Begins a call of this call. */
    LuaCall enter(LuaFunction next) {
        LuaCall call = callee;
        if (call == null) {
            call = new LuaCall(run, this);
            callee = call;
        }
        if (call.depth > MAX_DEPTH && (!run.handlingError || call.depth > MAX_DEPTH + RESERVE)) {
            throw LuaError.unplaced("stack overflow");
        }
        call.function = next;
        call.fromJava = false;
        call.tailCalls = 0;
        call.pc = 0;
        call.inUse = null;
        call.heldBytes = 0;
        call.releaseHeld();
        run.top = call;
        return call;
    }

    /** A short list is used again, because most host functions create a value. */
    private void releaseHeld() {
        if (held != null && held.size() > SHORT_LIST) {
            held = null;
        } else if (held != null) {
            held.clear();
        }
    }

    /** Lets a value count as reachable until this call returns. */
    void hold(Object value) {
        if (held == null) {
            held = new ArrayList<>();
        }
        held.add(value);
    }

    /** Adds the innermost call of the script or of a coroutine. Frees the calls that have returned to it, with their values. */
    void addAsInnermost(Census census) {
        callee = null;
        census.add(this);
    }

    @Override
    void addTo(Census census) {
        census.addBytes(CALL_BYTES + heldBytes);
        census.add(caller);
        census.add(function);
        census.add(r);
        census.add(varargs);
        census.add(inUse);
        if (held != null && !held.isEmpty()) {
            census.addArray((long) held.size() * Census.REFERENCE_BYTES);
            held.forEach(census::add);
        }
    }

    /** Makes room for registers. The others keep their values. */
    @Nullable
    Object[] registers(int count) {
        if (r.length < count) {
            run.budget.allocate(count * 8L);
            r = Arrays.copyOf(r, Math.max(count, 4));
        }
        return r;
    }

    /** Sets the arguments of a host function. */
    void arguments(@Nullable Object[] source, int from, int count) {
        System.arraycopy(source, from, registers(count), 0, count);
        top = count;
    }

    /** Sets the parameters and the varargs of a function of a script. The source may be the registers of this call. */
    void parameters(Prototype prototype, @Nullable Object[] source, int from, int count) {
        int named = prototype.parameters();
        if (prototype.varargs()) {
            int more = Math.max(0, count - named);
            if (more > 0) {
                run.budget.allocate(more * 8L);
                run.budget.step(more >> 3);
            }
            varargs = more == 0 ? NO_VALUES : Arrays.copyOfRange(source, from + named, from + count);
        }
        @Nullable Object[] target = registers(prototype.registers());
        int copied = Math.min(count, named);
        System.arraycopy(source, from, target, 0, copied);
        for (int i = copied; i < named; i++) {
            target[i] = null;
        }
    }

    /**
     * Stores the results of a call that this call made.
     *
     * @param wanted number of results that the instruction takes, or -1 for all
     * @return the registers
     */
    @Nullable
    Object[] results(int target, int wanted, @Nullable Object[] source, int from, int count) {
        int size = wanted < 0 ? count : wanted;
        @Nullable Object[] registers = r;
        if (target + size > registers.length) {
            registers = registers(target + size);
        }
        int copied = Math.min(size, count);
        System.arraycopy(source, from, registers, target, copied);
        for (int i = copied; i < size; i++) {
            registers[target + i] = null;
        }
        if (wanted < 0) {
            top = target + size;
            run.budget.step(size >> 3);
        }
        return registers;
    }

    /** Stores the results of the host function that the previous instruction called. */
    void results(@Nullable Object result) {
        long instruction =
                ((Closure) Objects.requireNonNull(function)).prototype.code()[pc - 1];
        @Nullable Object[] values = all(result);
        results(Op.a(instruction), Op.c(instruction), values, 0, values.length);
    }

    /** Returns the first of the values that a function returned. */
    static @Nullable Object first(@Nullable Object result) {
        if (result instanceof Object[] values) {
            return values.length == 0 ? null : values[0];
        }
        return result;
    }

    /** Returns all values that a function returned. */
    static @Nullable Object[] all(@Nullable Object result) {
        return result instanceof Object[] values ? values : new Object[] {result};
    }

    /** Adds nil to the arguments. */
    void addNil() {
        registers(top + 1)[top++] = null;
    }

    // For host functions

    /** Returns the run that this call belongs to. */
    public LuaRun run() {
        return run;
    }

    /** Returns the number of arguments. */
    public int count() {
        return top;
    }

    /** Returns an argument, or null if it is nil or missing. */
    public @Nullable Object get(int number) {
        return number <= top ? r[number - 1] : null;
    }

    /** Returns all arguments from this one on. */
    public @Nullable Object[] from(int number) {
        return number > top ? NO_VALUES : Arrays.copyOfRange(r, number - 1, top);
    }

    /** Returns an argument that must be a table. */
    public LuaTable table(int number) {
        if (get(number) instanceof LuaTable table) {
            return table;
        }
        throw wrongType(number, "table");
    }

    /** Returns an argument that must be a string or a number. */
    public LuaString string(int number) {
        Object value = get(number);
        if (value instanceof LuaString string) {
            return string;
        }
        LuaString text = Operations.toText(run, value);
        if (text == null) {
            throw wrongType(number, "string");
        }
        return text;
    }

    /** Returns the text of an argument that must be a string or a number, see {@link LuaRun#text}. */
    public String text(int number) {
        return run.text(string(number));
    }

    /** Returns an argument that must be a number or a string that contains one. */
    public double number(int number) {
        Double value = Operations.toNumber(run, get(number));
        if (value == null) {
            throw wrongType(number, "number");
        }
        return value;
    }

    /** Returns a number without its fraction, as a cast in C on x86 does: out of range, it is the smallest integer. */
    public long integer(int number) {
        return toInteger(number(number));
    }

    static long toInteger(double value) {
        return value >= -0x1p63 && value < 0x1p63 ? (long) value : Long.MIN_VALUE;
    }

    /** Returns the unsigned integer of 64 bits for a number, as a cast in C on x86 does. */
    static long toUnsigned(double value) {
        return value >= 0x1p63 ? toInteger(value - 0x1p63) ^ Long.MIN_VALUE : toInteger(value);
    }

    /** Returns a number without its fraction, or the default for nil. */
    public long integer(int number, long ifNil) {
        return get(number) == null ? ifNil : integer(number);
    }

    /** Returns an argument that must be present, also if it is nil. */
    @Nullable
    Object any(int number) {
        if (number > top) {
            throw badArgument(number, "value expected");
        }
        return r[number - 1];
    }

    LuaFunction function(int number) {
        if (get(number) instanceof LuaFunction value) {
            return value;
        }
        throw wrongType(number, "function");
    }

    LuaError wrongType(int number, String expected) {
        String actual = number > top ? "no value" : Operations.type(r[number - 1]);
        return badArgument(number, expected + " expected, got " + actual);
    }

    /** Returns the error "bad argument #1 to 'name' (message)". */
    public LuaError badArgument(int number, String message) {
        VariableNames.Name name = VariableNames.called(this);
        if (name == null) {
            return error("bad argument #" + number + " to '?' (" + message + ")");
        }
        int shown = name.kind().equals("method") ? number - 1 : number;
        if (shown == 0) {
            return error("calling '" + name.text() + "' on bad self (" + message + ")");
        }
        return error("bad argument #" + shown + " to '" + name.text() + "' (" + message + ")");
    }

    /** Returns an error with the position where the script called this host function. */
    public LuaError error(String message) {
        return new LuaError(Operations.concat(run, run.position(1), LuaString.of(message)));
    }
}
