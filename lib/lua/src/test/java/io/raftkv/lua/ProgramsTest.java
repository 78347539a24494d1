package io.raftkv.lua;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Compares the output of programs with that of lua5.1. */
@Tag("full")
class ProgramsTest {
    private static final int BATCHES = 8;
    private static final int PROGRAMS = 500;

    /** Hides addresses, and keeps strings short that loops would double again and again. */
    private static final String PRELUDE = """
            local function plain(v, ...)
              if type(v) == "table" or type(v) == "function" then v = type(v) end
              if select("#", ...) == 0 then return v end
              return v, plain(...)
            end
            function show(...) print(select("#", ...), plain(...)) end
            function cut(s) return type(s) == "string" and s:sub(1, 24) or s end
            function run(number, text)
              g1, g2, g3 = nil, nil, nil
              print("program " .. number)
              local f, e = loadstring(text, "=p")
              if f then show(pcall(f)) else print(e) end
            end
            """;

    @TempDir
    Path folder;

    static Stream<Path> corpus() throws IOException, URISyntaxException {
        return Files.list(Path.of(ProgramsTest.class.getResource("/programs").toURI()))
                .sorted();
    }

    @ParameterizedTest
    @MethodSource("corpus")
    void printsTheSame(Path file) throws Exception {
        String program = Files.readString(file, StandardCharsets.ISO_8859_1);
        assertThat(ScriptOutput.ofThisInterpreter(program, "@program.lua"))
                .isEqualTo(ScriptOutput.ofLua51(program, folder));
    }

    @Test
    void generatedProgramsPrintTheSame() throws Exception {
        long first = Long.getLong("lua.seed", 1);
        for (long seed = first; seed < first + BATCHES; seed++) {
            StringBuilder programs = new StringBuilder(PRELUDE);
            ProgramGenerator generator = new ProgramGenerator(new Random(seed));
            for (int i = 1; i <= PROGRAMS; i++) {
                programs.append("run(")
                        .append(i)
                        .append(", [==[")
                        .append(generator.program())
                        .append("]==])\n");
            }
            // The position of an overflow depends on the calls around the program.
            String overflow = "p:\\d+: C stack overflow";
            String expected = ScriptOutput.ofLua51(programs.toString(), folder).replaceAll(overflow, "overflow");
            String actual = ScriptOutput.ofThisInterpreter(programs.toString(), "@program.lua")
                    .replaceAll(overflow, "overflow");
            if (!actual.equals(expected)) {
                assertThat(firstDifference(actual, programs.toString(), expected))
                        .as("-Dlua.seed=%d", seed)
                        .isEmpty();
            }
        }
    }

    @Test
    void numbersHaveTheSameText() throws Exception {
        Random random = new Random(Long.getLong("lua.seed", 1));
        StringBuilder program =
                new StringBuilder("local function p(x) print(x, ('%.3g %.17g %.2f %e'):format(x, x, x, x)) end\n");
        for (int i = 0; i < 10_000; i++) {
            double value =
                    switch (random.nextInt(5)) {
                        case 0 -> Double.longBitsToDouble(random.nextLong());
                        case 1 -> random.nextInt(2_000_000) / 1000.0;
                        case 2 -> (random.nextLong(1L << 48) + 0.5) / Math.pow(10, random.nextInt(20));
                        case 3 -> Math.pow(10, random.nextInt(40) - 20);
                        default -> random.nextDouble() * Math.pow(10, random.nextInt(30) - 12);
                    };
            program.append("p(").append(Double.isFinite(value) ? value : 0.1).append(")\n");
        }
        String[] expected = ScriptOutput.ofLua51(program.toString(), folder).split("\n");
        String[] actual = ScriptOutput.ofThisInterpreter(program.toString(), "@program.lua")
                .split("\n");
        assertThat(actual).containsExactly(expected);
    }

    /** Returns the first program with another output, and both outputs. */
    private static String firstDifference(String actual, String programs, String expected) {
        String[] ours = actual.split("(?=program \\d+\n)");
        String[] theirs = expected.split("(?=program \\d+\n)");
        for (int i = 0; i < theirs.length; i++) {
            if (i >= ours.length || !ours[i].equals(theirs[i])) {
                int from = programs.indexOf("run(" + (i + 1) + ",");
                int to = programs.indexOf("run(" + (i + 2) + ",");
                return programs.substring(from, to < 0 ? programs.length() : to)
                        + firstLine(theirs[i], i < ours.length ? ours[i] : "");
            }
        }
        return "more output than lua5.1";
    }

    private static String firstLine(String expected, String actual) {
        String[] theirs = expected.split("\n", -1);
        String[] ours = actual.split("\n", -1);
        int i = 0;
        while (i < theirs.length - 1 && i < ours.length - 1 && theirs[i].equals(ours[i])) {
            i++;
        }
        return "lua5.1: " + theirs[i] + "\nhere:   " + ours[i];
    }
}
