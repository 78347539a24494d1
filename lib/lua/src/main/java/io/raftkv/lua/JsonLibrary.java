package io.raftkv.lua;

import java.util.function.Function;

/**
 * The library {@code cjson}.
 *
 * <p>Threads: all.
 */
final class JsonLibrary {
    private JsonLibrary() {}

    /** Creates the shared library, whose settings belong to the run. */
    static LuaTable create(LuaGlobals globals) {
        return fill(globals.library(), call -> call.run.json);
    }

    private static LuaTable fill(Library library, Function<LuaCall, JsonOptions> settings) {
        return library.add("encode", call -> new JsonEncoder(call, settings.apply(call)).encode())
                .add("decode", call -> new JsonDecoder(call, settings.apply(call)).decode())
                .add("encode_sparse_array", call -> sparseArray(call, settings.apply(limit(call, 3))))
                .add("encode_max_depth", call -> {
                    JsonOptions options = settings.apply(limit(call, 1));
                    options.encodeDepth = JsonOptions.integer(call, 1, options.encodeDepth, 1, Integer.MAX_VALUE);
                    return (double) options.encodeDepth;
                })
                .add("decode_max_depth", call -> {
                    JsonOptions options = settings.apply(limit(call, 1));
                    options.decodeDepth = JsonOptions.integer(call, 1, options.decodeDepth, 1, Integer.MAX_VALUE);
                    return (double) options.decodeDepth;
                })
                .add("encode_number_precision", call -> {
                    JsonOptions options = settings.apply(limit(call, 1));
                    options.precision = JsonOptions.integer(call, 1, options.precision, 1, 14);
                    return (double) options.precision;
                })
                .add("encode_keep_buffer", call -> {
                    JsonOptions options = settings.apply(limit(call, 1));
                    options.keepBuffer = JsonOptions.bool(call, 1, options.keepBuffer);
                    return options.keepBuffer;
                })
                .add("encode_invalid_numbers", call -> {
                    JsonOptions options = settings.apply(limit(call, 1));
                    options.encodeInvalidNumbers = JsonOptions.option(call, 1, options.encodeInvalidNumbers, true);
                    return JsonOptions.shown(options.encodeInvalidNumbers);
                })
                .add("decode_invalid_numbers", call -> {
                    JsonOptions options = settings.apply(limit(call, 1));
                    options.decodeInvalidNumbers = JsonOptions.bool(call, 1, options.decodeInvalidNumbers);
                    return options.decodeInvalidNumbers;
                })
                .add("new", JsonLibrary::copy)
                .add("null", LuaGlobals.NULL)
                .add("_NAME", LuaString.of("cjson"))
                .add("_VERSION", LuaString.of("2.1.0"))
                .table();
    }

    /** Creates a library with settings of its own. */
    private static LuaTable copy(LuaCall call) {
        JsonOptions options = new JsonOptions();
        return fill(new Library(call.run.table(), body -> LuaFunction.capturing(call.run, body)), any -> options);
    }

    private static LuaCall limit(LuaCall call, int arguments) {
        if (call.count() > arguments) {
            throw call.badArgument(arguments + 1, "found too many arguments");
        }
        return call;
    }

    private static Object sparseArray(LuaCall call, JsonOptions options) {
        options.convertSparse = JsonOptions.bool(call, 1, options.convertSparse);
        options.sparseRatio = JsonOptions.integer(call, 2, options.sparseRatio, 0, Integer.MAX_VALUE);
        options.sparseSafe = JsonOptions.integer(call, 3, options.sparseSafe, 0, Integer.MAX_VALUE);
        return new Object[] {options.convertSparse, (double) options.sparseRatio, (double) options.sparseSafe};
    }
}
