package io.raftkv.lua;

import io.raftkv.lua.Prototype.LocalScope;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The instructions, constants and registers of a function while it is compiled.
 *
 * <p>Threads: one at a time.
 */
final class Code {
    private static final int MAX_REGISTERS = 250;
    /** Stands for nil in the map of constants. */
    private static final Object NIL = new Object();

    private final Lexer lexer;
    private long[] code = new long[16];
    private int[] lines = new int[16];
    private int position;
    private final Map<Object, Integer> numbers = new HashMap<>();
    private final List<@Nullable Object> constants = new ArrayList<>();
    private final List<Prototype.Inner> functions = new ArrayList<>();
    /** First register without a value. */
    private int free;

    private int registers = 2;

    Code(Lexer lexer) {
        this.lexer = lexer;
    }

    int position() {
        return position;
    }

    int free() {
        return free;
    }

    /** Takes registers and returns the first one. */
    int reserve(int count) {
        int first = free;
        free += count;
        if (free > MAX_REGISTERS) {
            throw lexer.errorWithoutToken("function or expression too complex");
        }
        registers = Math.max(registers, free);
        return first;
    }

    /** Releases all registers from this one on. */
    void release(int first) {
        free = first;
    }

    int emit(int line, int op, int a, int b, int c) {
        if (position == code.length) {
            if (position > Op.MAX_OPERAND / 2) {
                throw lexer.errorWithoutToken("control structure too long");
            }
            code = Arrays.copyOf(code, 2 * position);
            lines = Arrays.copyOf(lines, 2 * position);
        }
        code[position] = Op.code(op, a, b, c);
        lines[position] = line;
        return position++;
    }

    /** Emits a jump whose target {@link #land} sets. */
    int jump(int line) {
        return emit(line, Op.JUMP, 0, 0, 0);
    }

    void landHere(List<Integer> jumps) {
        land(jumps, position);
    }

    /** Sets the target of jumps. */
    void land(List<Integer> jumps, int target) {
        for (int jump : jumps) {
            long field = 0xffffffL << Op.B_SHIFT;
            code[jump] = (code[jump] & ~field) | ((target - jump - 1L) << Op.B_SHIFT & field);
        }
    }

    /** Turns the call that was emitted last into a call in place of this function. */
    void makeTailCall() {
        long call = code[position - 1];
        code[position - 1] = Op.code(Op.TAIL_CALL, Op.a(call), Op.b(call), Op.c(call));
    }

    /** Sets the sizes of a new table. Lua 5.1 rounds them up to a number with four significant bits. */
    void setSizes(int instruction, int values, int keys) {
        code[instruction] = Op.code(Op.NEW_TABLE, Op.a(code[instruction]), roundUp(values), roundUp(keys));
    }

    private static int roundUp(int size) {
        int shift = Math.max(0, 28 - Integer.numberOfLeadingZeros(size));
        int rounded = (size + (1 << shift) - 1) >> shift << shift;
        return Math.min(rounded, Op.MAX_OPERAND);
    }

    /** Returns the number of a constant. */
    int constant(@Nullable Object value) {
        // As in Lua 5.1, 0 and -0 are one constant.
        Object key = value == null ? NIL : value instanceof Double d ? (Object) (d + 0.0) : value;
        Integer known = numbers.get(key);
        if (known != null) {
            return known;
        }
        if (constants.size() >= Op.MAX_OPERAND) {
            throw lexer.errorWithoutToken("constant table overflow");
        }
        numbers.put(key, constants.size());
        constants.add(value);
        return constants.size() - 1;
    }

    /** Adds an inner function and returns its number. */
    int function(Prototype prototype, List<Object> upvalues) {
        int[] sources = new int[upvalues.size()];
        for (int i = 0; i < sources.length; i++) {
            sources[i] =
                    upvalues.get(i) instanceof Syntax.Local local ? local.register : -(Integer) upvalues.get(i) - 1;
        }
        functions.add(new Prototype.Inner(prototype, sources));
        return functions.size() - 1;
    }

    Prototype prototype(String chunk, Syntax.Scope scope, int parameters, List<LocalScope> locals) {
        return new Prototype(
                chunk,
                scope.line,
                parameters,
                scope.varargs,
                registers,
                Arrays.copyOf(code, position),
                Arrays.copyOf(lines, position),
                constants.toArray(),
                functions.toArray(new Prototype.Inner[0]),
                List.copyOf(scope.upvalueNames),
                List.copyOf(locals));
    }
}
