package io.raftkv.cli.console;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds arguments that Java could not decode. It puts U+FFFD in place of their bytes, which would change a key or a value. */
public final class Arguments {
    private Arguments() {}

    /** Returns why the arguments of this process are not those that were given, or null. */
    public static @Nullable String problemOf(Stream<String> args) {
        if (args.noneMatch(argument -> argument.contains("\uFFFD"))) {
            return null;
        } else if (!"UTF-8".equals(System.getProperty("sun.jnu.encoding"))) {
            return "an argument has characters beyond ASCII, and Java finds no locale with UTF-8; install C.UTF-8";
        }
        try {
            Files.readString(Path.of("/proc/self/cmdline"));
            return null;
        } catch (IOException notUtf8) {
            return "an argument is not UTF-8; pass such bytes as \"\\xff\" on the input of raftkv shell";
        }
    }
}
