package io.raftkv.cli.role;

import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;

/**
 * Reads what Linux shows of a process in /proc. All texts are empty on other systems, and after the end of the process.
 *
 * <p>Threads: any; no state.
 */
final class ProcFiles {
    // Fields of the file stat, counted from the end of the command's name. See proc(5).
    private static final int STATE = 0;
    private static final int GROUP = 2;
    private static final int THREADS = 17;

    private ProcFiles() {}

    /** Returns a file with one character for each byte. */
    static String read(long pid, String file) {
        // No interrupt disturbs this kind of stream.
        try (InputStream in = new FileInputStream("/proc/" + pid + "/" + file)) {
            return new String(in.readAllBytes(), StandardCharsets.ISO_8859_1);
        } catch (IOException absent) {
            return "";
        }
    }

    /** Returns the entries NAME=VALUE with which the process was started. */
    static List<String> environment(long pid) {
        return Stream.of(read(pid, "environ").split("\0"))
                .filter(entry -> entry.indexOf('=') > 0)
                .toList();
    }

    static String group(long pid) {
        return stat(pid, GROUP);
    }

    /** The state alone is that of the first thread. */
    static boolean isZombie(long pid) {
        return stat(pid, STATE).equals("Z") && stat(pid, THREADS).equals("1");
    }

    private static String stat(long pid, int field) {
        String stat = read(pid, "stat");
        return stat.isEmpty() ? "" : stat.substring(stat.lastIndexOf(')') + 2).split(" ")[field];
    }
}
