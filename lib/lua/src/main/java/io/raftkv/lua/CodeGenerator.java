package io.raftkv.lua;

import io.raftkv.lua.Prototype.LocalScope;
import io.raftkv.lua.Syntax.Expression;
import io.raftkv.lua.Syntax.Local;
import io.raftkv.lua.Syntax.Scope;
import io.raftkv.lua.Syntax.Statement;
import java.util.ArrayList;
import java.util.List;

/**
 * Compiles the statements of one function. {@link ExpressionCode} compiles the expressions.
 *
 * <p>Threads: one at a time.
 */
final class CodeGenerator {
    /** Length of a list that is one value. */
    private static final int ALL = -1;

    private final Scope scope;
    private final String chunk;
    private final List<Local> parameters;
    private final Code code;
    private final ExpressionCode expressions;
    /** Jumps of {@code break}, for each loop around the present statement. */
    private final List<List<Integer>> breaks = new ArrayList<>();

    /** Variables in scope, with the instruction that begins their scope. */
    private final List<LocalScope> open = new ArrayList<>();

    private final List<LocalScope> locals = new ArrayList<>();

    CodeGenerator(Scope scope, String chunk, List<Local> parameters, Lexer lexer) {
        this.scope = scope;
        this.chunk = chunk;
        this.parameters = parameters;
        this.code = new Code(lexer);
        this.expressions = new ExpressionCode(code);
    }

    Prototype function(Syntax.Block body, int endLine) {
        for (Local parameter : parameters) {
            code.reserve(1);
            declare(parameter, code.free() - 1, scope.line);
        }
        statements(body.statements());
        code.emit(endLine, Op.RETURN, 0, 0, 0);
        endScopes(0);
        return code.prototype(chunk, scope, parameters.size(), locals);
    }

    /** Begins the scope of a variable whose register contains its value. */
    private void declare(Local local, int register, int line) {
        local.register = register;
        open.add(new LocalScope(local.name, register, code.position(), 0));
        if (local.captured) {
            code.emit(line, Op.NEW_CELL, register, 0, 0);
        }
    }

    private void declareHidden(String name, int register) {
        open.add(new LocalScope(LuaString.of(name), register, code.position(), 0));
    }

    private void endScopes(int size) {
        while (open.size() > size) {
            LocalScope local = open.remove(open.size() - 1);
            locals.add(new LocalScope(local.name(), local.register(), local.from(), code.position()));
        }
    }

    private void statements(List<Statement> statements) {
        for (Statement statement : statements) {
            statement(statement);
        }
    }

    private void block(Syntax.Block block) {
        int registers = code.free();
        int scopes = open.size();
        statements(block.statements());
        endScopes(scopes);
        code.release(registers);
    }

    private void statement(Statement statement) {
        int line = statement.line();
        int mark = code.free();
        if (statement instanceof Syntax.LocalDeclaration declaration) {
            expressions.values(line, declaration.values(), declaration.locals().size());
            for (int i = 0; i < declaration.locals().size(); i++) {
                declare(declaration.locals().get(i), mark + i, line);
            }
            return;
        }
        if (statement instanceof Syntax.LocalFunction function) {
            code.reserve(1);
            declare(function.local(), mark, line);
            expressions.assign(line, new Syntax.LocalName(line, function.local()), function.function());
            code.release(mark + 1);
            return;
        }
        if (statement instanceof Syntax.Assignment assignment) {
            assign(assignment);
        } else if (statement instanceof Syntax.Call call) {
            expressions.call((Syntax.Invoke) call.call(), 0);
        } else if (statement instanceof Syntax.Block block) {
            block(block);
        } else if (statement instanceof Syntax.If branches) {
            ifStatement(branches);
        } else if (statement instanceof Syntax.While loop) {
            whileLoop(loop);
        } else if (statement instanceof Syntax.Repeat loop) {
            repeat(loop);
        } else if (statement instanceof Syntax.NumericFor loop) {
            numericFor(loop);
        } else if (statement instanceof Syntax.GenericFor loop) {
            genericFor(loop);
        } else if (statement instanceof Syntax.Return result) {
            returnValues(result);
        } else {
            breaks.get(breaks.size() - 1).add(code.jump(line));
        }
        code.release(mark);
    }

    private void assign(Syntax.Assignment assignment) {
        int line = assignment.line();
        List<Expression> targets = assignment.targets();
        if (targets.size() == 1 && assignment.values().size() == 1) {
            expressions.assign(line, targets.get(0), assignment.values().get(0));
            return;
        }
        // Tables and keys are evaluated before the values, and copied because an assignment may change them.
        List<Expression> places = new ArrayList<>();
        for (Expression target : targets) {
            places.add(target instanceof Syntax.Index index ? expressions.evaluated(index) : target);
        }
        int first = code.free();
        expressions.values(line, assignment.values(), targets.size());
        for (int i = targets.size() - 1; i >= 0; i--) {
            expressions.store(line, places.get(i), first + i);
        }
    }

    private void returnValues(Syntax.Return result) {
        int line = result.line();
        List<Expression> values = result.values();
        int first = code.free();
        if (values.size() == 1 && values.get(0) instanceof Syntax.Invoke call) {
            expressions.call(call, ALL);
            code.makeTailCall();
            code.emit(line, Op.RETURN, first, ALL, 0);
        } else if (values.size() == 1 && !ExpressionCode.multiple(values.get(0))) {
            code.emit(line, Op.RETURN, expressions.register(values.get(0)), 1, 0);
        } else {
            boolean all = expressions.list(values);
            code.emit(line, Op.RETURN, first, all ? ALL : values.size(), 0);
        }
    }

    private void ifStatement(Syntax.If branches) {
        List<Integer> ends = new ArrayList<>();
        for (int i = 0; i < branches.blocks().size(); i++) {
            List<Integer> otherwise = new ArrayList<>();
            expressions.jumpIf(branches.conditions().get(i), false, otherwise);
            block(branches.blocks().get(i));
            if (i < branches.blocks().size() - 1) {
                ends.add(code.jump(branches.line()));
            }
            code.landHere(otherwise);
        }
        code.landHere(ends);
    }

    private void whileLoop(Syntax.While loop) {
        int start = code.position();
        breaks.add(new ArrayList<>());
        List<Integer> exit = new ArrayList<>();
        expressions.jumpIf(loop.condition(), false, exit);
        block(loop.body());
        code.land(List.of(code.jump(loop.line())), start);
        code.landHere(exit);
        endLoop();
    }

    private void endLoop() {
        code.landHere(breaks.remove(breaks.size() - 1));
    }

    private void repeat(Syntax.Repeat loop) {
        int start = code.position();
        int scopes = open.size();
        breaks.add(new ArrayList<>());
        statements(loop.body().statements());
        List<Integer> again = new ArrayList<>();
        expressions.jumpIf(loop.condition(), false, again);
        code.land(again, start);
        endScopes(scopes);
        endLoop();
    }

    private void numericFor(Syntax.NumericFor loop) {
        int line = loop.line();
        int base = code.free();
        int scopes = open.size();
        expressions.values(line, List.of(loop.first(), loop.last(), loop.step()), 3);
        declareHidden("(for index)", base);
        declareHidden("(for limit)", base + 1);
        declareHidden("(for step)", base + 2);
        int prepare = code.emit(line, Op.FOR_PREPARE, base, 0, 0);
        loopBody(line, List.of(loop.variable()), loop.body());
        code.land(List.of(prepare), code.position());
        code.land(List.of(code.emit(line, Op.FOR_LOOP, base, 0, 0)), prepare + 1);
        endScopes(scopes);
        endLoop();
    }

    private void loopBody(int line, List<Local> variables, Syntax.Block body) {
        breaks.add(new ArrayList<>());
        int base = code.free();
        int scopes = open.size();
        code.reserve(variables.size());
        for (int i = 0; i < variables.size(); i++) {
            declare(variables.get(i), base + i, line);
        }
        block(body);
        endScopes(scopes);
        code.release(base);
    }

    private void genericFor(Syntax.GenericFor loop) {
        int line = loop.line();
        int base = code.free();
        int scopes = open.size();
        expressions.values(line, loop.iterator(), 3);
        declareHidden("(for generator)", base);
        declareHidden("(for state)", base + 1);
        declareHidden("(for control)", base + 2);
        int start = code.jump(line);
        loopBody(line, loop.variables(), loop.body());
        code.landHere(List.of(start));
        code.reserve(3);
        for (int i = 0; i < 3; i++) {
            code.emit(line, Op.MOVE, base + 3 + i, base + i, 0);
        }
        code.emit(line, Op.CALL, base + 3, 2, loop.variables().size());
        code.land(List.of(code.emit(line, Op.FOR_NEXT, base, 0, 0)), start + 1);
        endScopes(scopes);
        endLoop();
    }
}
