package io.raftkv.testkit;

import java.io.IOException;
import java.nio.charset.StandardCharsets;

/**
 * Checks that a program is installed. A test that needs one has the tag {@code full}. It fails without the program, because a skipped
 * test would leave the build green.
 *
 * <p>Threads: any.
 */
public final class Tools {
    private Tools() {}

    /** Fails unless redis-server 7.0 is installed. The replies of other versions differ. */
    public static void requireRedis() {
        require(" v=7.0.", "redis-server", "--version");
    }

    /** Fails unless the output of a command contains {@code version}. */
    public static void require(String version, String... command) {
        String found;
        try {
            Process process =
                    new ProcessBuilder(command).redirectErrorStream(true).start();
            found = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException missing) {
            found = "no such program";
        }
        if (!found.contains(version)) {
            throw new AssertionError("this test needs '" + version.strip() + "' from '" + String.join(" ", command)
                    + "', but found: " + found.strip() + "; .ci/install installs what -Pfull needs");
        }
    }
}
