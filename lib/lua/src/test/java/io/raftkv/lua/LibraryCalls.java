package io.raftkv.lua;

import java.util.Random;

/** Writes random calls of the libraries cjson, cmsgpack, struct and bit. */
final class LibraryCalls {
    private static final String[] NUMBERS = {
        "0",
        "1",
        "-1",
        "127",
        "128",
        "255",
        "256",
        "-32",
        "-33",
        "-128",
        "-129",
        "32767",
        "32768",
        "65535",
        "65536",
        "-32768",
        "-32769",
        "2147483647",
        "2147483648",
        "-2147483648",
        "-2147483649",
        "4294967295",
        "4294967296",
        "0.5",
        "-0.1",
        "1/3",
        "1e100",
        "2^53",
        "2^63",
        "-2^63",
        "2^64",
        "1e-7",
        "3.14159",
        "1/0",
        "-1/0",
        "0/0",
        "1e15",
        "123456789012",
        "2^52 + 0.5"
    };
    private static final String[] STRINGS = {
        "\"\"",
        "\"a\"",
        "\"hello\"",
        "\"\\0\\1\\127\\128\\255\"",
        "\"/\\\\\\\"\\n\\t\"",
        "\"\\195\\164\"",
        "(\"x\"):rep(40)",
        "\"12\""
    };
    private static final String[] JSON = {
        "{",
        "}",
        "[",
        "]",
        ",",
        ":",
        "\"a\"",
        "\"b\\\\u00e4\"",
        "1",
        "-2.5e3",
        "true",
        "false",
        "null",
        " ",
        "nan",
        "inf",
        "0x1F",
        "\"",
        "\\\\",
        "tru",
        "-",
        "+1",
        "\"\\\\ud83d\\\\ude00\"",
        "\"\\\\ud83d\"",
        "\"\\\\x\"",
        "1e",
        "01",
        ".5",
        "\\0",
        "Infinity",
        "-nan",
        "'"
    };
    private static final String[] OPTIONS = {
        "b", "B", "h", "H", "l", "L", "i", "I", "i1", "I2", "i3", "i8", "I8", "f", "d", "s", "c3", "c0", "x", ">", "<",
        "!", "!4", "!3", " ", "i33", "z", "T", "I4c0"
    };
    private static final String[] BITS = {
        "arshift", "band", "bnot", "bor", "bswap", "bxor", "lshift", "rol", "ror", "rshift", "tobit", "tohex"
    };

    private final Random random;

    LibraryCalls(Random random) {
        this.random = random;
    }

    private String pick(String... options) {
        return options[random.nextInt(options.length)];
    }

    String next() {
        return switch (random.nextInt(12)) {
            case 0 -> "try(cjson.encode, " + value(3) + ")";
            case 1 -> "try(cjson.decode, \"" + json(3).replace("\"", "\\\"") + "\")";
            case 2 -> "try(cjson.decode, \"" + noise(JSON).replace("\"", "\\\"") + "\")";
            case 3 -> "try(function() return cjson.decode(cjson.encode(" + value(2) + ")) end)";
            case 4 -> "try(cmsgpack.pack, " + value(3) + ", " + value(1) + ")";
            case 5 -> "try(function() return cmsgpack.unpack(cmsgpack.pack(" + value(3) + ", " + value(1) + ")) end)";
            case 6 ->
                "try(cmsgpack."
                        + pick(
                                "unpack, " + bytes(),
                                "unpack_one, " + bytes() + ", " + random.nextInt(4),
                                "unpack_limit, " + bytes() + ", " + (random.nextInt(4) - 1) + ", " + random.nextInt(3))
                        + ")";
            case 7 ->
                "try(struct.pack, \"" + noise(OPTIONS) + "\", " + scalar() + ", " + scalar() + ", " + scalar() + ")";
            case 8 ->
                "try(struct.unpack, \"" + noise(OPTIONS) + "\", "
                        + pick(bytes(), "\"hello\\0world, this is a text\\0 and more\"")
                        + pick("", ", 3", ", 0", ", 100") + ")";
            case 9 -> "try(struct.size, \"" + noise(OPTIONS) + "\")";
            default ->
                "try(bit." + pick(BITS) + ", " + scalar()
                        + pick("", ", " + scalar(), ", " + random.nextInt(40) + ", " + scalar()) + ")";
        };
    }

    private String noise(String[] parts) {
        StringBuilder text = new StringBuilder();
        for (int i = random.nextInt(5); i >= 0; i--) {
            text.append(pick(parts));
        }
        return text.toString();
    }

    private String bytes() {
        StringBuilder text = new StringBuilder("\"");
        for (int i = random.nextInt(12); i >= 0; i--) {
            text.append(
                    String.format("\\%03d", random.nextBoolean() ? random.nextInt(256) : 0x80 + random.nextInt(0x80)));
        }
        return text.append('"').toString();
    }

    private String scalar() {
        return random.nextInt(4) == 0
                ? pick(STRINGS)
                : random.nextInt(12) == 0 ? pick("nil", "true", "{}") : pick(NUMBERS);
    }

    /** A table has at most one key that is a string, because the order of Redis depends on hashes. */
    private String value(int depth) {
        return switch (depth == 0 ? 0 : random.nextInt(7)) {
            case 0, 1, 2 -> pick(pick(NUMBERS), pick(STRINGS), "true", "false", "cjson.null", "nil");
            case 3 -> "{}";
            case 4 -> "{" + value(depth - 1) + ", " + value(depth - 1) + ", " + value(depth - 1) + "}";
            case 5 -> "{[" + pick(pick(STRINGS), "5", "1.5", "20", "-1", "2", "true") + "] = " + value(depth - 1) + "}";
            default -> "{" + value(depth - 1) + "}";
        };
    }

    private String json(int depth) {
        return switch (depth == 0 ? 0 : random.nextInt(5)) {
            case 0, 1 -> pick("1", "-0.5", "1e5", "\"a\"", "\"\\\\u0041\\\\n\"", "true", "null", "\"\"");
            case 2 -> "[" + json(depth - 1) + pick(", ", ",,", ",") + json(depth - 1) + pick("]", "]", "]", "", ",]");
            case 3 ->
                "{\"k\"" + pick(":", ":", " : ", "") + json(depth - 1) + pick(",", ", ") + "\"l\":" + json(depth - 1)
                        + pick("}", "}", "}", "]", ",}");
            default -> pick("[]", "{}", " [ ] ", "{ }");
        };
    }
}
