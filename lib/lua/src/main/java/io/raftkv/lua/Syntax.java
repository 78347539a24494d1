package io.raftkv.lua;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The syntax tree of one function. Names are already resolved.
 *
 * <p>Threads: one at a time.
 */
final class Syntax {
    private Syntax() {}

    /** A local variable. */
    static final class Local {
        final LuaString name;
        /** True if an inner function uses the variable. Its register then contains a {@link Cell}. */
        boolean captured;

        int register;

        Local(LuaString name) {
            this.name = name;
        }
    }

    /** An expression. The line is that of its last token. */
    sealed interface Expression {
        int line();
    }

    /** Nil, a boolean, a number or a string. */
    record Constant(int line, @Nullable Object value) implements Expression {}

    record Varargs(int line) implements Expression {}

    record LocalName(int line, Local local) implements Expression {}

    record UpvalueName(int line, int index) implements Expression {}

    record GlobalName(int line, LuaString name) implements Expression {}

    record Index(int line, Expression table, Expression key) implements Expression {}

    /** A call, with a name if it is a call of a method. */
    record Invoke(int line, Expression function, @Nullable LuaString method, List<Expression> arguments)
            implements Expression {}

    /** A function, and for each of its upvalues the {@link Local} of the outer function or the number of its upvalue. */
    record FunctionBody(int line, Prototype prototype, List<Object> upvalues) implements Expression {}

    record Unary(int line, int op, Expression operand) implements Expression {}

    /** An operation with numbers, or a comparison. */
    record Binary(int line, Operator operator, Expression left, Expression right) implements Expression {}

    record Concat(int line, List<Expression> operands) implements Expression {}

    /** {@code and} or {@code or}. */
    record Logical(int line, boolean and, Expression left, Expression right) implements Expression {}

    /** An expression in parentheses, which has exactly one value. */
    record Single(int line, Expression inner) implements Expression {}

    /** A field of a table constructor. Without a key, the values follow each other from t[1] on. */
    record Field(@Nullable Expression key, Expression value) {}

    record TableConstructor(int line, List<Field> fields) implements Expression {}

    sealed interface Statement {
        int line();
    }

    record LocalDeclaration(int line, List<Local> locals, List<Expression> values) implements Statement {}

    record LocalFunction(int line, Local local, Expression function) implements Statement {}

    record Assignment(int line, List<Expression> targets, List<Expression> values) implements Statement {}

    record Call(int line, Expression call) implements Statement {}

    record Block(int line, List<Statement> statements) implements Statement {}

    record While(int line, Expression condition, Block body) implements Statement {}

    /** The condition sees the local variables of the body. */
    record Repeat(int line, Block body, Expression condition) implements Statement {}

    /** Conditions and their blocks. {@code else} has the condition true. */
    record If(int line, List<Expression> conditions, List<Block> blocks) implements Statement {}

    record NumericFor(int line, Local variable, Expression first, Expression last, Expression step, Block body)
            implements Statement {}

    record GenericFor(int line, List<Local> variables, List<Expression> iterator, Block body) implements Statement {}

    record Return(int line, List<Expression> values) implements Statement {}

    record Break(int line) implements Statement {}

    /** A function while it is parsed: its local variables in scope and its upvalues. */
    static final class Scope {
        private static final int MAX_LOCALS = 200;
        private static final int MAX_UPVALUES = 60;

        final @Nullable Scope outer;
        final boolean varargs;
        final int line;
        final List<Local> locals = new ArrayList<>();
        final List<LuaString> upvalueNames = new ArrayList<>();
        /** For each upvalue the local variable of the outer function, or the number of its upvalue. */
        final List<Object> upvalues = new ArrayList<>();

        /**
         * Number of variables with each name, in this function and those around it. So a global variable is found without a
         * search through all of them.
         */
        private final Map<LuaString, Integer> visible;

        int loops;

        Scope(@Nullable Scope outer, boolean varargs, int line) {
            this.outer = outer;
            this.varargs = varargs;
            this.line = line;
            this.visible = outer == null ? new HashMap<>() : outer.visible;
        }

        void declare(Local local, Lexer lexer) {
            if (locals.size() >= MAX_LOCALS) {
                throw tooMany(lexer, MAX_LOCALS, "local variables");
            }
            locals.add(local);
            visible.merge(local.name, 1, Integer::sum);
        }

        /** Ends the scope of all variables except the first ones. */
        void leave(int remaining) {
            while (locals.size() > remaining) {
                Local local = locals.remove(locals.size() - 1);
                visible.merge(local.name, -1, (x, y) -> x + y == 0 ? null : x + y);
            }
        }

        Expression resolve(LuaString name, Lexer lexer) {
            if (!visible.containsKey(name)) {
                return new GlobalName(lexer.lastLine, name);
            }
            Local local = local(name);
            if (local != null) {
                return new LocalName(lexer.lastLine, local);
            }
            int upvalue = upvalue(name, lexer);
            return upvalue < 0 ? new GlobalName(lexer.lastLine, name) : new UpvalueName(lexer.lastLine, upvalue);
        }

        private @Nullable Local local(LuaString name) {
            for (int i = locals.size() - 1; i >= 0; i--) {
                if (locals.get(i).name.equals(name)) {
                    return locals.get(i);
                }
            }
            return null;
        }

        /** Returns the number of the upvalue with this name, or -1 if no outer function has such a variable. */
        private int upvalue(LuaString name, Lexer lexer) {
            int known = upvalueNames.indexOf(name);
            if (known >= 0 || outer == null) {
                return known;
            }
            Object source = outer.local(name);
            if (source instanceof Local local) {
                local.captured = true;
            } else {
                int upvalue = outer.upvalue(name, lexer);
                if (upvalue < 0) {
                    return -1;
                }
                source = upvalue;
            }
            if (upvalues.size() >= MAX_UPVALUES) {
                throw tooMany(lexer, MAX_UPVALUES, "upvalues");
            }
            upvalueNames.add(name);
            upvalues.add(source);
            return upvalues.size() - 1;
        }

        private LuaError tooMany(Lexer lexer, int limit, String things) {
            String function = line == 0 ? "main function" : "function at line " + line;
            return lexer.errorWithoutToken(function + " has more than " + limit + " " + things);
        }
    }
}
