package io.raftkv.lua;

import io.raftkv.lua.Lexer.Token;
import java.util.EnumMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The operators between two operands.
 *
 * <p>Threads: all.
 */
enum Operator {
    OR(Token.OR, 1, 1, -1),
    AND(Token.AND, 2, 2, -1),
    LESS(Token.LT, 3, 3, Op.LESS),
    GREATER(Token.GT, 3, 3, Op.LESS),
    LESS_EQUAL(Token.LE, 3, 3, Op.LESS_EQUAL),
    GREATER_EQUAL(Token.GE, 3, 3, Op.LESS_EQUAL),
    EQUAL(Token.EQ, 3, 3, Op.EQUAL),
    NOT_EQUAL(Token.NE, 3, 3, Op.EQUAL),
    CONCAT(Token.CONCAT, 5, 4, Op.CONCAT),
    ADD(Token.ADD, 6, 6, Op.ADD),
    SUB(Token.SUB, 6, 6, Op.SUB),
    MUL(Token.MUL, 7, 7, Op.MUL),
    DIV(Token.DIV, 7, 7, Op.DIV),
    MOD(Token.MOD, 7, 7, Op.MOD),
    POW(Token.POW, 10, 9, Op.POW);

    private static final Map<Token, Operator> BY_TOKEN = new EnumMap<>(Token.class);

    static {
        for (Operator operator : values()) {
            BY_TOKEN.put(operator.token, operator);
        }
    }

    private final Token token;
    /** Priorities to the left and to the right. An operator with a higher priority to the left than to the right begins there. */
    final int left;

    final int right;
    /** The instruction, or -1 for the operators that do not always evaluate both operands. */
    final int op;

    Operator(Token token, int left, int right, int op) {
        this.token = token;
        this.left = left;
        this.right = right;
        this.op = op;
    }

    static @Nullable Operator of(Token token) {
        return BY_TOKEN.get(token);
    }

    boolean comparison() {
        return left == LESS.left;
    }

    /** Returns whether the instruction takes the right operand first: a > b is b < a. */
    boolean swapped() {
        return this == GREATER || this == GREATER_EQUAL;
    }
}
