package io.raftkv.lua;

import io.raftkv.lua.Syntax.Expression;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;

/**
 * Compiles expressions. An operand is a register, or -n - 1 for the constant n.
 *
 * <p>Chains such as {@code a + b + c} or {@code a.b():c()} are trees that lean to the left, without a limit of their depth.
 * Loops follow them, because a recursion could exceed the stack of Java.
 *
 * <p>Threads: one at a time.
 */
final class ExpressionCode {
    private static final int ALL = -1;
    /** Values of a table constructor that one instruction stores. */
    private static final int VALUES_PER_STORE = 50;

    private final Code code;

    ExpressionCode(Code code) {
        this.code = code;
    }

    /** Returns whether an expression may have any number of values at the end of a list. */
    static boolean multiple(Expression e) {
        return e instanceof Syntax.Invoke || e instanceof Syntax.Varargs;
    }

    // Values in registers

    /** Evaluates an expression and returns its operand: the variable or constant itself, or a new register. */
    int operand(Expression e) {
        if (e instanceof Syntax.Constant constant) {
            return -code.constant(constant.value()) - 1;
        }
        if (e instanceof Syntax.LocalName name && !name.local().captured) {
            return name.local().register;
        }
        if (e instanceof Syntax.Single single && !multiple(single.inner())) {
            return operand(single.inner());
        }
        return push(e);
    }

    /** Evaluates an expression and returns its register. */
    int register(Expression e) {
        int operand = operand(e);
        return operand >= 0 ? operand : push(e);
    }

    /** Evaluates an expression into the next free register. */
    int push(Expression e) {
        int target = code.free();
        if (e instanceof Syntax.Invoke call) {
            call(call, 1);
        } else if (e instanceof Syntax.TableConstructor table) {
            table(table);
        } else if (e instanceof Syntax.Logical logical) {
            logical(logical);
        } else {
            code.reserve(1);
            into(e, target);
        }
        code.release(target + 1);
        return target;
    }

    /** Evaluates an expression into a register, which may be that of a variable the expression uses. */
    private void into(Expression e, int target) {
        int mark = code.free();
        int line = e.line();
        if (e instanceof Syntax.Constant || e instanceof Syntax.LocalName) {
            load(line, e, target);
        } else if (e instanceof Syntax.Varargs) {
            code.emit(line, Op.VARARGS, target, 1, 0);
        } else if (e instanceof Syntax.UpvalueName upvalue) {
            code.emit(line, Op.GET_UPVALUE, target, upvalue.index(), 0);
        } else if (e instanceof Syntax.GlobalName global) {
            code.emit(line, Op.GET_GLOBAL, target, code.constant(global.name()), 0);
        } else if (e instanceof Syntax.Index index) {
            index(index, prefix(index.table()), target);
        } else if (e instanceof Syntax.FunctionBody function) {
            code.emit(line, Op.CLOSURE, target, code.function(function.prototype(), function.upvalues()), 0);
        } else if (e instanceof Syntax.Unary unary) {
            int operand = operand(unary.operand());
            code.emit(line, unary.op(), target, operand, 0);
        } else if (e instanceof Syntax.Binary binary) {
            binary(binary, target);
        } else if (e instanceof Syntax.Concat concat) {
            concat.operands().forEach(this::push);
            code.emit(line, Op.CONCAT, target, mark, code.free() - 1);
        } else if (e instanceof Syntax.Single single) {
            into(single.inner(), target);
        } else {
            code.emit(line, Op.MOVE, target, push(e), 0);
        }
        code.release(mark);
    }

    private void load(int line, Expression e, int target) {
        if (e instanceof Syntax.Constant constant && constant.value() == null) {
            code.emit(line, Op.NIL, target, target, 0);
        } else if (e instanceof Syntax.LocalName name && name.local().captured) {
            code.emit(line, Op.GET_CELL, target, name.local().register, 0);
        } else {
            int operand = operand(e);
            if (operand != target) {
                code.emit(line, Op.MOVE, target, operand, 0);
            }
        }
    }

    /** Evaluates a list into new registers. Returns whether the last expression left all its values. */
    boolean list(List<Expression> list) {
        for (int i = 0; i < list.size(); i++) {
            if (i == list.size() - 1 && multiple(list.get(i))) {
                results(list.get(i), ALL);
                return true;
            }
            push(list.get(i));
        }
        return false;
    }

    /** Evaluates a list into this number of new registers. Missing values are nil. */
    void values(int line, List<Expression> list, int count) {
        int first = code.free();
        for (int i = 0; i < list.size(); i++) {
            if (i == list.size() - 1 && multiple(list.get(i))) {
                results(list.get(i), Math.max(count - i, 0));
            } else {
                push(list.get(i));
            }
        }
        int present = code.free() - first;
        if (present < count) {
            code.reserve(count - present);
            code.emit(line, Op.NIL, first + present, first + count - 1, 0);
        }
        code.release(first + count);
    }

    private void results(Expression e, int count) {
        if (e instanceof Syntax.Invoke call) {
            call(call, count);
        } else {
            int first = code.reserve(Math.max(count, 0));
            code.emit(e.line(), Op.VARARGS, first, count, 0);
        }
    }

    // Fields and calls

    /** Evaluates the part before a field or a call. A chain of fields and calls leaves one register. */
    private int prefix(Expression e) {
        int mark = code.free();
        Deque<Expression> chain = new ArrayDeque<>();
        Expression first = e;
        while (first instanceof Syntax.Index || first instanceof Syntax.Invoke) {
            chain.push(first);
            first = first instanceof Syntax.Index index ? index.table() : ((Syntax.Invoke) first).function();
        }
        int operand = operand(first);
        for (Expression link : chain) {
            if (link instanceof Syntax.Index index) {
                if (code.free() == mark) {
                    code.reserve(1);
                }
                index(index, operand, mark);
            } else {
                call((Syntax.Invoke) link, operand, mark, 1);
            }
            code.release(mark + 1);
            operand = mark;
        }
        return operand;
    }

    private void index(Syntax.Index index, int table, int target) {
        if (index.key() instanceof Syntax.Constant key && key.value() instanceof LuaString name) {
            code.emit(index.line(), Op.GET_FIELD, target, table, code.constant(name));
        } else {
            int key = operand(index.key());
            code.emit(index.line(), Op.GET_INDEX, target, table, key);
        }
    }

    /** Compiles a call, whose results follow in new registers. */
    void call(Syntax.Invoke call, int results) {
        int mark = code.free();
        call(call, prefix(call.function()), mark, results);
    }

    private void call(Syntax.Invoke call, int function, int target, int results) {
        code.release(target);
        int arguments = call.arguments().size();
        if (call.method() != null) {
            code.reserve(2);
            code.emit(call.line(), Op.METHOD, target, function, code.constant(call.method()));
            arguments++;
        } else {
            code.reserve(1);
            if (function != target) {
                code.emit(call.line(), Op.MOVE, target, function, 0);
            }
        }
        boolean all = list(call.arguments());
        code.emit(call.line(), Op.CALL, target, all ? ALL : arguments, results);
        code.release(target);
        code.reserve(Math.max(results, 0));
    }

    private void table(Syntax.TableConstructor constructor) {
        int table = code.reserve(1);
        List<Syntax.Field> fields = constructor.fields();
        int line = constructor.line();
        int create = code.emit(line, Op.NEW_TABLE, table, 0, 0);
        int keys = 0;
        int values = 0;
        int stored = 0;
        for (int i = 0; i < fields.size(); i++) {
            Syntax.Field field = fields.get(i);
            if (field.key() != null) {
                int mark = code.free();
                int key = operand(field.key());
                code.emit(line, Op.SET_INDEX, table, key, operand(field.value()));
                code.release(mark);
                keys++;
            } else if (i == fields.size() - 1 && multiple(field.value())) {
                results(field.value(), ALL);
                code.emit(line, Op.SET_LIST, table, ALL, stored);
                code.setSizes(create, values, keys);
                return;
            } else {
                push(field.value());
                values++;
                if (values - stored == VALUES_PER_STORE) {
                    code.emit(line, Op.SET_LIST, table, values - stored, stored);
                    stored = values;
                    code.release(table + 1);
                }
            }
        }
        if (values > stored) {
            code.emit(line, Op.SET_LIST, table, values - stored, stored);
        }
        code.setSizes(create, values, keys);
    }

    // Assignments

    void assign(int line, Expression target, Expression value) {
        if (target instanceof Syntax.LocalName name && !name.local().captured) {
            into(value, name.local().register);
        } else if (target instanceof Syntax.Index index) {
            int table = prefix(index.table());
            int register = table >= 0 ? table : push(index.table());
            int key = operand(index.key());
            code.emit(line, Op.SET_INDEX, register, key, operand(value));
        } else {
            store(line, target, operand(value));
        }
    }

    /** Evaluates the table and the key of a target into new registers, and returns the target that uses them. */
    Syntax.Index evaluated(Syntax.Index target) {
        return new Syntax.Index(target.line(), evaluated(target.table()), evaluated(target.key()));
    }

    private Expression evaluated(Expression e) {
        Syntax.Local copy = new Syntax.Local(LuaString.EMPTY);
        copy.register = push(e);
        return new Syntax.LocalName(e.line(), copy);
    }

    /** Stores an operand. */
    void store(int line, Expression target, int operand) {
        if (target instanceof Syntax.LocalName name) {
            code.emit(line, name.local().captured ? Op.SET_CELL : Op.MOVE, name.local().register, operand, 0);
        } else if (target instanceof Syntax.UpvalueName upvalue) {
            code.emit(line, Op.SET_UPVALUE, upvalue.index(), operand, 0);
        } else if (target instanceof Syntax.GlobalName global) {
            code.emit(line, Op.SET_GLOBAL, 0, code.constant(global.name()), operand);
        } else {
            Syntax.Index index = (Syntax.Index) target;
            code.emit(line, Op.SET_INDEX, operand(index.table()), operand(index.key()), operand);
        }
    }

    // Operators

    private void binary(Syntax.Binary e, int target) {
        Deque<Syntax.Binary> chain = new ArrayDeque<>();
        Expression first = e;
        while (first instanceof Syntax.Binary binary) {
            chain.push(binary);
            first = binary.left();
        }
        int mark = code.free();
        // Lua 5.1 reads a variable when the operation is executed, so a function in the right operand may change it.
        boolean late = first instanceof Syntax.LocalName name && name.local().captured;
        int left = late ? 0 : operand(first);
        while (!chain.isEmpty()) {
            Syntax.Binary operation = chain.pop();
            int right = operand(operation.right());
            if (late) {
                left = operand(first);
                late = false;
            }
            code.release(mark);
            int result = chain.isEmpty() ? target : code.reserve(1);
            operate(operation, result, left, right);
            left = result;
        }
    }

    private void operate(Syntax.Binary e, int target, int left, int right) {
        if (e.operator().comparison()) {
            List<Integer> yes = new ArrayList<>();
            compare(e, left, right, true, yes);
            truth(e.line(), target, yes);
        } else {
            code.emit(e.line(), e.operator().op, target, left, right);
        }
    }

    /** Loads false, and true where the jumps land. */
    private void truth(int line, int target, List<Integer> yes) {
        code.emit(line, Op.MOVE, target, -code.constant(false) - 1, 0);
        int end = code.jump(line);
        code.landHere(yes);
        code.emit(line, Op.MOVE, target, -code.constant(true) - 1, 0);
        code.landHere(List.of(end));
    }

    private void compare(Syntax.Binary e, int left, int right, boolean when, List<Integer> jumps) {
        Operator operator = e.operator();
        boolean expected = when != (operator == Operator.NOT_EQUAL);
        boolean swapped = operator.swapped();
        code.emit(e.line(), operator.op, expected ? 1 : 0, swapped ? right : left, swapped ? left : right);
        jumps.add(code.jump(e.line()));
    }

    private void logical(Syntax.Logical e) {
        int target = code.free();
        List<Integer> ends = new ArrayList<>();
        List<Expression> operands = operands(e);
        for (int i = 0; i < operands.size(); i++) {
            push(operands.get(i));
            if (i < operands.size() - 1) {
                code.emit(e.line(), Op.TEST, e.and() ? 0 : 1, target, 0);
                ends.add(code.jump(e.line()));
                code.release(target);
            }
        }
        code.landHere(ends);
    }

    /** Returns the operands of {@code a and b and ...}, or of {@code a or b or ...}. */
    private static List<Expression> operands(Syntax.Logical e) {
        List<Expression> operands = new ArrayList<>();
        Expression left = e;
        while (left instanceof Syntax.Logical logical && logical.and() == e.and()) {
            operands.add(logical.right());
            left = logical.left();
        }
        operands.add(left);
        Collections.reverse(operands);
        return operands;
    }

    /** Compiles a condition. Adds the jumps that are taken if it is true or false, as {@code when} says. */
    void jumpIf(Expression e, boolean when, List<Integer> jumps) {
        int mark = code.free();
        if (e instanceof Syntax.Constant constant) {
            if (Operations.truth(constant.value()) == when) {
                jumps.add(code.jump(e.line()));
            }
        } else if (e instanceof Syntax.Unary unary && unary.op() == Op.NOT) {
            jumpIf(unary.operand(), !when, jumps);
        } else if (e instanceof Syntax.Single single && !multiple(single.inner())) {
            jumpIf(single.inner(), when, jumps);
        } else if (e instanceof Syntax.Binary binary && binary.operator().comparison()) {
            int left = operand(binary.left());
            compare(binary, left, operand(binary.right()), when, jumps);
        } else if (e instanceof Syntax.Logical logical) {
            jumpIf(logical, when, jumps);
        } else {
            code.emit(e.line(), Op.TEST, when ? 1 : 0, operand(e), 0);
            jumps.add(code.jump(e.line()));
        }
        code.release(mark);
    }

    private void jumpIf(Syntax.Logical e, boolean when, List<Integer> jumps) {
        List<Expression> operands = operands(e);
        if (when != e.and()) {
            operands.forEach(operand -> jumpIf(operand, when, jumps));
            return;
        }
        List<Integer> skips = new ArrayList<>();
        operands.subList(0, operands.size() - 1).forEach(operand -> jumpIf(operand, !when, skips));
        jumpIf(operands.get(operands.size() - 1), when, jumps);
        code.landHere(skips);
    }
}
