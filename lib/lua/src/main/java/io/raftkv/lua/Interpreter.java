package io.raftkv.lua;

import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Executes the instructions of functions.
 *
 * <p>A call of a function by a script does not call a method of Java, so coroutines need no threads. The code of
 * {@link #execute} must stay below 8,000 bytes: HotSpot never compiles longer methods.
 *
 * <p>Threads: one at a time for each run.
 */
final class Interpreter {
    private Interpreter() {}

    private static @Nullable Object operand(@Nullable Object[] r, @Nullable Object[] k, int x) {
        return x >= 0 ? r[x] : k[~x];
    }

    /**
     * Executes a call, and those that it makes, until the call that Java code waits for returns.
     *
     * @return its result, or {@link LuaCall#YIELD}
     */
    static @Nullable Object execute(LuaRun run, LuaCall entry) {
        Budget budget = run.budget;
        LuaCall call = entry;
        while (true) {
            Closure closure = (Closure) Objects.requireNonNull(call.function);
            Prototype prototype = closure.prototype;
            long[] code = prototype.code();
            @Nullable Object[] k = prototype.constants();
            @Nullable Object[] r = call.r;
            int pc = call.pc;
            // Instructions from here on are not counted yet.
            int counted = pc;
            boolean same = true;
            while (same) {
                long i = code[pc++];
                int a = Op.a(i);
                int b = Op.b(i);
                switch ((int) i & 0xff) {
                    case Op.MOVE:
                        r[a] = operand(r, k, b);
                        break;
                    case Op.NIL:
                        Arrays.fill(r, a, b + 1, null);
                        break;
                    case Op.NEW_CELL:
                        budget.allocate(Cell.BYTES);
                        r[a] = new Cell(r[a]);
                        break;
                    case Op.GET_CELL:
                        r[a] = cell(r[b]).value;
                        break;
                    case Op.SET_CELL:
                        cell(r[a]).value = operand(r, k, b);
                        break;
                    case Op.GET_UPVALUE:
                        r[a] = closure.upvalues[b].value;
                        break;
                    case Op.SET_UPVALUE:
                        closure.upvalues[a].value = operand(r, k, b);
                        break;
                    case Op.GET_GLOBAL: {
                        LuaString name = (LuaString) k[b];
                        Object value = run.globals.get(name);
                        if (value == null) {
                            call.pc = pc;
                            value = Operations.index(run, run.globals, name, -1);
                        }
                        r[a] = value;
                        break;
                    }
                    case Op.SET_GLOBAL:
                        call.pc = pc;
                        Operations.setIndex(run, run.globals, k[b], operand(r, k, Op.c(i)), -1);
                        break;
                    case Op.GET_FIELD: {
                        Object container = operand(r, k, b);
                        LuaString name = (LuaString) k[Op.c(i)];
                        Object value = container instanceof LuaTable table ? table.get(name) : null;
                        if (value == null) {
                            call.pc = pc;
                            value = Operations.index(run, container, name, b);
                        }
                        r[a] = value;
                        break;
                    }
                    case Op.GET_INDEX: {
                        Object container = operand(r, k, b);
                        Object key = operand(r, k, Op.c(i));
                        Object value = container instanceof LuaTable table ? table.get(key) : null;
                        if (value == null) {
                            call.pc = pc;
                            value = Operations.index(run, container, key, b);
                        }
                        r[a] = value;
                        break;
                    }
                    case Op.SET_INDEX: {
                        Object key = operand(r, k, b);
                        Object value = operand(r, k, Op.c(i));
                        call.pc = pc;
                        if (r[a] instanceof LuaTable table && table.metatable == null) {
                            Operations.rawSet(table, key, value);
                        } else {
                            Operations.setIndex(run, r[a], key, value, a);
                        }
                        break;
                    }
                    case Op.METHOD: {
                        Object self = operand(r, k, b);
                        call.pc = pc;
                        Object method = Operations.index(run, self, k[Op.c(i)], b);
                        r[a + 1] = self;
                        r[a] = method;
                        break;
                    }
                    case Op.NEW_TABLE:
                        r[a] = new LuaTable(budget, b, Op.c(i));
                        break;
                    case Op.SET_LIST:
                        setList((LuaTable) Objects.requireNonNull(r[a]), r, a, b < 0 ? call.top - a - 1 : b, Op.c(i));
                        break;
                    case Op.ADD: {
                        Object x = operand(r, k, b);
                        Object y = operand(r, k, Op.c(i));
                        if (x instanceof Double left && y instanceof Double right) {
                            r[a] = left + right;
                        } else {
                            call.pc = pc;
                            r[a] = Operations.arithmetic(run, i, x, y);
                        }
                        break;
                    }
                    case Op.SUB: {
                        Object x = operand(r, k, b);
                        Object y = operand(r, k, Op.c(i));
                        if (x instanceof Double left && y instanceof Double right) {
                            r[a] = left - right;
                        } else {
                            call.pc = pc;
                            r[a] = Operations.arithmetic(run, i, x, y);
                        }
                        break;
                    }
                    case Op.MUL: {
                        Object x = operand(r, k, b);
                        Object y = operand(r, k, Op.c(i));
                        if (x instanceof Double left && y instanceof Double right) {
                            r[a] = left * right;
                        } else {
                            call.pc = pc;
                            r[a] = Operations.arithmetic(run, i, x, y);
                        }
                        break;
                    }
                    case Op.DIV, Op.MOD, Op.POW: {
                        if (((int) i & 0xff) == Op.POW) {
                            budget.stepLive(MathLibrary.FUNCTION_STEPS);
                        }
                        Object x = operand(r, k, b);
                        Object y = operand(r, k, Op.c(i));
                        if (x instanceof Double left && y instanceof Double right) {
                            r[a] = Operations.calculate((int) i & 0xff, left, right);
                        } else {
                            call.pc = pc;
                            r[a] = Operations.arithmetic(run, i, x, y);
                        }
                        break;
                    }
                    case Op.NEGATE:
                        call.pc = pc;
                        r[a] = Operations.negate(run, operand(r, k, b), b);
                        break;
                    case Op.NOT:
                        r[a] = !Operations.truth(operand(r, k, b));
                        break;
                    case Op.LENGTH:
                        call.pc = pc;
                        r[a] = Operations.length(run, operand(r, k, b), b);
                        break;
                    case Op.CONCAT:
                        call.pc = pc;
                        r[a] = Operations.concat(run, r, b, Op.c(i));
                        break;
                    case Op.JUMP:
                        if (b < 0) {
                            budget.step(pc - counted);
                            counted = pc + b;
                        } else if (!budget.isFixed()) {
                            counted += b; // Skipped instructions are free.
                        }
                        pc += b;
                        break;
                    case Op.EQUAL: {
                        Object x = operand(r, k, b);
                        Object y = operand(r, k, Op.c(i));
                        call.pc = pc;
                        if (Operations.equals(run, x, y) != (a != 0)) {
                            pc++;
                        }
                        break;
                    }
                    case Op.LESS: {
                        Object x = operand(r, k, b);
                        Object y = operand(r, k, Op.c(i));
                        call.pc = pc;
                        if (Operations.less(run, x, y) != (a != 0)) {
                            pc++;
                        }
                        break;
                    }
                    case Op.LESS_EQUAL: {
                        Object x = operand(r, k, b);
                        Object y = operand(r, k, Op.c(i));
                        call.pc = pc;
                        if (Operations.lessOrEqual(run, x, y) != (a != 0)) {
                            pc++;
                        }
                        break;
                    }
                    case Op.TEST:
                        if (Operations.truth(operand(r, k, b)) != (a != 0)) {
                            pc++;
                        }
                        break;
                    case Op.CALL, Op.TAIL_CALL: {
                        call.pc = pc;
                        budget.step(pc - counted);
                        counted = pc;
                        int count = b < 0 ? call.top - a - 1 : b;
                        if (!(r[a] instanceof LuaFunction)) {
                            r = insertFunction(run, call, a, count++);
                        }
                        if (r[a] instanceof Closure callee) {
                            if (((int) i & 0xff) == Op.CALL) {
                                call = call.enter(callee);
                                call.parameters(callee.prototype, r, a + 1, count);
                            } else {
                                replace(call, callee, a + 1, count);
                            }
                            same = false;
                            break;
                        }
                        Object result = callHost(run, call, a, count);
                        if (result == LuaCall.YIELD) {
                            return result;
                        }
                        if (result instanceof Object[] || Op.c(i) != 1) {
                            call.results(result);
                            r = call.r;
                        } else {
                            r[a] = result;
                        }
                        break;
                    }
                    case Op.RETURN: {
                        budget.step(pc - counted);
                        int count = b < 0 ? call.top - a : b;
                        LuaCall caller = Objects.requireNonNull(call.caller);
                        run.top = caller;
                        if (call.fromJava) {
                            return count == 1 ? r[a] : Arrays.copyOfRange(r, a, a + count);
                        }
                        long instruction = ((Closure) Objects.requireNonNull(caller.function))
                                .prototype
                                .code()[caller.pc - 1];
                        caller.results(Op.a(instruction), Op.c(instruction), r, a, count);
                        call = caller;
                        same = false;
                        break;
                    }
                    case Op.FOR_PREPARE:
                        call.pc = pc;
                        prepareLoop(run, r, a);
                        pc += b;
                        break;
                    case Op.FOR_LOOP: {
                        double step = number(r[a + 2]);
                        double index = number(r[a]) + step;
                        double limit = number(r[a + 1]);
                        if (step > 0 ? index <= limit : limit <= index) {
                            Double boxed = index;
                            r[a] = boxed;
                            r[a + 3] = boxed;
                            budget.step(pc - counted);
                            pc += b;
                            counted = pc;
                        }
                        break;
                    }
                    case Op.FOR_NEXT:
                        if (r[a + 3] != null) {
                            r[a + 2] = r[a + 3];
                            budget.step(pc - counted);
                            pc += b;
                            counted = pc;
                        }
                        break;
                    case Op.CLOSURE:
                        r[a] = closure(budget, closure, prototype.functions()[b], r);
                        break;
                    case Op.VARARGS:
                        r = call.results(a, b, call.varargs, 0, call.varargs.length);
                        break;
                    default:
                        throw new IllegalStateException("unknown instruction " + (i & 0xff));
                }
            }
        }
    }

    private static Cell cell(@Nullable Object register) {
        return (Cell) Objects.requireNonNull(register);
    }

    private static double number(@Nullable Object register) {
        return (Double) Objects.requireNonNull(register);
    }

    private static void setList(LuaTable table, @Nullable Object[] r, int a, int count, int offset) {
        table.reserveArray(offset + count);
        for (int i = 1; i <= count; i++) {
            table.set(offset + i, r[a + i]);
        }
    }

    /** Calls a function in place of the one that calls it. */
    private static void replace(LuaCall call, Closure callee, int from, int count) {
        call.parameters(callee.prototype, call.r, from, count);
        call.function = callee;
        call.pc = 0;
        call.tailCalls++;
    }

    /** Inserts the metamethod {@code __call} of a value before the value, which becomes the first argument. */
    private static @Nullable Object[] insertFunction(LuaRun run, LuaCall call, int a, int count) {
        Object callee = call.r[a];
        if (!(Operations.metamethod(run, callee, Operations.CALL) instanceof LuaFunction function)) {
            throw Operations.typeError(run, callee, a, "call");
        }
        @Nullable Object[] r = call.registers(a + count + 2);
        System.arraycopy(r, a, r, a + 1, count + 1);
        r[a] = function;
        return r;
    }

    private static @Nullable Object callHost(LuaRun run, LuaCall call, int a, int count) {
        LuaFunction.Host host = (LuaFunction.Host) Objects.requireNonNull(call.r[a]);
        LuaCall next = call.enter(host);
        next.arguments(call.r, a + 1, count);
        Object result = host.body.call(next);
        run.top = call;
        return result;
    }

    private static void prepareLoop(LuaRun run, @Nullable Object[] r, int a) {
        Double first = Operations.toNumber(run, r[a]);
        Double last = Operations.toNumber(run, r[a + 1]);
        Double step = Operations.toNumber(run, r[a + 2]);
        if (first == null || last == null || step == null) {
            String wrong = first == null ? "initial value" : last == null ? "limit" : "step";
            throw LuaError.unplaced("'for' " + wrong + " must be a number");
        }
        r[a] = first - step;
        r[a + 1] = last;
        r[a + 2] = step;
    }

    private static Closure closure(Budget budget, Closure outer, Prototype.Inner inner, @Nullable Object[] r) {
        int[] sources = inner.upvalues();
        budget.allocate(Closure.BYTES + 4L * sources.length);
        Cell[] upvalues = new Cell[sources.length];
        for (int i = 0; i < sources.length; i++) {
            upvalues[i] = sources[i] >= 0 ? cell(r[sources[i]]) : outer.upvalues[~sources[i]];
        }
        return new Closure(inner.prototype(), upvalues, outer.code);
    }
}
