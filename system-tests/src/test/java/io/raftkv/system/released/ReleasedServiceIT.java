package io.raftkv.system.released;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.service.RaftService;
import io.raftkv.system.harness.Build;
import io.raftkv.testkit.FreePorts;
import io.raftkv.testkit.Releases;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Continues the {@link ServiceProgram} of each release. */
@Tag("full")
class ReleasedServiceIT {
    private static final String FILE = "service.zip";

    private final String address = "127.0.0.1:" + FreePorts.next();

    @TempDir
    Path folder;

    static Stream<String> releases() {
        return Releases.commits().stream().filter(commit -> Releases.level(commit) >= 5);
    }

    @ParameterizedTest
    @MethodSource("releases")
    void aMemberContinuesAndPassesItsStateToANewOne(String commit) throws Exception {
        Zip.unpack(Releases.file(commit, FILE), folder);
        try (RaftService old = ServiceProgram.start(folder.resolve("member"), address);
                RaftService added = ServiceProgram.start(folder.resolve("new"), "127.0.0.1:" + FreePorts.next());
                var client = ServiceProgram.connect(address)) {
            client.admin().add(addressOf(old)); // The record has another address.
            assertThat(client.submit(1L).get()).isEqualTo(ServiceProgram.SUM + 1);
            client.admin().add(addressOf(added));
            client.admin().moveLeader(addressOf(added));
            assertThat(client.submit(1L).get()).isEqualTo(ServiceProgram.SUM + 2);
        }
    }

    @ParameterizedTest
    @MethodSource("releases")
    void anExportFoundsAService(String commit) throws Exception {
        Zip.unpack(Releases.file(commit, FILE), folder);
        try (RaftService member = ServiceProgram.start(folder.resolve("new"), address);
                var client = ServiceProgram.connect(addressOf(member))) {
            client.admin().found(folder.resolve("export"));
            assertThat(client.submit(1L).get()).isEqualTo(ServiceProgram.EXPORTED_SUM + 1);
        }
    }

    private static String addressOf(RaftService member) {
        return "127.0.0.1:" + member.port();
    }

    @Test
    @EnabledIfSystemProperty(named = "record", matches = ".+")
    void record() throws Exception {
        String commit = System.getProperty("record");
        Path member = folder.resolve("member");
        List<Path> classes = new ArrayList<>(Jars.own(Build.of(commit)));
        classes.add(Path.of("target", "test-classes"));
        Jars.run(
                classes,
                ServiceProgram.class.getName(),
                member.toString(),
                folder.resolve("export").toString(),
                address);
        assertThat(member).isDirectoryRecursivelyContaining("glob:**.snap");
        Zip.pack(folder, Releases.file(commit, FILE));
    }
}
