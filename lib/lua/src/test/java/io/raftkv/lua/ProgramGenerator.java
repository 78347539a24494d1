package io.raftkv.lua;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/** Writes random programs that end soon. Many of them raise an error, whose text is part of the comparison. */
final class ProgramGenerator {
    private static final String[] NUMBERS = {
        "0", "1", "2", "3", "7", "10", "0.5", "1.5", "-1", "-2.25", "100", "1e10", "0x1F", "1e15", "123456789"
    };
    private static final String[] STRINGS = {
        "\"\"",
        "\"a\"",
        "\"abc\"",
        "'hello world'",
        "\"10\"",
        "\"0x10\"",
        "\" 5 \"",
        "\"a,b,c\"",
        "\"x=1\"",
        "'%d'",
        "\"A\\0B\""
    };
    private static final String[] ARITHMETIC = {"+", "-", "*", "/", "%"};
    private static final String[] COMPARISONS = {"==", "~=", "<", ">", "<=", ">="};
    private static final String[] FIELDS = {"x", "y", "n"};
    private static final String[] PATTERNS = {
        "\"a\"",
        "\".\"",
        "\"%w+\"",
        "\"(%w)(%w)\"",
        "\"[^,]+\"",
        "\"^%s*(.-)%s*$\"",
        "\"l*\"",
        "\"%d\"",
        "\"()\"",
        "\"(.)%1\"",
        "\"b-c\"",
        "\"%f[%w]%w+\"",
        "\"(\"",
        "\"[a\"",
        "\"%\"",
        "\"x?\"",
        "\"%b()\"",
        "\"[%a-]\"",
        "\"o w\""
    };
    private static final String[] FORMATS = {
        "\"%d\"",
        "\"%5.2f\"",
        "\"%s\"",
        "\"%x\"",
        "\"%g\"",
        "\"%q\"",
        "\"%-5s|\"",
        "\"%05d\"",
        "\"%c\"",
        "\"%e\"",
        "\"%.3s\"",
        "\"%i%%\"",
        "\"%+d\"",
        "\"%#x\"",
        "\"%10.4g\""
    };

    private final Random random;
    private final List<String> variables = new ArrayList<>();
    private boolean varargs;
    private int names;

    ProgramGenerator(Random random) {
        this.random = random;
    }

    String program() {
        variables.clear();
        names = 0;
        varargs = true;
        StringBuilder text = new StringBuilder("local t = {1, 2, 3, x = 4, y = 'f'}\nlocal s, n = 'hello', 5\n");
        variables.addAll(List.of("t", "s", "n", "g1", "g2"));
        block(text, 1 + random.nextInt(2), 1 + random.nextInt(4));
        text.append("show(t, s, n, g1, g2)\n");
        return text.toString();
    }

    private String pick(String... options) {
        return options[random.nextInt(options.length)];
    }

    private String variable() {
        return variables.get(random.nextInt(variables.size()));
    }

    private void block(StringBuilder text, int depth, int statements) {
        int scope = variables.size();
        for (int i = 0; i < statements; i++) {
            statement(text, depth);
        }
        variables.subList(scope, variables.size()).clear();
    }

    private void statement(StringBuilder text, int depth) {
        switch (random.nextInt(depth > 0 ? 17 : 7)) {
            case 0, 1 -> {
                String value = value(3);
                String name = "v" + names++;
                text.append("local ").append(name).append(" = ").append(value).append('\n');
                variables.add(name);
            }
            case 2 -> text.append(variable()).append(" = ").append(value(3)).append('\n');
            case 3 ->
                text.append("show(")
                        .append(value(3))
                        .append(", ")
                        .append(value(2))
                        .append(")\n");
            case 4 ->
                text.append("t")
                        .append(pick(".x", ".n", "[1]", "[#t + 1]", "[" + value(1) + "]"))
                        .append(" = ")
                        .append(value(2))
                        .append('\n');
            case 5 ->
                text.append(variable())
                        .append(", ")
                        .append(variable())
                        .append(" = ")
                        .append(value(2))
                        .append(", ")
                        .append(value(2))
                        .append('\n');
            case 6 -> {
                String value = value(2);
                text.append("local v")
                        .append(names)
                        .append(", v")
                        .append(names + 1)
                        .append(" = ")
                        .append(value)
                        .append('\n');
                variables.add("v" + names++);
                variables.add("v" + names++);
            }
            case 7, 8 -> {
                text.append("if ").append(value(3)).append(" then\n");
                block(text, depth - 1, 2);
                if (random.nextBoolean()) {
                    text.append("elseif ").append(value(2)).append(" then\n");
                    block(text, depth - 1, 1);
                }
                text.append("else\n");
                block(text, depth - 1, 1);
                text.append("end\n");
            }
            case 9, 10 -> {
                String name = "i" + names++;
                text.append("for ")
                        .append(name)
                        .append(" = ")
                        .append(pick("1, 3", "3, 1, -1", "1, #t", "0, 1, 0.25", "math.max(" + value(1) + ", -2), 2"))
                        .append(" do\n");
                loop(text, depth, name);
                text.append("end\n");
            }
            case 11 -> {
                String name = "i" + names++;
                text.append("for ")
                        .append(name)
                        .append(", w in ")
                        .append(pick("ipairs(t)", "ipairs({" + value(1) + ", 2})", "s:gmatch('.')", "next, {5}"))
                        .append(" do\n");
                text.append("if ").append(name).append(" == 6 then break end\n");
                loop(text, depth, name);
                text.append("end\n");
            }
            case 12 -> {
                String name = "c" + names++;
                text.append("local ")
                        .append(name)
                        .append(" = 0\nwhile ")
                        .append(value(2))
                        .append(" do ")
                        .append(name)
                        .append(" = ")
                        .append(name)
                        .append(" + 1 if ")
                        .append(name)
                        .append(" > 3 then break end\n");
                loop(text, depth, name);
                text.append("end\n");
            }
            case 13 -> {
                String name = "c" + names++;
                text.append("local ")
                        .append(name)
                        .append(" = 0\nrepeat local u = ")
                        .append(value(1))
                        .append(' ')
                        .append(name)
                        .append(" = ")
                        .append(name)
                        .append(" + 1\n");
                loop(text, depth, name);
                text.append("until ").append(name).append(" > 2 or u\n");
            }
            case 14, 15 -> {
                String name = "f" + names++;
                text.append("local function ")
                        .append(name)
                        .append(function(depth))
                        .append('\n');
                variables.add(name);
                text.append("show(pcall(")
                        .append(name)
                        .append(", ")
                        .append(value(1))
                        .append(", ")
                        .append(value(1))
                        .append("))\n");
            }
            default -> {
                text.append("do\n");
                block(text, depth - 1, 2);
                text.append("end\n");
            }
        }
    }

    private void loop(StringBuilder text, int depth, String variable) {
        // A program that changes the counter of its own loop would not end.
        boolean changeable = variable.startsWith("i");
        if (changeable) {
            variables.add(variable);
        }
        block(text, depth - 1, 1 + random.nextInt(2));
        if (random.nextInt(4) == 0) {
            text.append("if ").append(value(1)).append(" then break end\n");
        }
        if (changeable) {
            variables.remove(variables.lastIndexOf(variable));
        }
    }

    /** Returns parameters and body. A function does not call itself. */
    private String function(int depth) {
        boolean outerVarargs = varargs;
        varargs = random.nextBoolean();
        StringBuilder text = new StringBuilder(varargs ? "(p, ...)\n" : "(p, q)\n");
        int scope = variables.size();
        variables.add("p");
        if (!varargs) {
            variables.add("q");
        }
        block(text, depth - 1, random.nextInt(3));
        text.append("return ")
                .append(random.nextInt(3) == 0 ? call(1) : value(2))
                .append(", ")
                .append(value(1))
                .append(" end");
        variables.subList(scope, variables.size()).clear();
        varargs = outerVarargs;
        return text.toString();
    }

    private String value(int depth) {
        if (depth == 0 || random.nextInt(4) == 0) {
            return switch (random.nextInt(8)) {
                case 0, 1 -> pick(NUMBERS);
                case 2 -> pick(STRINGS);
                case 3 -> pick("nil", "true", "false");
                case 4 -> varargs ? "(...)" : "1";
                default -> variable();
            };
        }
        String x = value(depth - 1);
        return switch (random.nextInt(20)) {
            case 0, 1, 2 -> "(" + x + " " + pick(ARITHMETIC) + " " + value(depth - 1) + ")";
            case 3, 4 -> x + " " + pick(COMPARISONS) + " " + value(depth - 1);
            case 5 -> "cut(" + x + " .. " + value(depth - 1) + ")";
            case 6 -> "(" + x + " and " + value(depth - 1) + ")";
            case 7 -> "(" + x + " or " + value(depth - 1) + ")";
            case 8 -> pick("not ", "- ", "#") + x;
            case 9 -> "{" + x + ", " + value(depth - 1) + ", " + pick(FIELDS) + " = " + value(depth - 1) + "}";
            case 10 -> variable() + "." + pick(FIELDS);
            case 11 -> variable() + "[" + x + "]";
            case 12 -> "(function" + function(Math.min(depth, 1)) + ")(" + x + ", " + value(depth - 1) + ")";
            case 13 -> "(" + x + " == nil or " + x + ")";
            default -> call(depth - 1);
        };
    }

    private String call(int depth) {
        String x = value(depth);
        return switch (random.nextInt(24)) {
            case 0 -> "tostring(" + variable() + " and 1)";
            case 1 -> "tonumber(" + x + ")";
            case 2 -> "type(" + x + ")";
            case 3 -> "select(" + pick("'#'", "1", "2", "-1") + ", " + x + ", " + value(depth) + ")";
            case 4 -> "unpack(" + pick("t", x) + ")";
            case 5 -> "math." + pick("floor", "ceil", "abs", "sqrt") + "(" + x + ")";
            case 6 -> "math." + pick("max", "min", "fmod") + "(" + x + ", " + value(depth) + ")";
            case 7 -> "cut(string.format(" + pick(FORMATS) + ", " + x + "))";
            case 8 -> "string.find(" + pick("s", x) + ", " + pick(PATTERNS) + ")";
            case 9 -> "string.match(" + pick("s", x) + ", " + pick(PATTERNS) + pick("", ", 2", ", -2") + ")";
            case 10 ->
                "cut(string.gsub(" + pick("s", x) + ", " + pick(PATTERNS) + ", "
                        + pick("'<%0>'", "'%1'", "''", "t", "string.upper", x) + "))";
            case 11 -> "s:sub(" + x + ", " + value(depth) + ")";
            case 12 -> "(" + pick("s", x) + "):" + pick("upper", "len", "reverse", "byte") + "()";
            case 13 -> "cut(string.rep(" + x + ", " + pick("2", "0", "3") + "))";
            case 14 -> "table.concat({" + x + ", " + value(depth) + "}, " + pick("','", "s:sub(1, 1)") + ")";
            case 15 -> "table.remove(t" + pick("", ", 1", ", " + x) + ")";
            case 16 -> "table.insert(t, " + x + ")";
            case 17 -> "pcall(function" + function(1) + ")";
            case 18 -> "pcall(error, " + x + ")";
            case 19 -> "rawget(t, " + x + ")";
            case 20 -> "getmetatable(setmetatable({}, {__index = " + x + "})).__index";
            case 21 -> "setmetatable({}, {__index = function" + function(1) + "})." + pick(FIELDS);
            case 22 ->
                "setmetatable({}, {__add = function" + function(1) + ", __lt = function" + function(1) + "}) "
                        + pick("+ ", "< ", ">= ") + x;
            default ->
                "coroutine.wrap(function(...) local r = coroutine.yield(...) return r, "
                        + value(0).replace("(...)", "1") + " end)(" + x + ")";
        };
    }
}
