package io.raftkv.lua;

import io.raftkv.testkit.Tools;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

/** Runs programs that print, with this interpreter or with the original one. */
final class ScriptOutput {
    static final long STEPS = 1L << 40;

    private ScriptOutput() {}

    /** Returns what a program prints, and its error at the end. */
    static String ofThisInterpreter(String program, String chunk) {
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        LuaGlobals globals = new LuaGlobals();
        globals.set("print", LuaFunction.of(call -> {
            for (int i = 1; i <= call.count(); i++) {
                LuaString text = (LuaString) BaseLibrary.toString(call.run, call.get(i));
                output.writeBytes(i == 1 ? new byte[0] : new byte[] {'\t'});
                for (int j = 0; j < text.length() && text.bytes[j] != 0; j++) {
                    output.write(text.bytes[j]);
                }
            }
            output.write('\n');
            return LuaCall.NO_VALUES;
        }));
        LuaRun run = new LuaRun(globals, STEPS, STEPS);
        try {
            run.call(LuaScript.compile(program.getBytes(StandardCharsets.ISO_8859_1), chunk));
        } catch (LuaError e) {
            output.writeBytes(("error: " + e.getMessage() + "\n").getBytes(StandardCharsets.ISO_8859_1));
        }
        return output.toString(StandardCharsets.ISO_8859_1);
    }

    /** Returns what a program prints with lua5.1. */
    static String ofLua51(String program, Path folder) throws IOException, InterruptedException {
        Tools.require("Lua 5.1", "lua5.1", "-v");
        Path file = folder.resolve("program.lua");
        Path output = folder.resolve("output");
        Files.write(file, program.getBytes(StandardCharsets.ISO_8859_1));
        Process process = new ProcessBuilder("lua5.1", file.getFileName().toString())
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        if (!process.waitFor(20, TimeUnit.SECONDS)) {
            process.destroyForcibly();
            throw new IllegalStateException("lua5.1 did not end the program within 20 s");
        }
        return Files.readString(output, StandardCharsets.ISO_8859_1);
    }
}
