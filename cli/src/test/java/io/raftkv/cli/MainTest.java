package io.raftkv.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.callback.CoordinatorException;
import io.raftkv.cli.console.ExitCode;
import io.raftkv.transfer.text.FailureText;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MainTest {
    @Test
    void listsTheCommandsIfNoneIsNamed() {
        Run run = Run.with("");
        assertThat(run.code()).isEqualTo(ExitCode.USAGE);
        assertThat(run.err()).contains("coordinator", "server", "shell", "ctl", "bench", "dev", "version");
        assertThat(run.out()).isEmpty();
    }

    @Test
    void helpsOnRequestOnStandardOutput() {
        Run run = Run.with("", "--help");
        assertThat(run.code()).isZero();
        assertThat(run.out()).contains("Usage: raftkv");
    }

    @ParameterizedTest
    @ValueSource(strings = {"coordinator", "server", "shell", "ctl", "bench", "dev", "version"})
    void helpsOnEachCommand(String command) {
        Run run = Run.with("", command, "--help");
        assertThat(run.code()).isZero();
        assertThat(run.out()).contains("raftkv " + command);
    }

    @ParameterizedTest
    @ValueSource(strings = {"version", "--version", "-v"})
    void printsItsVersion(String habit) {
        assertThat(Run.with("", habit).out()).startsWith("raftkv ").contains("Java");
    }

    @Test
    void helpIsACommandToo() {
        assertThat(Run.with("", "help")).isEqualTo(Run.with("", "--help"));
        assertThat(Run.with("", "help", "server")).isEqualTo(Run.with("", "server", "--help"));
    }

    @Test
    void asksWhetherALikeCommandWasMeant() {
        Run run = Run.with("", "serve");
        assertThat(run.code()).isEqualTo(ExitCode.USAGE);
        assertThat(run.err()).startsWith("raftkv: unknown command 'serve'; did you mean 'server'?\nCommands: ");
        assertThat(Run.with("", "status").err()).contains("did you mean 'raftkv ctl status'?");
        assertThat(Run.with("", "x".repeat(100_000)).err()).doesNotContain("did you mean");
    }

    @Test
    void answersWrongUsageWithAHint() {
        assertThat(Run.with("", "ctl", "--bogus"))
                .isEqualTo(new Run(2, "", "raftkv ctl: Unknown option: '--bogus'\nTry: raftkv ctl --help\n"));
        assertThat(Run.with("", "nonsense").code()).isEqualTo(2);
        assertThat(Run.with("", "bench", "--clients", "0").code()).isEqualTo(2);
        assertThat(Run.with("", "dev", "-n", "0").err()).contains("1 to 9 servers");
    }

    @Test
    void namesFileAndTroubleOfABadConfiguration() {
        Run run = Run.with("", "coordinator", "/nowhere/RaftServer1.xml");
        assertThat(run.code()).isEqualTo(2);
        assertThat(run.err()).contains("/nowhere/RaftServer1.xml");
        assertThat(Run.with("", "server").err()).contains("--listen");
        assertThat(Run.with("", "coordinator", "--listen", ":0").err())
                .isEqualTo("raftkv: --cluster-size: is missing; allowed: a whole number from 1 to 9\n");
        assertThat(Run.with("", "coordinator", "--listen", "nohost", "--cluster-size", "1")
                        .err())
                .contains("--listen", "nohost");
    }

    @Test
    void saysWhatIsWrongWithADataFolder(@TempDir Path folder) throws Exception {
        Path file = Files.createFile(folder.resolve("file"));
        Run run = Run.with("", "server", "--listen", "127.0.0.1:0", "--data", file.toString());
        assertThat(run.code()).isEqualTo(1);
        assertThat(run.err()).isEqualTo("raftkv: " + file + ": is a file where a folder is needed\n");
    }

    @Test
    void namesTheRemedyIfTheCoordinatorHasNoLeader() {
        String code = CoordinatorException.NO_LEADER;
        assertThat(FailureText.of(new CoordinatorException(code, "no reply to QUERY", false)))
                .isEqualTo("NOLEADER no reply to QUERY. Start a majority of the coordinator nodes."
                        + " ctl status shows the cluster meanwhile");
    }

    @ParameterizedTest
    @ValueSource(strings = {"ctl help", "ctl status --help", "shell HELP GET"})
    void helpLooksForNoCluster(String line) {
        assertThat(Run.with("", line.split(" ")).err()).isEmpty();
    }
}
