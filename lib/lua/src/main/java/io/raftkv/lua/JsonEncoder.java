package io.raftkv.lua;

import org.jspecify.annotations.Nullable;

/**
 * Writes values as JSON, with the errors of lua-cjson 2.1.
 *
 * <p>Threads: one at a time.
 */
final class JsonEncoder {
    private static final int OBJECT = -1;

    private final LuaCall call;
    private final JsonOptions options;
    private final Bytes json;
    private int depth;

    JsonEncoder(LuaCall call, JsonOptions options) {
        this.call = call;
        this.options = options;
        this.json = new Bytes(call.run.budget);
    }

    LuaString encode() {
        if (call.count() != 1) {
            throw call.badArgument(1, "expected 1 argument");
        }
        try {
            value(call.get(1));
        } catch (LuaError e) {
            call.run.unwinds(depth);
            throw e;
        }
        return json.toLuaString();
    }

    private LuaError refuse(@Nullable Object value, String reason) {
        return call.error("Cannot serialise " + Operations.type(value) + ": " + reason);
    }

    private void value(@Nullable Object value) {
        call.run.budget.step(1);
        if (value instanceof LuaString text) {
            string(text);
        } else if (value instanceof Double number) {
            number(number);
        } else if (value instanceof Boolean) {
            json.add(value.toString());
        } else if (value instanceof LuaTable table) {
            if (++depth > JsonOptions.depth(call.run, options.encodeDepth)) {
                throw call.error("Cannot serialise, excessive nesting (" + depth + ")");
            }
            int length = arrayLength(table);
            if (length > 0) {
                array(table, length);
            } else {
                object(table);
            }
            depth--;
        } else if (value == null || value == LuaGlobals.NULL) {
            json.add("null");
        } else {
            throw refuse(value, "type not supported");
        }
    }

    /** Returns the largest key if all keys are positive integers, else {@link #OBJECT}. An empty table has length 0. */
    private int arrayLength(LuaTable table) {
        double largest = 0;
        long count = 0;
        for (int place = table.nextPlace(0); place != 0; place = table.nextPlace(place)) {
            if (!(table.key(place) instanceof Double key && key >= 1 && Math.floor(key) == key)) {
                call.run.budget.stepLive(count >> 1);
                return OBJECT;
            }
            largest = Math.max(largest, key);
            count++;
        }
        call.run.budget.step(count >> 1);
        if (options.sparseRatio > 0 && largest > count * options.sparseRatio && largest > options.sparseSafe) {
            if (!options.convertSparse) {
                throw refuse(table, "excessively sparse array");
            }
            return OBJECT;
        }
        return (int) largest;
    }

    private void array(LuaTable table, int length) {
        for (int i = 1; i <= length; i++) {
            json.add(i == 1 ? '[' : ',');
            value(table.get(i));
        }
        json.add(']');
    }

    private void object(LuaTable table) {
        json.add('{');
        boolean first = true;
        for (int place = table.nextPlace(0); place != 0; place = table.nextPlace(place)) {
            if (!first) {
                json.add(',');
            }
            first = false;
            Object key = table.key(place);
            if (key instanceof Double number) {
                json.add('"');
                number(number);
                json.add('"');
            } else if (key instanceof LuaString text) {
                string(text);
            } else {
                throw refuse(key, "table key must be a number or string");
            }
            json.add(':');
            value(table.value(place));
        }
        json.add('}');
    }

    private void number(double number) {
        if (Double.isNaN(number) || Double.isInfinite(number)) {
            if (options.encodeInvalidNumbers.equals("off")) {
                throw refuse(number, "must not be NaN or Inf");
            }
            if (options.encodeInvalidNumbers.equals("null")) {
                json.add("null");
                return;
            }
            if (Double.isNaN(number)) {
                json.add("nan");
                return;
            }
        }
        call.run.budget.format(number);
        json.add(options.precision == 14 ? Numbers.format(number) : Numbers.general(number, options.precision, false));
    }

    private void string(LuaString text) {
        call.run.budget.scan(text.length());
        json.add('"');
        for (byte b : text.bytes) {
            switch (b) {
                case '"' -> json.add("\\\"");
                case '\\' -> json.add("\\\\");
                case '/' -> json.add("\\/");
                case '\b' -> json.add("\\b");
                case '\t' -> json.add("\\t");
                case '\n' -> json.add("\\n");
                case '\f' -> json.add("\\f");
                case '\r' -> json.add("\\r");
                default -> {
                    if ((b >= 0 && b < 32) || b == 127) {
                        json.add("\\u00");
                        json.add("0123456789abcdef".charAt(b >> 4));
                        json.add("0123456789abcdef".charAt(b & 15));
                    } else {
                        json.add(b);
                    }
                }
            }
        }
        json.add('"');
    }
}
