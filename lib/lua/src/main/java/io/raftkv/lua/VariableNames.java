package io.raftkv.lua;

import io.raftkv.lua.Prototype.LocalScope;
import org.jspecify.annotations.Nullable;

/**
 * Finds the names of values for error messages, as {@code getobjname} of Lua 5.1 does.
 *
 * <p>Threads: all.
 */
final class VariableNames {
    /** A name and what it names: "local", "upvalue", "global", "field" or "method". */
    record Name(String kind, String text) {
        Name(String kind, @Nullable Object name) {
            this(kind, name instanceof LuaString s ? shown(s) : "?");
        }
    }

    private VariableNames() {}

    /** Returns a name up to its first zero byte. */
    private static String shown(LuaString name) {
        String text = name.toString();
        return text.indexOf(0) < 0 ? text : text.substring(0, text.indexOf(0));
    }

    /** Returns the name by which a script called a host function, or null. */
    static @Nullable Name called(LuaCall call) {
        LuaCall caller = call.caller;
        if (call.fromJava || caller == null || !(caller.function instanceof Closure closure)) {
            return null;
        }
        return operand(caller, Op.a(closure.prototype.code()[caller.pc - 1]));
    }

    /** Returns the name of an operand of the instruction that a call executes, or null. */
    static @Nullable Name operand(LuaCall call, int operand) {
        if (operand < 0 || !(call.function instanceof Closure closure)) {
            return null;
        }
        call.run.budget.step(call.pc / 4 + closure.prototype.locals().size());
        Name name = find(closure.prototype, call.pc - 1, operand);
        if (name != null) {
            call.run.budget.string(
                    4L * name.text.length()); // A field can have a long name, which the message contains.
        }
        return name;
    }

    private static @Nullable Name find(Prototype p, int pc, int register) {
        LuaString local = local(p, pc, register);
        if (local != null) {
            // The variables of a loop that no script can name.
            return local.toString().startsWith("(") ? null : new Name("local", local);
        }
        int setter = setter(p, pc, register);
        if (setter < 0) {
            return null;
        }
        long code = p.code()[setter];
        int b = Op.b(code);
        return switch ((int) code & 0xff) {
            case Op.MOVE -> b >= 0 && b < Op.a(code) ? find(p, setter, b) : null;
            case Op.GET_CELL -> new Name("local", local(p, setter, b));
            case Op.GET_UPVALUE -> new Name("upvalue", p.upvalueNames().get(b));
            case Op.GET_GLOBAL -> new Name("global", p.constants()[b]);
            case Op.GET_FIELD -> new Name("field", p.constants()[Op.c(code)]);
            case Op.GET_INDEX -> new Name("field", Op.c(code) < 0 ? p.constants()[-Op.c(code) - 1] : null);
            case Op.METHOD -> register == Op.a(code) ? new Name("method", p.constants()[Op.c(code)]) : null;
            default -> null;
        };
    }

    private static @Nullable LuaString local(Prototype p, int pc, int register) {
        for (LocalScope local : p.locals()) {
            if (local.register() == register && local.from() <= pc && pc < local.to()) {
                return local.name();
            }
        }
        return null;
    }

    /** Returns the last instruction before this one that set the register, on a path without loops, or -1. */
    private static int setter(Prototype p, int end, int register) {
        int last = -1;
        for (int pc = 0; pc < end; pc++) {
            long code = p.code()[pc];
            int a = Op.a(code);
            int b = Op.b(code);
            boolean sets =
                    switch ((int) code & 0xff) {
                        case Op.SET_CELL,
                                Op.SET_UPVALUE,
                                Op.SET_GLOBAL,
                                Op.SET_INDEX,
                                Op.SET_LIST,
                                Op.EQUAL,
                                Op.LESS,
                                Op.LESS_EQUAL,
                                Op.RETURN,
                                Op.FOR_LOOP,
                                Op.FOR_PREPARE,
                                Op.FOR_NEXT -> false;
                        // The value of "x and y" has no name.
                        case Op.TEST -> register == b;
                        case Op.NIL -> register >= a && register <= b;
                        case Op.METHOD -> register == a || register == a + 1;
                        case Op.CALL, Op.TAIL_CALL, Op.VARARGS -> register >= a;
                        case Op.JUMP -> {
                            if (b > 0 && pc + 1 + b <= end) {
                                pc += b;
                            }
                            yield false;
                        }
                        default -> register == a;
                    };
            if (sets) {
                last = pc;
            }
        }
        return last;
    }
}
