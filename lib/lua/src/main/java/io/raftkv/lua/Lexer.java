package io.raftkv.lua;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Splits the text of a script into tokens.
 *
 * <p>Threads: one at a time.
 */
final class Lexer {
    /** Kinds of tokens, with the text that error messages show. */
    enum Token {
        AND("and"),
        BREAK("break"),
        DO("do"),
        ELSE("else"),
        ELSEIF("elseif"),
        END("end"),
        FALSE("false"),
        FOR("for"),
        FUNCTION("function"),
        IF("if"),
        IN("in"),
        LOCAL("local"),
        NIL("nil"),
        NOT("not"),
        OR("or"),
        REPEAT("repeat"),
        RETURN("return"),
        THEN("then"),
        TRUE("true"),
        UNTIL("until"),
        WHILE("while"),
        CONCAT(".."),
        DOTS("..."),
        EQ("=="),
        GE(">="),
        LE("<="),
        NE("~="),
        NUMBER("<number>"),
        NAME("<name>"),
        STRING("<string>"),
        EOF("<eof>"),
        ADD("+"),
        SUB("-"),
        MUL("*"),
        DIV("/"),
        MOD("%"),
        POW("^"),
        LEN("#"),
        LT("<"),
        GT(">"),
        ASSIGN("="),
        OPEN("("),
        CLOSE(")"),
        OPEN_TABLE("{"),
        CLOSE_TABLE("}"),
        OPEN_INDEX("["),
        CLOSE_INDEX("]"),
        SEMICOLON(";"),
        COLON(":"),
        COMMA(","),
        DOT("."),
        /** Any other byte, which the parser refuses. */
        OTHER("");

        final String text;

        Token(String text) {
            this.text = text;
        }
    }

    private static final Map<LuaString, Token> RESERVED = new HashMap<>();
    private static final Token[] SINGLE = new Token[128];

    static {
        for (Token token : Token.values()) {
            if (token.ordinal() <= Token.WHILE.ordinal()) {
                RESERVED.put(LuaString.of(token.text), token);
            } else if (token.text.length() == 1) {
                SINGLE[token.text.charAt(0)] = token;
            }
        }
    }

    private final byte[] text;
    private final String chunk;
    private final TreeSize size;
    /** Equal strings of a script are one object, which makes the lookup in tables fast. */
    private final Map<LuaString, LuaString> strings = new HashMap<>();

    private int position;
    /** Start of the present token. */
    private int start;

    private int nextLine = 1;

    /** The present token, its line and its value if it is a name, a string or a number. */
    Token token = Token.EOF;

    int line = 1;
    Object value = LuaString.EMPTY;
    /** Line of the previous token. */
    int lastLine = 1;

    private @Nullable Token ahead;
    private int aheadLine;
    private int aheadStart;
    private int aheadPosition;
    private Object aheadValue = LuaString.EMPTY;

    Lexer(byte[] text, String chunk, TreeSize size) {
        this.size = size;
        this.text = text;
        this.chunk = chunk;
        if (text.length > 0 && text[0] == '#') {
            while (position < text.length && text[position] != '\n') {
                position++;
            }
        }
    }

    /** Moves to the next token. */
    void next() {
        size.addToken();
        lastLine = line;
        if (ahead != null) {
            token = ahead;
            value = aheadValue;
            line = aheadLine;
            start = aheadStart;
            position = aheadPosition;
            ahead = null;
        } else {
            token = scan();
            line = nextLine;
        }
    }

    /** Returns the token after the present one. */
    Token peek() {
        Object presentValue = value;
        int presentStart = start;
        int end = position;
        Token found = scan();
        aheadValue = value;
        aheadStart = start;
        aheadPosition = position;
        aheadLine = nextLine;
        ahead = found;
        value = presentValue;
        start = presentStart;
        position = end;
        return found;
    }

    LuaString intern(LuaString string) {
        LuaString known = strings.putIfAbsent(string, string);
        return known == null ? string : known;
    }

    private int at(int index) {
        return index < text.length ? text[index] & 0xff : -1;
    }

    private Token scan() {
        while (true) {
            start = position;
            int c = at(position);
            switch (c) {
                case -1:
                    return Token.EOF;
                case '\n', '\r':
                    newLine();
                    continue;
                case ' ', '\t', 0x0b, '\f':
                    position++;
                    continue;
                case '-':
                    position++;
                    if (at(position) != '-') {
                        return Token.SUB;
                    }
                    comment();
                    continue;
                case '[':
                    int level = bracketLevel();
                    if (level >= 0) {
                        value = intern(longString(level, false));
                        return Token.STRING;
                    }
                    if (level < -1) {
                        throw error("invalid long string delimiter", near());
                    }
                    position = start + 1;
                    return Token.OPEN_INDEX;
                case '=':
                    return orEqual(Token.EQ, Token.ASSIGN);
                case '<':
                    return orEqual(Token.LE, Token.LT);
                case '>':
                    return orEqual(Token.GE, Token.GT);
                case '~':
                    return orEqual(Token.NE, Token.OTHER);
                case '"', '\'':
                    value = intern(quoted(c));
                    return Token.STRING;
                case '.':
                    position++;
                    if (at(position) == '.') {
                        position++;
                        if (at(position) != '.') {
                            return Token.CONCAT;
                        }
                        position++;
                        return Token.DOTS;
                    }
                    return digit(at(position)) ? number() : Token.DOT;
                default:
                    if (digit(c)) {
                        return number();
                    }
                    return letter(c) ? name() : single(c);
            }
        }
    }

    private Token single(int c) {
        position++;
        Token found = c < SINGLE.length ? SINGLE[c] : null;
        return found == null ? Token.OTHER : found;
    }

    private Token orEqual(Token with, Token without) {
        position++;
        if (at(position) != '=') {
            return without;
        }
        position++;
        return with;
    }

    /** Skips a line break, which has one or two bytes. */
    private void newLine() {
        int first = at(position++);
        int second = at(position);
        if ((second == '\n' || second == '\r') && second != first) {
            position++;
        }
        nextLine++;
    }

    private void comment() {
        position++;
        if (at(position) == '[') {
            int level = bracketLevel();
            if (level >= 0) {
                longString(level, true);
                return;
            }
        }
        while (position < text.length && text[position] != '\n' && text[position] != '\r') {
            position++;
        }
    }

    /** Skips "[", equal signs, and "[" if there is one. Returns the number of equal signs, or without a second "[" below 0. */
    private int bracketLevel() {
        position++;
        int level = 0;
        while (at(position) == '=') {
            position++;
            level++;
        }
        return at(position) == '[' ? level : -level - 1;
    }

    private LuaString longString(int level, boolean comment) {
        position++;
        if (at(position) == '\n' || at(position) == '\r') {
            newLine();
        }
        Bytes content = new Bytes();
        while (true) {
            int c = at(position);
            if (c == -1) {
                start = position;
                throw error(comment ? "unfinished long comment" : "unfinished long string", "<eof>");
            } else if (c == '\n' || c == '\r') {
                content.add('\n');
                newLine();
            } else if (c == ']' && closes(level)) {
                position += level + 2;
                return content.toLuaString();
            } else {
                content.add(c);
                position++;
            }
        }
    }

    private boolean closes(int level) {
        for (int i = 1; i <= level; i++) {
            if (at(position + i) != '=') {
                return false;
            }
        }
        return at(position + level + 1) == ']';
    }

    private LuaString quoted(int quote) {
        Bytes content = new Bytes();
        position++;
        while (at(position) != quote) {
            int c = at(position);
            if (c == -1) {
                throw error("unfinished string", "<eof>");
            } else if (c == '\n' || c == '\r') {
                throw error("unfinished string", near());
            } else if (c == '\\') {
                escape(content);
            } else {
                content.add(c);
                position++;
            }
        }
        position++;
        return content.toLuaString();
    }

    private void escape(Bytes content) {
        int before = position;
        int c = at(++position);
        switch (c) {
            case 'a' -> content.add(7);
            case 'b' -> content.add('\b');
            case 'f' -> content.add('\f');
            case 'n' -> content.add('\n');
            case 'r' -> content.add('\r');
            case 't' -> content.add('\t');
            case 'v' -> content.add(0x0b);
            case '\n', '\r' -> {
                content.add('\n');
                newLine();
                return;
            }
            case -1 -> {
                return;
            }
            default -> {
                if (!digit(c)) {
                    content.add(c);
                    break;
                }
                int code = 0;
                for (int i = 0; i < 3 && digit(at(position)); i++) {
                    code = 10 * code + at(position++) - '0';
                }
                if (code > 255) {
                    position = before;
                    throw error("escape sequence too large", near());
                }
                content.add(code);
                return;
            }
        }
        position++;
    }

    private Token number() {
        while (digit(at(position)) || at(position) == '.') {
            position++;
        }
        if (at(position) == 'e' || at(position) == 'E') {
            position++;
            if (at(position) == '+' || at(position) == '-') {
                position++;
            }
        }
        while (digit(at(position)) || letter(at(position))) {
            position++;
        }
        Double number = Numbers.parse(text, start, position);
        if (number == null) {
            throw error("malformed number", near());
        }
        value = number;
        return Token.NUMBER;
    }

    private Token name() {
        while (digit(at(position)) || letter(at(position))) {
            position++;
        }
        LuaString name = LuaString.owned(Arrays.copyOfRange(text, start, position));
        Token reserved = RESERVED.get(name);
        if (reserved != null) {
            return reserved;
        }
        value = intern(name);
        return Token.NAME;
    }

    private static boolean digit(int c) {
        return c >= '0' && c <= '9';
    }

    private static boolean letter(int c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_';
    }

    private String near() {
        return new String(text, start, Math.min(position, text.length) - start, StandardCharsets.ISO_8859_1);
    }

    /** Returns an error at the present token. */
    LuaError error(String message) {
        return switch (token) {
            case NAME, STRING, NUMBER -> error(message, near());
            case OTHER -> {
                int c = at(start);
                yield error(message, c < 32 ? "char(" + c + ")" : near());
            }
            default -> error(message, token.text);
        };
    }

    private LuaError error(String message, String near) {
        return errorWithoutToken(message + " near '" + near + "'");
    }

    /** Returns an error at the last line that was read. */
    LuaError errorWithoutToken(String message) {
        byte[] bytes =
                (Prototype.shortName(chunk) + ":" + nextLine + ": " + message).getBytes(StandardCharsets.ISO_8859_1);
        return new LuaError(new LuaString(bytes));
    }
}
