package io.raftkv.lua;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongConsumer;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * One execution of a script with its own global variables and budgets.
 *
 * <pre>{@code
 * LuaScript script = LuaScript.compile("return KEYS[1] .. '!'".getBytes(UTF_8), "@user_script");
 * LuaRun run = new LuaRun(globals, 1_000_000, 64 << 20);
 * run.setGlobal("KEYS", run.list(LuaString.of("a")));
 * Object[] results = run.call(script);
 * }</pre>
 *
 * <p>Values are null for nil, {@link Boolean}, {@link Double}, {@link LuaString}, {@link LuaTable} and {@link LuaFunction}.
 * The same script with the same arguments has the same result, steps and bytes on each machine.
 *
 * <p>Threads: one at a time.
 */
public final class LuaRun {
    /** Limits the recursion of Java methods, as LUAI_MAXCCALLS does in Lua 5.1. */
    static final int MAX_JAVA_CALLS = 200;

    /** Further calls for the handler of an error. */
    private static final int RESERVE = 25;

    /** The steps for each call that an error ends. At fixed prices, also those of a call by Java code. */
    private static final int JAVA_CALL_STEPS = 20;

    /** Bytes for each byte of a text: while it is compiled, and at most in its code. */
    private static final int COMPILER_BYTES = 32;

    private static final int CODE_BYTES = 16;
    /** Bytes of a function without code. */
    private static final int PROTOTYPE_BYTES = 256;

    final Budget budget;
    final LuaTable globals;
    LongUnaryOperator padding = length -> 0;
    private final LuaGlobals shared;
    private final long steps;
    private final @Nullable Object host;
    private final Addresses addresses = new Addresses();
    /** Values that the host refers to. */
    private final List<Object> kept = new ArrayList<>();

    final RandomNumbers random = new RandomNumbers();
    final JsonOptions json = new JsonOptions();

    /** The call that is being executed. */
    LuaCall top;
    /** Calls of functions by Java code that have not returned. */
    int javaCalls;
    /** True while the handler of an error runs, which may use the reserves. */
    boolean handlingError;
    /** The coroutine that is being executed, or null for the script itself. */
    @Nullable
    Coroutine coroutine;

    /** Creates a run. Instructions count as steps, and so does the work in the libraries. */
    public LuaRun(LuaGlobals globals, long steps, long bytes) {
        this(globals, steps, bytes, null);
    }

    /** Creates a run with an object that host functions get from {@link #host()}. */
    public LuaRun(LuaGlobals globals, long steps, long bytes, @Nullable Object host) {
        this(globals, steps, bytes, null, host);
    }

    /**
     * Creates a run whose memory the host limits. Values that the script cannot reach any more do not count.
     *
     * @param memory gets an estimate of the heap that the run holds, with the allocation that it is about to make. The first call comes
     *     after 1 MiB of allocations, and each further one when they reach half of the last estimate. Moments and numbers are the same
     *     on each machine. It may block. Its exceptions end the run, and no script can catch them.
     */
    public LuaRun(LuaGlobals globals, long maxSteps, LongConsumer memory, @Nullable Object host) {
        this(globals, maxSteps, LiveBytes.MIN_INTERVAL, memory, host);
    }

    private LuaRun(LuaGlobals globals, long steps, long bytes, @Nullable LongConsumer memory, @Nullable Object host) {
        this.budget = new Budget(steps, bytes, memory == null ? null : new LiveBytes(this, memory));
        this.steps = steps;
        this.host = host;
        this.shared = globals;
        this.globals = globals.copy(budget);
        this.top = new LuaCall(this, null);
    }

    /** Returns the object that was passed to the constructor. */
    public @Nullable Object host() {
        return host;
    }

    /** Returns the steps until now. */
    public long steps() {
        return steps - budget.steps;
    }

    /** Returns the allocated bytes until now, without those that a count has found to be unreachable. */
    public long bytes() {
        return budget.used();
    }

    /**
     * Sets where the numbers of {@code math.random} begin. All replicas must use the same seed. Without a call, they begin as
     * in a server of Redis that was just started.
     */
    public void seed(long seed) {
        random.setState(seed);
    }

    /** Returns whether {@code math.random} was called. */
    public boolean hasUsedChance() {
        return random.wasUsed();
    }

    /** Counts work of a host function. One step is about as much as one instruction. */
    public void step(long count) {
        budget.step(count);
    }

    /** Returns whether this run limits its live bytes, and not the sum of its allocations. */
    public boolean countsLiveBytes() {
        return !budget.isFixed();
    }

    /** Lets each array count more among the live bytes. The function returns the further bytes for the length of its content. */
    public void countPadding(LongUnaryOperator ofArray) {
        padding = ofArray;
    }

    /** Lets the next report of the live bytes come after at most so many allocated bytes. For a run that {@link #countsLiveBytes}. */
    public void reportWithin(long bytes) {
        budget.countWithin(bytes);
    }

    /** Counts bytes that the host is about to allocate, and needs until its function returns or else until the run ends. */
    public void reserve(long bytes) {
        budget.allocateLive(bytes);
        budget.holdBytes(bytes);
    }

    /** Lets a value count as reachable until the run ends, with the bytes of the host's objects that refer to it. */
    public void keep(Object value, long bytes) {
        budget.allocateLive(bytes);
        kept.add(value);
        kept.add(new Ballast(bytes));
    }

    /** Sets a global variable, also if scripts must not do so. */
    public void setGlobal(String name, @Nullable Object value) {
        globals.setAlways(LuaString.of(name), value);
    }

    /** Returns a global variable, or null. */
    public @Nullable Object global(String name) {
        return globals.get(LuaString.of(name));
    }

    /** Returns the value of a key that a script has chosen, without metamethods. */
    public @Nullable Object get(LuaTable table, @Nullable Object key) {
        if (key instanceof Double index) {
            budget.checkIndex(index);
        }
        return table.get(key);
    }

    @Nullable
    Object get(LuaTable table, int index) {
        budget.checkIndex(index);
        return table.get(index);
    }

    /** Creates an empty table. */
    public LuaTable table() {
        return budget.hold(new LuaTable(budget));
    }

    /** Creates a table with the values 1 to n. */
    public LuaTable list(@Nullable Object... values) {
        LuaTable table = budget.hold(new LuaTable(budget, values.length, 0));
        for (int i = 0; i < values.length; i++) {
            table.set(i + 1, values[i]);
        }
        return table;
    }

    /** Creates a string, and counts its bytes. Keeps the array. */
    public LuaString string(byte[] content) {
        budget.string(content.length);
        return budget.hold(LuaString.owned(content));
    }

    /** Returns a number as printf shows it with the format {@code %.17g}. Counts the work. */
    public LuaString string(double number) {
        budget.format(number);
        budget.allocateLive(LuaString.SHORT_BYTES);
        return LuaString.owned(Numbers.general(number, 17, false));
    }

    /** Creates a string with the UTF-8 bytes of a text, and counts them. */
    public LuaString string(String text) {
        return string(text.getBytes(StandardCharsets.UTF_8));
    }

    /** Returns the text of a string. Counts the bytes of the text, and of an error that contains it. */
    public String text(LuaString string) {
        budget.string(4L * string.length());
        return string.toString();
    }

    /**
     * Executes a script.
     *
     * @return its results, without limit of their number
     * @throws LuaError if the script raised an error that it did not catch
     * @throws LuaLimitExceeded if the script used too many steps or bytes
     */
    public @Nullable Object[] call(LuaScript script, @Nullable Object... arguments) {
        return call(load(script), arguments);
    }

    /** Returns a script as a function of this run. */
    public LuaFunction load(LuaScript script) {
        return new Closure(script.prototype, new Cell[0], null);
    }

    /** Calls a function, also from within a host function. Has the same results and errors as for a script. */
    public @Nullable Object[] call(LuaFunction function, @Nullable Object... arguments) {
        LuaCall caller = top;
        int calls = javaCalls;
        try {
            return LuaCall.all(invoke(function, arguments));
        } catch (LuaError e) {
            place(e);
            locate(e);
            countUntil(caller);
            top = caller;
            javaCalls = calls;
            throw e;
        }
    }

    // For the interpreter and the libraries

    /** Calls a function or a value with the metamethod {@code __call}. Returns one value or an {@code Object[]}. */
    @Nullable
    Object invoke(@Nullable Object function, @Nullable Object... arguments) {
        if (javaCalls + 1 >= (handlingError ? MAX_JAVA_CALLS + RESERVE : MAX_JAVA_CALLS)) {
            throw LuaError.unplaced("C stack overflow");
        }
        LuaCall caller = top;
        Object callee = function;
        @Nullable Object[] values = arguments;
        if (!(callee instanceof LuaFunction)) {
            callee = Operations.metamethod(this, function, Operations.CALL);
            values = new Object[arguments.length + 1];
            values[0] = function;
            System.arraycopy(arguments, 0, values, 1, arguments.length);
        }
        if (!(callee instanceof LuaFunction target)) {
            throw Operations.typeError(this, function, -1, "call");
        }
        budget.step(budget.isFixed() ? JAVA_CALL_STEPS : 4 + (values.length >> 3));
        javaCalls++;
        caller.inUse = values;
        LuaCall call = caller.enter(target);
        call.fromJava = true;
        Object result = begin(call, target, values);
        if (result instanceof Object[] results) {
            budget.stepLive(results.length >> 3);
        }
        caller.inUse = result;
        top = caller;
        javaCalls--;
        return result;
    }

    /** Executes a call that was entered. */
    @Nullable
    Object begin(LuaCall call, LuaFunction function, @Nullable Object[] arguments) {
        if (function instanceof Closure closure) {
            call.parameters(closure.prototype, arguments, 0, arguments.length);
            return Interpreter.execute(this, call);
        }
        call.arguments(arguments, 0, arguments.length);
        return ((LuaFunction.Host) function).body.call(call);
    }

    /** Calls a function and catches its errors, with the results of {@code pcall}. */
    @Nullable
    Object[] protect(@Nullable Object function, @Nullable Object handler, @Nullable Object... arguments) {
        LuaCall caller = top;
        int calls = javaCalls;
        boolean handling = handlingError;
        try {
            @Nullable Object[] results = LuaCall.all(invoke(function, arguments));
            @Nullable Object[] all = new Object[results.length + 1];
            all[0] = true;
            System.arraycopy(results, 0, all, 1, results.length);
            return all;
        } catch (LuaError e) {
            place(e);
            Object value = handler == null ? e.value() : handle(handler, e);
            countUntil(caller);
            top = caller;
            javaCalls = calls;
            handlingError = handling;
            return new Object[] {false, value};
        }
    }

    /** Calls the handler of {@code xpcall} where the error was raised. It handles its own errors, too. */
    private @Nullable Object handle(Object handler, LuaError error) {
        handlingError = true;
        Object value = error.value();
        if (value != null) {
            budget.hold(value);
        }
        for (int i = 0; i < RESERVE; i++) {
            try {
                return LuaCall.first(invoke(handler, value));
            } catch (LuaError e) {
                place(e);
                value = e.value();
            }
        }
        return LuaString.of("error in error handling");
    }

    /** Counts the instructions of the calls that an error ends. They count their own only when they return. */
    void countUntil(@Nullable LuaCall last) {
        long count = 0;
        for (LuaCall call = top; call != null && call != last; call = call.caller) {
            count += call.pc + JAVA_CALL_STEPS;
        }
        budget.step(count);
    }

    /** Counts the time of an error that leaves so many levels of a recursion in Java. */
    void unwinds(int levels) {
        budget.stepLive((long) levels * JAVA_CALL_STEPS);
    }

    void place(LuaError error) {
        error.place(this);
    }

    /** Sets the chunk and the line of an error, as the handler of Redis finds them. */
    private void locate(LuaError error) {
        LuaCall call = top;
        if (call.function instanceof LuaFunction.Host && call.caller != null) {
            call = call.caller;
        }
        if (call.function instanceof Closure closure) {
            error.at(closure.prototype.chunk(), closure.prototype.lines()[Math.max(0, call.pc - 1)]);
        }
    }

    /**
     * Returns "chunk:line: ".
     *
     * @param level 0 for the function that is being executed, 1 for its caller
     * @return "" if there is no such function or if it is a host function
     */
    LuaString position(int level) {
        LuaCall call = top;
        int left = level;
        while (left > 0 && call.caller != null) {
            left -= 1 + call.tailCalls;
            call = call.caller;
        }
        budget.step(level > 1 ? Math.min(level, LuaCall.MAX_DEPTH) : 0);
        if (left != 0 || !(call.function instanceof Closure closure)) {
            return LuaString.EMPTY;
        }
        Prototype p = closure.prototype;
        return LuaString.of(Prototype.shortName(p.chunk()) + ":" + p.lines()[Math.max(0, call.pc - 1)] + ": ");
    }

    @Nullable
    LuaTable metatable(@Nullable Object value) {
        if (value instanceof LuaTable table) {
            return table.metatable;
        }
        return value instanceof LuaString ? shared.strings() : null;
    }

    /** Returns a number for {@code tostring}, which is the same on all replicas. */
    String address(Object value) {
        budget.allocate(Addresses.BYTES);
        return addresses.of(value);
    }

    /** Returns a string with a part of these bytes. */
    LuaString part(byte[] source, int from, int to) {
        budget.string(to - from);
        return LuaString.owned(Arrays.copyOfRange(source, from, to));
    }

    /** Adds all that this run can reach. */
    void addTo(Census census) {
        census.add(globals);
        census.add(coroutine);
        kept.forEach(census::add);
        top.addAsInnermost(census);
        census.complete();
        addresses.addTo(census);
    }

    /** Compiles a text at run time. */
    LuaFunction compile(byte[] text, String chunk) {
        budget.step(text.length * (budget.isFixed() ? 4L : 8L));
        budget.allocate((long) text.length * COMPILER_BYTES + chunk.length());
        budget.allocateLive(PROTOTYPE_BYTES);
        Ballast code = new Ballast(PROTOTYPE_BYTES + (long) text.length * CODE_BYTES + chunk.length());
        return new Closure(Parser.parse(text, chunk, new TreeSize(inBudget -> {})), new Cell[0], code);
    }
}
