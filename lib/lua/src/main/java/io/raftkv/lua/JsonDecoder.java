package io.raftkv.lua;

import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Reads JSON, with the errors of lua-cjson 2.1. It also accepts the numbers of strtod, such as 0x10 and inf, and ignores
 * what follows a zero byte.
 *
 * <p>Threads: one at a time.
 */
final class JsonDecoder {
    private enum Token {
        T_OBJ_BEGIN,
        T_OBJ_END,
        T_ARR_BEGIN,
        T_ARR_END,
        T_STRING,
        T_NUMBER,
        T_BOOLEAN,
        T_NULL,
        T_COLON,
        T_COMMA,
        T_END,
        T_ERROR
    }

    private static final int LONG_TEXT = 1 << 16;
    private static final int MAX_SHARED_KEYS = 1024;

    private final Map<Object, Object> keys = new HashMap<>();
    private final LuaCall call;
    private final LuaRun run;
    private final JsonOptions options;
    private final byte[] json;
    private int position;
    private int depth;

    private Token token = Token.T_END;
    /** Start of the token, or the place of an error. */
    private int start;
    /** Value of a string, a number, a boolean or null. */
    private Object value = LuaGlobals.NULL;

    private String error = "";

    JsonDecoder(LuaCall call, JsonOptions options) {
        if (call.count() != 1) {
            throw call.badArgument(1, "expected 1 argument");
        }
        this.call = call;
        this.run = call.run;
        this.options = options;
        this.json = call.string(1).bytes;
    }

    @Nullable
    Object decode() {
        if (json.length >= 2 && (json[0] == 0 || json[1] == 0)) {
            throw call.error("JSON parser does not support UTF-16 or UTF-32");
        }
        run.budget.step(json.length >> 3);
        next();
        Object result = value();
        next();
        if (token != Token.T_END) {
            throw unexpected("the end");
        }
        return result;
    }

    private LuaError unexpected(String expected) {
        run.unwinds(depth);
        String found = token == Token.T_ERROR ? error : token.name();
        return call.error("Expected " + expected + " but found " + found + " at character " + (start + 1));
    }

    private Object value() {
        run.budget.step(1);
        return switch (token) {
            case T_STRING, T_NUMBER, T_BOOLEAN, T_NULL -> value;
            case T_OBJ_BEGIN -> object();
            case T_ARR_BEGIN -> array();
            default -> throw unexpected("value");
        };
    }

    private void descend() {
        if (++depth > JsonOptions.depth(run, options.decodeDepth)) {
            run.unwinds(depth);
            throw call.error("Found too many nested data structures (" + depth + ") at character " + position);
        }
    }

    private LuaTable object() {
        descend();
        LuaTable table = run.table();
        next();
        while (token != Token.T_OBJ_END) {
            if (token == Token.T_COMMA && table.next(null) != 0) {
                next();
            }
            if (token != Token.T_STRING) {
                throw unexpected("object key string");
            }
            Object key = shared(value);
            next();
            if (token != Token.T_COLON) {
                throw unexpected("colon");
            }
            next();
            table.set(key, value());
            next();
            if (token != Token.T_OBJ_END && token != Token.T_COMMA) {
                throw unexpected("comma or object end");
            }
        }
        depth--;
        return table;
    }

    /** The objects of a long text mostly have the same few keys. One string for each saves half of their memory. */
    private Object shared(Object key) {
        if (json.length < LONG_TEXT) {
            return key;
        }
        Object known = keys.size() < MAX_SHARED_KEYS ? keys.putIfAbsent(key, key) : keys.get(key);
        return known == null ? key : known;
    }

    private LuaTable array() {
        descend();
        LuaTable table = run.table();
        next();
        if (token != Token.T_ARR_END) {
            for (int i = 1; ; i++) {
                table.set(i, value());
                next();
                if (token == Token.T_ARR_END) {
                    break;
                }
                if (token != Token.T_COMMA) {
                    throw unexpected("comma or array end");
                }
                next();
            }
        }
        depth--;
        return table;
    }

    // Tokens

    private int at(int index) {
        return index < json.length ? json[index] & 0xff : 0;
    }

    private void fail(String message) {
        token = Token.T_ERROR;
        start = position;
        error = message;
    }

    private void next() {
        while (at(position) == ' ' || at(position) == '\t' || at(position) == '\n' || at(position) == '\r') {
            position++;
        }
        start = position;
        int c = at(position);
        switch (c) {
            case '{' -> single(Token.T_OBJ_BEGIN);
            case '}' -> single(Token.T_OBJ_END);
            case '[' -> single(Token.T_ARR_BEGIN);
            case ']' -> single(Token.T_ARR_END);
            case ',' -> single(Token.T_COMMA);
            case ':' -> single(Token.T_COLON);
            case 0 -> token = Token.T_END;
            case '"' -> string();
            default -> word(c);
        }
    }

    private void single(Token found) {
        token = found;
        position++;
    }

    private void word(int c) {
        if (c == '-' || (c >= '0' && c <= '9')) {
            if (!options.decodeInvalidNumbers && invalidNumber()) {
                fail("invalid number");
            } else {
                number();
            }
        } else if (literal("true", Token.T_BOOLEAN, true)
                || literal("false", Token.T_BOOLEAN, false)
                || literal("null", Token.T_NULL, LuaGlobals.NULL)) {
            return;
        } else if (options.decodeInvalidNumbers && "+iInN".indexOf(c) >= 0 && invalidNumber()) {
            number();
        } else {
            fail("invalid token");
        }
    }

    private boolean literal(String word, Token kind, Object meaning) {
        for (int i = 0; i < word.length(); i++) {
            if (at(position + i) != word.charAt(i)) {
                return false;
            }
        }
        token = kind;
        value = meaning;
        position += word.length();
        return true;
    }

    /** Returns whether a number could be one for strtod, but is none in JSON. */
    private boolean invalidNumber() {
        int p = position;
        if (at(p) == '+') {
            return true;
        }
        if (at(p) == '-') {
            p++;
        }
        if (at(p) == '0') {
            return (at(p + 1) | 0x20) == 'x' || (at(p + 1) >= '0' && at(p + 1) <= '9');
        }
        if (at(p) <= '9') {
            return false;
        }
        String word = "" + (char) (at(p) | 0x20) + (char) (at(p + 1) | 0x20) + (char) (at(p + 2) | 0x20);
        return word.equals("inf") || word.equals("nan");
    }

    private void number() {
        int end = Numbers.end(json, position);
        run.budget.parse(json, position, end);
        Double number = end == position ? null : Numbers.parse(json, position, end);
        if (number == null) {
            fail("invalid number");
        } else {
            token = Token.T_NUMBER;
            value = number;
            position = end;
        }
    }

    private void string() {
        position++;
        Bytes text = new Bytes(run.budget);
        while (at(position) != '"') {
            int c = at(position);
            if (c == 0) {
                fail("unexpected end of string");
                return;
            }
            if (c == '\\') {
                int escaped = at(position + 1);
                int known = "\"\\/btnfr".indexOf(escaped);
                if (escaped == 'u') {
                    if (!unicode(text)) {
                        fail("invalid unicode escape code");
                        return;
                    }
                    continue;
                }
                if (known < 0 || escaped == 0) {
                    fail("invalid escape code");
                    return;
                }
                c = "\"\\/\b\t\n\f\r".charAt(known);
                position++;
            }
            text.add(c);
            position++;
        }
        position++;
        token = Token.T_STRING;
        value = text.toLuaString();
    }

    /** Reads one or, for a surrogate pair, two escapes such as \u00e4. */
    private boolean unicode(Bytes text) {
        int code = hexadecimal(position + 2);
        int length = 6;
        if (code >= 0xD800 && code < 0xE000) {
            int low = at(position + 6) == '\\' && at(position + 7) == 'u' ? hexadecimal(position + 8) : -1;
            if (code >= 0xDC00 || low < 0xDC00 || low > 0xDFFF) {
                return false;
            }
            code = Character.toCodePoint((char) code, (char) low);
            length = 12;
        }
        if (code < 0) {
            return false;
        }
        text.add(LuaString.of(Character.toString(code)));
        position += length;
        return true;
    }

    private int hexadecimal(int from) {
        int code = 0;
        for (int i = from; i < from + 4; i++) {
            int digit = at(i) < 128 ? Character.digit(at(i), 16) : -1;
            if (digit < 0) {
                return -1;
            }
            code = 16 * code + digit;
        }
        return code;
    }
}
