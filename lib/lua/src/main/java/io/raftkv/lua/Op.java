package io.raftkv.lua;

/**
 * The instructions of the interpreter. An instruction has an operation and the fields a (a register or a small number), b
 * and c. r[x] is a register, k[x] a constant. An operand x is r[x], or k[-x - 1] if it is negative. A count of -1 means
 * "all values up to the top".
 *
 * <p>Threads: all.
 */
final class Op {
    /** r[a] = operand b. */
    static final int MOVE = 0;
    /** r[a] to r[b] = nil. */
    static final int NIL = 1;
    /** r[a] = a new cell that contains r[a]. */
    static final int NEW_CELL = 2;
    /** r[a] = the content of the cell r[b]. */
    static final int GET_CELL = 3;
    /** The content of the cell r[a] = operand b. */
    static final int SET_CELL = 4;
    /** r[a] = upvalue b. */
    static final int GET_UPVALUE = 5;
    /** Upvalue a = operand b. */
    static final int SET_UPVALUE = 6;
    /** r[a] = global k[b]. */
    static final int GET_GLOBAL = 7;
    /** Global k[b] = operand c. */
    static final int SET_GLOBAL = 8;
    /** r[a] = operand b [k[c]], where k[c] is a string. */
    static final int GET_FIELD = 9;
    /** r[a] = operand b [operand c]. */
    static final int GET_INDEX = 10;
    /** r[a] [operand b] = operand c. */
    static final int SET_INDEX = 11;
    /** r[a + 1] = operand b; r[a] = operand b [k[c]]. */
    static final int METHOD = 12;
    /** r[a] = a table with room for b values and c keys. */
    static final int NEW_TABLE = 13;
    /** r[a] [c + i] = r[a + i] for i = 1 to b. */
    static final int SET_LIST = 14;
    /** r[a] = operand b + operand c. The next ones are alike. */
    static final int ADD = 15;

    static final int SUB = 16;
    static final int MUL = 17;
    static final int DIV = 18;
    static final int MOD = 19;
    static final int POW = 20;
    /** r[a] = -operand b. */
    static final int NEGATE = 21;

    static final int NOT = 22;
    static final int LENGTH = 23;
    /** r[a] = r[b] .. to .. r[c]. */
    static final int CONCAT = 24;
    /** Jumps by b instructions. */
    static final int JUMP = 25;
    /** If (operand b == operand c) == (a != 0), executes the jump that follows, else skips it. The next ones are alike. */
    static final int EQUAL = 26;

    static final int LESS = 27;
    static final int LESS_EQUAL = 28;
    /** If operand b is true or false as a says, executes the jump that follows, else skips it. */
    static final int TEST = 29;
    /** r[a], ... = r[a] (r[a + 1] to r[a + b]), with c results. */
    static final int CALL = 30;
    /** Calls r[a] with b arguments in place of this function. A return of all values follows, for host functions. */
    static final int TAIL_CALL = 31;
    /** Returns b values from r[a] on. */
    static final int RETURN = 32;
    /** Prepares a loop with the counter r[a], the limit r[a + 1] and the step r[a + 2], and jumps by b. */
    static final int FOR_PREPARE = 33;
    /** Adds the step. If the loop continues, sets r[a + 3] and jumps by b. */
    static final int FOR_LOOP = 34;
    /** If r[a + 3] is not nil, sets r[a + 2] to it and jumps by b. The call of the iterator precedes. */
    static final int FOR_NEXT = 35;
    /** r[a] = a closure of the inner function b. */
    static final int CLOSURE = 36;
    /** r[a], ... = b values of the varargs. */
    static final int VARARGS = 37;

    static final int B_SHIFT = 16;
    static final int C_SHIFT = 40;
    static final int MAX_OPERAND = (1 << 23) - 1;

    private Op() {}

    /** Returns an instruction with operation, a, b and c in 8, 8, 24 and 24 bits. */
    static long code(int op, int a, int b, int c) {
        return op | (long) a << 8 | (b & 0xffffffL) << B_SHIFT | (long) c << C_SHIFT;
    }

    static int a(long code) {
        return (int) code >>> 8 & 0xff;
    }

    static int b(long code) {
        return (int) (code << 24 >> 40);
    }

    static int c(long code) {
        return (int) (code >> C_SHIFT);
    }
}
