package io.raftkv.system.released;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.raft.Bytes;
import io.raftkv.system.harness.Build;
import io.raftkv.testing.TestingCoordinator;
import io.raftkv.testkit.Releases;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs a service that was compiled against a release with the present libraries. {@link ReleasedProgramsIT} runs the released ones. */
@Tag("full")
class ReleasedCallbacksIT {
    @TempDir
    Path folder;

    @Test
    void theClassesOfAServiceRunUnchanged() throws Exception {
        List<String> commits = new ArrayList<>(List.of(Releases.FIRST));
        commits.addAll(Releases.commits());
        Set<Bytes> tested = new HashSet<>();
        for (String commit : commits) {
            Path classes = folder.resolve(commit);
            Jars.compile(commit, CallbackProgram.class, classes);
            Path compiled = classes.resolve(CallbackProgram.class.getName().replace('.', '/') + ".class");
            if (tested.add(Bytes.wrap(Files.readAllBytes(compiled)))) {
                assertThat(run(classes).lines().filter(line -> line.startsWith("> ")))
                        .as(commit)
                        .containsExactly(
                                "> 127.0.0.1:9000 has joined",
                                "> leads",
                                "> is not elected",
                                "> [127.0.0.1:9000] [127.0.0.1:9000]",
                                "> 127.0.0.1:9000 has left",
                                "> epoch 1 has ended",
                                "> leads");
            }
        }
    }

    private String run(Path classes) throws Exception {
        try (TestingCoordinator coordinator = TestingCoordinator.start()) {
            Path hosts = Files.writeString(
                    folder.resolve("hosts.xml"),
                    "<hosts><host><ip>" + coordinator.addresses() + "</ip></host></hosts>");
            return Jars.run(
                    Jars.with(Jars.own(Build.PRESENT), classes), CallbackProgram.class.getName(), hosts.toString());
        }
    }
}
