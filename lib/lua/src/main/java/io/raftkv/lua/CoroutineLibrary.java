package io.raftkv.lua;

import org.jspecify.annotations.Nullable;

/**
 * The library {@code coroutine}.
 *
 * <p>Threads: all.
 */
final class CoroutineLibrary {
    private CoroutineLibrary() {}

    static LuaTable create(LuaGlobals globals) {
        return globals.library()
                .add("create", CoroutineLibrary::create)
                .add("resume", CoroutineLibrary::resume)
                .add("running", call -> call.run.coroutine)
                .add("status", call -> coroutine(call).status().text)
                .add("wrap", CoroutineLibrary::wrap)
                .add("yield", Coroutine::suspend)
                .table();
    }

    private static Coroutine create(LuaCall call) {
        if (call.get(1) instanceof Closure function) {
            return new Coroutine(call.run, function);
        }
        throw call.badArgument(1, "Lua function expected");
    }

    private static Coroutine coroutine(LuaCall call) {
        if (call.get(1) instanceof Coroutine coroutine) {
            return coroutine;
        }
        throw call.badArgument(1, "coroutine expected");
    }

    private static Object resume(LuaCall call) {
        Coroutine coroutine = coroutine(call);
        try {
            @Nullable Object[] results = coroutine.resume(call.from(2));
            @Nullable Object[] all = new Object[results.length + 1];
            all[0] = true;
            System.arraycopy(results, 0, all, 1, results.length);
            return all;
        } catch (LuaError e) {
            return new Object[] {false, e.value()};
        }
    }

    private static Object wrap(LuaCall call) {
        Coroutine coroutine = create(call);
        LuaFunction.Body resume = next -> {
            try {
                return coroutine.resume(next.from(1));
            } catch (LuaError e) {
                LuaString message = Operations.toText(e.value());
                throw message == null ? e : new LuaError(Operations.concat(next.run, next.run.position(1), message));
            }
        };
        return LuaFunction.capturing(call.run, resume, coroutine);
    }
}
