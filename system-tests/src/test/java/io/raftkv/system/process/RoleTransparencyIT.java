package io.raftkv.system.process;

import static io.raftkv.system.harness.Processes.patiently;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.raftkv.system.harness.Build;
import io.raftkv.system.harness.Processes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs each script of a table twice: with {@code raftkv lock} in front of its program, and without. In a script, {@code "$@"} is that prefix,
 * and {@code $TOP} is the process that a user would signal after {@code exec}. Needs bash and the programs of util-linux and coreutils.
 */
@Tag("full")
@Tag("soak")
class RoleTransparencyIT {
    private static final String FUNCTIONS = """
            export TOP=$$ AWAIT='await() { until [ -e "$1" ]; do sleep 0.02 & wait; done; }'
            eval "$AWAIT"
            """;

    private static Processes cluster;

    @BeforeAll
    static void start(@TempDir Path folder) {
        cluster = new Processes(folder, 1, 0, 1);
        cluster.startCoordinators();
        cluster.awaitCoordinator();
    }

    @AfterAll
    static void stop() {
        cluster.killAll();
    }

    static Stream<Arguments> table() {
        return Stream.of(
                arguments("environment", 0, "", """
                        given=("PATH=$PATH" "JAVA_HOME=$JAVA_HOME" archive=/backup folder=f home=h lib=l jar=j self=s flags= LC_ALL=C
                            a.b=$'it\\'s\\n\\xff $x' 1-2=3 IFS=: OPTIND=7 PWD=/nowhere _JAVA_SR_SIGNUM=40)
                        env -i "${given[@]}" "$@" env -0 | grep -zav ^RAFTKV_TOKEN= | sort -z | diff -a - <(printf '%s\\0' "${given[@]}" | sort -z)
                        """),
                arguments("options for Java", 0, "-XX:+UseG1GC -verbose:gc -Xmx1k\n", """
                        export JAVA_TOOL_OPTIONS=-XX:+UseG1GC JDK_JAVA_OPTIONS=-verbose:gc _JAVA_OPTIONS=-Xmx1k
                        "$@" sh -c 'echo $JAVA_TOOL_OPTIONS $JDK_JAVA_OPTIONS $_JAVA_OPTIONS'
                        """),
                arguments("arguments, folder and mask", 0, "same\n0027\n ff 7c 7c 2d 2d 7c 2a 7c 0a 7c\n", """
                        umask 027
                        echo '[ "$PWD" = "$1" ] && echo same; shift; umask; printf "%s|" "$@" | od -An -tx1' > a=b
                        chmod +x a=b
                        "$@" ./a=b "$PWD" $'\\xff' '' -- '*' $'\\n'
                        """),
                arguments("descriptors", 0, "in\nx\n0 1 12 2 3 63 9\nerror\nbefore\nthree\nafter\nnine\n", """
                        exec 3> three 9> nine 12< /dev/null
                        echo before >&3
                        echo in | "$@" sh -c 'cat - $0; (ls /proc/$$/fd > open); echo three >&3; echo nine >&9; echo error >&2' <(echo x) 2> error
                        echo after >&3
                        echo $(LC_ALL=C sort open); cat error three nine
                        """),
                arguments("closed pipe", 141, "y\n", """
                        set -o pipefail
                        "$@" yes | head -1
                        """),
                arguments("ignored signals", 0, "Blk 0000000\nIgn 0001003\n", """
                        trap '' HUP INT PIPE
                        "$@" grep -E '^Sig(Blk|Ign)' /proc/self/status | sed -E 's/Sig(...).*(.{7})/\\1 \\2/'
                        """),
                arguments("signals arrive once", 3, "HUP INT QUIT USR1 USR2 ALRM WINCH TERM ".repeat(2) + "USR1 ", """
                        exec "$@" sh -c 'eval "$AWAIT"
                            all="HUP INT QUIT USR1 USR2 ALRM WINCH TERM"
                            for s in $all; do trap "printf \\"$s \\"; : > $s.got" $s; done
                            send() { kill -s $1 $2; await $1.got; rm $1.got; }
                            for s in $all; do send $s $TOP; done
                            for s in $all; do send $s 0; done
                            send USR1 $TOP
                            exit 3'
                        """),
                arguments("SIGTERM spares the present step", 0, "step done\nstopping\n", """
                        exec "$@" sh -c 'eval "$AWAIT"
                            trap ": > got" TERM
                            (await got; echo step done) &
                            kill $TOP
                            until wait; do :; done
                            echo stopping'
                        """),
                arguments("death by a signal", 138, "", """
                        exec "$@" sh -c 'kill -s USR1 $TOP; exec sleep 600'
                        """),
                arguments("child in the background", 0, "LAST WORDS\n", """
                        "$@" bash -c 'exec > >(tr a-z A-Z); echo last words' | cat
                        """),
                arguments("terminal, Ctrl-Z and Ctrl-C", 130, "read one\nstopped 148\nread two\n", """
                        cat > program <<'END'
                        [ -t 0 ] && [ -t 1 ] && read -r line && echo "read $line" >> log
                        : > first
                        read -r line < /dev/tty && echo "read $line" >> log
                        : > second
                        exec sleep 600
                        END
                        cat > session <<END
                        set -m
                        bash -c '"\\$@" sh program; echo the script goes on >> log' - ${@@Q}
                        echo "stopped \\$?" >> log
                        : > stopped
                        fg
                        END
                        { echo one; await first; printf '\\032'; await stopped; echo two; await second; printf '\\003'; await over; } |
                            { SHELL=/bin/sh script -qec 'exec bash session' /dev/null > screen; code=$?; : > over; cat log; exit $code; }
                        """));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("table")
    void aProgramBehavesAsWithoutRaftkv(String name, int code, String output, String script, @TempDir Path folder)
            throws IOException {
        Outcome expected = new Outcome(code, output);
        assertThat(run(script, folder.resolve("without"), List.of()))
                .as("without raftkv")
                .isEqualTo(expected);
        String launcher = Build.PRESENT.home().resolve("bin/raftkv").toString();
        List<String> lock = List.of(launcher, "lock", "--coordinators", cluster.coordinators(), name, "--");
        assertThat(run(script, folder.resolve("with"), lock)).isEqualTo(expected);
    }

    private record Outcome(int code, String output) {}

    private static Outcome run(String script, Path folder, List<String> prefix) throws IOException {
        Path output = Files.createDirectory(folder).resolve("output");
        List<String> command =
                new ArrayList<>(List.of("setsid", "env", "--default-signal", "bash", "-c", FUNCTIONS + script, "-"));
        command.addAll(prefix);
        Process process = new ProcessBuilder(command)
                .directory(folder.toFile())
                .redirectInput(Path.of("/dev/null").toFile())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            patiently().until(() -> !process.isAlive());
            return new Outcome(process.exitValue(), Files.readString(output));
        } finally {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly();
        }
    }
}
