package io.raftkv.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.raft.EntryInfo;
import io.raftkv.service.Codec;
import io.raftkv.service.Codecs;
import io.raftkv.service.RaftService;
import io.raftkv.service.RaftServiceClient;
import io.raftkv.service.SmallServiceMachine;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code raftkv service}, with members in this process. */
@Timeout(120)
class ServiceCommandTest {
    private static final Codecs<Long, Long, Long> CODECS = new Codecs<>("sum", 1, Codec.LONG, Codec.LONG, Codec.LONG);

    @TempDir
    Path folder;

    private final List<RaftService> members = new ArrayList<>();

    private static final class Sum implements SmallServiceMachine<Long, Long, Long> {
        private long sum;

        @Override
        public Long apply(EntryInfo entry, Long number) {
            sum += number;
            return sum;
        }

        @Override
        public Long query(Long unused) {
            return sum;
        }

        @Override
        public void save(DataOutputStream out) throws IOException {
            out.writeLong(sum);
        }

        @Override
        public void restore(DataInputStream in) throws IOException {
            sum = in.readLong();
        }
    }

    @AfterEach
    void close() throws IOException {
        for (RaftService member : members) {
            member.close();
        }
    }

    private String start() throws IOException {
        RaftService member = RaftService.builder(new Sum(), CODECS)
                .listen("127.0.0.1:0")
                .dataFolder(folder.resolve("member-" + members.size()))
                .start();
        members.add(member);
        return "127.0.0.1:" + member.port();
    }

    private static Run service(String... args) {
        return Run.with("", Stream.concat(Stream.of("service"), Stream.of(args)).toArray(String[]::new));
    }

    private static String output(String... args) {
        Run run = service(args);
        assertThat(run.code()).as(run.err()).isZero();
        return run.out();
    }

    private static long add(String address, long number) throws IOException {
        try (var client = RaftServiceClient.connect(address, CODECS)) {
            return client.submit(number).join();
        }
    }

    @Test
    void anOperatorFoundsChangesAndRestoresAService() throws IOException {
        String first = start();
        String second = start();
        String reader = start();
        String file = folder.resolve("export").toString();

        assertThat(service("status", first))
                .returns(1, Run::code)
                .extracting(Run::out)
                .asString()
                .contains("waiting");
        assertThat(output("found", first)).contains("founded");
        assertThat(output("found", first)).contains("nothing was changed");
        assertThat(add(first, 7)).isEqualTo(7);
        output("add", first, second);
        output("add", first, reader, "--read-only");
        output("lead", first, second);
        output("remove", second, first);
        assertThat(output("status", reader))
                .containsPattern(second + ".* leader")
                .contains("read-only")
                .doesNotContain(first);

        output("snapshot", reader);
        output("export", reader, file);
        String copy = start();
        output("found", copy, "--from", file);
        assertThat(add(copy, 1)).isEqualTo(8);
    }

    @Test
    void mistakesEndWithOneLine() throws IOException {
        String member = start();
        output("found", member);

        assertThat(service("remove", member, member))
                .returns(1, Run::code)
                .extracting(Run::err)
                .asString()
                .contains("last voter")
                .hasLineCount(1);
        assertThat(service("found", member, "--from", folder.resolve("missing").toString())
                        .err())
                .contains("missing")
                .hasLineCount(1);
        assertThat(service("status", "no address").code()).isEqualTo(2);
    }
}
