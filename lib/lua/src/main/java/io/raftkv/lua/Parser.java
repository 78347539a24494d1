package io.raftkv.lua;

import io.raftkv.lua.Lexer.Token;
import io.raftkv.lua.Syntax.Block;
import io.raftkv.lua.Syntax.Expression;
import io.raftkv.lua.Syntax.Local;
import io.raftkv.lua.Syntax.Scope;
import io.raftkv.lua.Syntax.Statement;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Parses a script. Each function is compiled as soon as its end is reached, when all uses of its variables are known.
 *
 * <p>Threads: one at a time.
 */
final class Parser {
    /** Limits the recursion of this class, as LUAI_MAXCCALLS does in Lua 5.1. */
    private static final int MAX_LEVELS = 200;

    private static final int UNARY_PRIORITY = 8;

    private final Lexer lexer;
    private final String chunk;
    private final TreeSize size;
    private Scope scope = new Scope(null, true, 0);
    private int levels;

    private Parser(byte[] text, String chunk, TreeSize size) {
        this.size = size;
        this.lexer = new Lexer(text, chunk, size);
        this.chunk = chunk;
    }

    /** Compiles a script. Throws a {@link LuaError} with the message of Lua 5.1 if its syntax is wrong. */
    static Prototype parse(byte[] text, String chunk, TreeSize size) {
        Parser parser = new Parser(text, chunk, size);
        parser.lexer.next();
        Block body = parser.block();
        parser.expect(Token.EOF);
        return new CodeGenerator(parser.scope, chunk, List.of(), parser.lexer).function(body, parser.lexer.line);
    }

    private void enter() {
        if (++levels > MAX_LEVELS) {
            throw lexer.errorWithoutToken("chunk has too many syntax levels");
        }
    }

    private boolean accept(Token token) {
        if (lexer.token != token) {
            return false;
        }
        lexer.next();
        return true;
    }

    private void expect(Token token) {
        if (lexer.token != token) {
            throw lexer.error("'" + token.text + "' expected");
        }
    }

    private void take(Token token) {
        expect(token);
        lexer.next();
    }

    /** Takes the end of a construct that began with another token. */
    private void close(Token end, Token begin, int line) {
        if (lexer.token != end && line != lexer.line) {
            throw lexer.error("'" + end.text + "' expected (to close '" + begin.text + "' at line " + line + ")");
        }
        take(end);
    }

    private LuaString name() {
        expect(Token.NAME);
        LuaString name = (LuaString) lexer.value;
        lexer.next();
        return name;
    }

    // Statements

    private boolean atBlockEnd() {
        return switch (lexer.token) {
            case ELSE, ELSEIF, END, EOF, UNTIL -> true;
            default -> false;
        };
    }

    /** Parses a block. Its local variables end with it. */
    private Block block() {
        int locals = scope.locals.size();
        Block block = openBlock();
        scope.leave(locals);
        return block;
    }

    private Block openBlock() {
        int line = lexer.line;
        List<Statement> statements = new ArrayList<>();
        enter();
        boolean last = false;
        while (!last && !atBlockEnd()) {
            last = lexer.token == Token.RETURN || lexer.token == Token.BREAK;
            statements.add(statement());
            accept(Token.SEMICOLON);
        }
        levels--;
        return new Block(line, statements);
    }

    private Statement statement() {
        int line = lexer.line;
        switch (lexer.token) {
            case IF:
                return ifStatement(line);
            case WHILE:
                lexer.next();
                Expression condition = expression();
                take(Token.DO);
                return new Syntax.While(line, condition, loopBody(Token.WHILE, line));
            case DO:
                lexer.next();
                Block block = block();
                close(Token.END, Token.DO, line);
                return block;
            case FOR:
                return forStatement(line);
            case REPEAT:
                return repeat(line);
            case FUNCTION:
                return functionStatement(line);
            case LOCAL:
                lexer.next();
                return accept(Token.FUNCTION) ? localFunction(line) : localDeclaration(line);
            case RETURN:
                lexer.next();
                boolean empty = atBlockEnd() || lexer.token == Token.SEMICOLON;
                return new Syntax.Return(line, empty ? List.of() : expressions());
            case BREAK:
                lexer.next();
                if (scope.loops == 0) {
                    throw lexer.error("no loop to break");
                }
                return new Syntax.Break(line);
            default:
                return expressionStatement(line);
        }
    }

    private Block loopBody(Token begin, int line) {
        scope.loops++;
        Block body = block();
        scope.loops--;
        close(Token.END, begin, line);
        return body;
    }

    private Statement ifStatement(int line) {
        List<Expression> conditions = new ArrayList<>();
        List<Block> blocks = new ArrayList<>();
        do {
            lexer.next();
            conditions.add(expression());
            take(Token.THEN);
            blocks.add(block());
        } while (lexer.token == Token.ELSEIF);
        if (accept(Token.ELSE)) {
            conditions.add(new Syntax.Constant(lexer.lastLine, true));
            blocks.add(block());
        }
        close(Token.END, Token.IF, line);
        return new Syntax.If(line, conditions, blocks);
    }

    private Statement repeat(int line) {
        lexer.next();
        int locals = scope.locals.size();
        scope.loops++;
        Block body = openBlock();
        scope.loops--;
        close(Token.UNTIL, Token.REPEAT, line);
        Expression condition = expression();
        scope.leave(locals);
        return new Syntax.Repeat(line, body, condition);
    }

    private Statement forStatement(int line) {
        lexer.next();
        Local first = new Local(name());
        int locals = scope.locals.size();
        Statement loop =
                switch (lexer.token) {
                    case ASSIGN -> numericFor(line, first);
                    case COMMA, IN -> genericFor(line, first);
                    default -> throw lexer.error("'=' or 'in' expected");
                };
        scope.leave(locals);
        return loop;
    }

    private Statement numericFor(int line, Local variable) {
        lexer.next();
        Expression first = expression();
        take(Token.COMMA);
        Expression last = expression();
        Expression step = accept(Token.COMMA) ? expression() : new Syntax.Constant(lexer.lastLine, 1.0);
        take(Token.DO);
        int start = lexer.lastLine;
        declareHidden();
        scope.declare(variable, lexer);
        return new Syntax.NumericFor(start, variable, first, last, step, loopBody(Token.FOR, line));
    }

    /** A loop has three variables of its own, which no script can name. */
    private void declareHidden() {
        for (int i = 0; i < 3; i++) {
            scope.declare(new Local(LuaString.EMPTY), lexer);
        }
    }

    private Statement genericFor(int line, Local first) {
        List<Local> variables = new ArrayList<>(List.of(first));
        while (accept(Token.COMMA)) {
            variables.add(new Local(name()));
        }
        take(Token.IN);
        int iteratorLine = lexer.line;
        List<Expression> iterator = expressions();
        take(Token.DO);
        declareHidden();
        variables.forEach(variable -> scope.declare(variable, lexer));
        return new Syntax.GenericFor(iteratorLine, variables, iterator, loopBody(Token.FOR, line));
    }

    private Statement functionStatement(int line) {
        lexer.next();
        Expression target = scope.resolve(name(), lexer);
        boolean method = false;
        while (!method && (lexer.token == Token.DOT || lexer.token == Token.COLON)) {
            method = lexer.token == Token.COLON;
            lexer.next();
            target = field(target, name());
        }
        return new Syntax.Assignment(line, List.of(target), List.of(function(method, line)));
    }

    private Expression field(Expression table, LuaString name) {
        return new Syntax.Index(lexer.lastLine, table, new Syntax.Constant(lexer.lastLine, name));
    }

    private Statement localFunction(int line) {
        Local local = new Local(name());
        scope.declare(local, lexer);
        return new Syntax.LocalFunction(line, local, function(false, lexer.line));
    }

    private Statement localDeclaration(int line) {
        List<Local> locals = new ArrayList<>();
        do {
            locals.add(new Local(name()));
        } while (accept(Token.COMMA));
        List<Expression> values = accept(Token.ASSIGN) ? expressions() : List.of();
        locals.forEach(local -> scope.declare(local, lexer));
        return new Syntax.LocalDeclaration(line, locals, values);
    }

    private Statement expressionStatement(int line) {
        Expression first = suffixed();
        if (first instanceof Syntax.Invoke) {
            return new Syntax.Call(line, first);
        }
        List<Expression> targets = new ArrayList<>(List.of(first));
        while (accept(Token.COMMA)) {
            targets.add(suffixed());
        }
        for (Expression target : targets) {
            if (target instanceof Syntax.Invoke || target instanceof Syntax.Single) {
                throw lexer.error("syntax error");
            }
        }
        take(Token.ASSIGN);
        List<Expression> values = expressions();
        return new Syntax.Assignment(lexer.lastLine, targets, values);
    }

    // Expressions

    private List<Expression> expressions() {
        List<Expression> list = new ArrayList<>();
        do {
            list.add(expression());
        } while (accept(Token.COMMA));
        return list;
    }

    private Expression expression() {
        return binary(0);
    }

    /** Parses operators with a higher priority than the limit. */
    private Expression binary(int limit) {
        enter();
        Expression left = unary();
        Operator operator = Operator.of(lexer.token);
        while (operator != null && operator.left > limit) {
            lexer.next();
            left = combine(operator, left, binary(operator.right));
            operator = Operator.of(lexer.token);
        }
        levels--;
        return left;
    }

    private Expression combine(Operator operator, Expression left, Expression right) {
        int line = lexer.lastLine;
        switch (operator) {
            case AND, OR:
                boolean and = operator == Operator.AND;
                Expression first = left instanceof Syntax.Single single ? single.inner() : left;
                if (first instanceof Syntax.Constant constant && Operations.truth(constant.value()) == and) {
                    return ExpressionCode.multiple(right) ? new Syntax.Single(line, right) : right;
                }
                return new Syntax.Logical(line, and, left, right);
            case CONCAT:
                List<Expression> operands = new ArrayList<>(List.of(left));
                if (right instanceof Syntax.Concat concat) {
                    operands.addAll(concat.operands());
                } else {
                    operands.add(right);
                }
                return new Syntax.Concat(line, operands);
            default:
                return new Syntax.Binary(line, operator, left, right);
        }
    }

    private Expression unary() {
        int op =
                switch (lexer.token) {
                    case NOT -> Op.NOT;
                    case SUB -> Op.NEGATE;
                    case LEN -> Op.LENGTH;
                    default -> -1;
                };
        if (op < 0) {
            return simple();
        }
        lexer.next();
        Expression operand = binary(UNARY_PRIORITY);
        if (op == Op.NEGATE && operand instanceof Syntax.Constant constant && constant.value() instanceof Double d) {
            return new Syntax.Constant(constant.line(), -d);
        }
        return new Syntax.Unary(lexer.lastLine, op, operand);
    }

    private Expression simple() {
        int line = lexer.line;
        Object constant = lexer.value;
        switch (lexer.token) {
            case NUMBER, STRING:
                break;
            case NIL:
                lexer.next();
                return new Syntax.Constant(line, null);
            case TRUE, FALSE:
                constant = lexer.token == Token.TRUE;
                break;
            case DOTS:
                if (!scope.varargs) {
                    throw lexer.error("cannot use '...' outside a vararg function");
                }
                lexer.next();
                return new Syntax.Varargs(line);
            case OPEN_TABLE:
                return tableConstructor();
            case FUNCTION:
                lexer.next();
                return function(false, line);
            default:
                return suffixed();
        }
        lexer.next();
        return new Syntax.Constant(line, constant);
    }

    private Expression suffixed() {
        Expression expression = primary();
        while (true) {
            switch (lexer.token) {
                case DOT:
                    lexer.next();
                    expression = field(expression, name());
                    break;
                case OPEN_INDEX:
                    lexer.next();
                    Expression key = expression();
                    take(Token.CLOSE_INDEX);
                    expression = new Syntax.Index(lexer.lastLine, expression, key);
                    break;
                case COLON:
                    lexer.next();
                    LuaString method = name();
                    expression = invoke(expression, method);
                    break;
                case OPEN, STRING, OPEN_TABLE:
                    expression = invoke(expression, null);
                    break;
                default:
                    return expression;
            }
        }
    }

    private Expression primary() {
        int line = lexer.line;
        if (lexer.token == Token.NAME) {
            LuaString name = name();
            return scope.resolve(name, lexer);
        }
        if (!accept(Token.OPEN)) {
            throw lexer.error("unexpected symbol");
        }
        Expression inner = expression();
        close(Token.CLOSE, Token.OPEN, line);
        return new Syntax.Single(lexer.lastLine, inner);
    }

    private Expression invoke(Expression function, @Nullable LuaString method) {
        int line = lexer.line;
        List<Expression> arguments;
        switch (lexer.token) {
            case STRING:
                arguments = List.of(new Syntax.Constant(line, lexer.value));
                lexer.next();
                break;
            case OPEN_TABLE:
                arguments = List.of(tableConstructor());
                break;
            case OPEN:
                if (line != lexer.lastLine) {
                    throw lexer.error("ambiguous syntax (function call x new statement)");
                }
                lexer.next();
                arguments = lexer.token == Token.CLOSE ? List.of() : expressions();
                close(Token.CLOSE, Token.OPEN, line);
                break;
            default:
                throw lexer.error("function arguments expected");
        }
        return new Syntax.Invoke(line, function, method, arguments);
    }

    private Expression tableConstructor() {
        int line = lexer.line;
        take(Token.OPEN_TABLE);
        List<Syntax.Field> fields = new ArrayList<>();
        while (lexer.token != Token.CLOSE_TABLE) {
            fields.add(constructorField());
            if (!accept(Token.COMMA) && !accept(Token.SEMICOLON)) {
                break;
            }
        }
        close(Token.CLOSE_TABLE, Token.OPEN_TABLE, line);
        return new Syntax.TableConstructor(line, fields);
    }

    private Syntax.Field constructorField() {
        Expression key = null;
        if (lexer.token == Token.NAME && lexer.peek() == Token.ASSIGN) {
            key = new Syntax.Constant(lexer.line, name());
            take(Token.ASSIGN);
        } else if (accept(Token.OPEN_INDEX)) {
            key = expression();
            take(Token.CLOSE_INDEX);
            take(Token.ASSIGN);
        }
        return new Syntax.Field(key, expression());
    }

    /** Parses parameters and body. */
    private Expression function(boolean method, int line) {
        List<Local> parameters = new ArrayList<>();
        if (method) {
            parameters.add(new Local(LuaString.of("self")));
        }
        take(Token.OPEN);
        boolean varargs = false;
        if (lexer.token != Token.CLOSE) {
            do {
                varargs = accept(Token.DOTS);
                if (!varargs) {
                    if (lexer.token != Token.NAME) {
                        throw lexer.error("<name> or '...' expected");
                    }
                    parameters.add(new Local(name()));
                }
            } while (!varargs && accept(Token.COMMA));
        }
        take(Token.CLOSE);
        long tokensBefore = size.tokens();
        Scope outer = scope;
        scope = new Scope(outer, varargs, line);
        parameters.forEach(parameter -> scope.declare(parameter, lexer));
        Block body = block();
        int end = lexer.line;
        close(Token.END, Token.FUNCTION, line);
        Prototype prototype = new CodeGenerator(scope, chunk, parameters, lexer).function(body, end);
        size.replace(tokensBefore, prototype);
        Expression function = new Syntax.FunctionBody(lexer.lastLine, prototype, scope.upvalues);
        scope.leave(0);
        scope = outer;
        return function;
    }
}
