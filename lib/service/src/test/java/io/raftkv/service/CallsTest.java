package io.raftkv.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.net.SocketIo;
import io.raftkv.net.tls.CertificateBuilder;
import io.raftkv.net.tls.IssuedCertificate;
import io.raftkv.raft.transport.netty.NettyTransport;
import io.raftkv.resp.RespClient;
import io.raftkv.testkit.Patience;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Commands and queries, from careful and careless clients. */
@Timeout(120)
class CallsTest {
    @TempDir
    Path folder;

    private Members members;

    @BeforeEach
    void prepare() {
        members = new Members(folder);
    }

    @AfterEach
    void close() throws IOException {
        members.close();
    }

    @Test
    void eachCommandIsExecutedOnceWhileLeadersStop() throws IOException {
        var client = members.found(1, 2, 3);
        List<CompletableFuture<String>> replies = new ArrayList<>();
        for (int leader = 1; leader <= 3; leader++) {
            client.admin().moveLeader(members.address(leader));
            IntStream.range(0, 1500).forEach(i -> replies.add(client.submit("note " + replies.size())));
            members.stop(leader);
            members.start(leader);
            await().until(() -> client.admin().status().stream()
                    .allMatch(member -> member.problem().isEmpty()));
            await().ignoreExceptions().untilAsserted(() -> IntStream.rangeClosed(1, 3)
                    .forEach(i -> client.admin().moveLeader(members.address(i))));
        }

        assertThat(replies.stream().map(CompletableFuture::join).distinct()).hasSize(4500);
        assertThat(client.query("count").join()).isEqualTo("4500");
        await().until(() -> members.notes(1).notes.equals(members.notes(2).notes));
    }

    @Test
    void mistakesOfCodecsAndQueriesFailOneCall() throws IOException {
        var client = members.found(1);

        assertThat(Members.failure(client.submit("unprintable")))
                .hasMessageContaining("could not encode")
                .returns(false, ServiceException::mayHaveHappened);
        assertThat(Members.failure(client.submit("malformed")))
                .hasMessageContaining("could not decode a command")
                .returns(false, ServiceException::mayHaveHappened);
        assertThat(Members.failure(client.query("malformed")))
                .returns(ServiceException.REFUSED, ServiceException::code);
        assertThat(Members.failure(client.query("reply never"))).hasMessageContaining("NumberFormatException");
        assertThat(Members.failure(client.query("reply badly"))).hasMessageContaining("the codec of the replies");
        assertThat(Members.failure(client.submit("reply badly")))
                .hasMessageContaining("executed once, but the codec of the replies")
                .returns(true, ServiceException::mayHaveHappened);

        assertThat(client.submit("reply null").join()).isNull();
        assertThat(client.query("all").join()).isEqualTo("reply badly,reply null");
    }

    @Test
    void theLargestValuesPassAndLargerOnesAreRefused() throws IOException {
        var client = members.found(1);

        assertThat(client.submit("x".repeat(Wire.MAX_BYTES)).join()).isEqualTo("1");
        assertThat(Members.failure(client.submit("x".repeat(Wire.MAX_BYTES + 1))))
                .hasMessageContaining("above the limit");
        assertThat(Members.failure(client.query("reply " + (Wire.MAX_BYTES + 1))))
                .hasMessageContaining("above the limit");
        List<CompletableFuture<Integer>> lengths = IntStream.range(0, 6)
                .mapToObj(i -> client.submit("reply " + Wire.MAX_BYTES).thenApply(String::length))
                .toList();
        assertThat(lengths).allSatisfy(length -> assertThat(length.join()).isEqualTo(Wire.MAX_BYTES));
        assertThat(client.query("count").join()).isEqualTo("7");
    }

    @Test
    void badRequestsGetErrorsAndStopNothing() throws Exception {
        var client = members.found(1);
        List<String> names = List.of(
                "open",
                "submit",
                "query",
                "close",
                "status",
                "meet",
                "found",
                "add",
                "lead",
                "locate",
                "move",
                "download",
                "upload",
                "?");
        List<String> values =
                List.of("", "0", "1", "-1", "9".repeat(30), "notes", "VOTER", "a:0", "*1\r\n:1\r\n", "malformed", "\0");
        Random random = new Random(1);
        EventLoopGroup loops = SocketIo.newLoops(1, new DefaultThreadFactory("test"));
        try (RespClient raw = Patience.get(
                RespClient.connect(loops, "127.0.0.1", members.service(1).port(), RespClient.Options.DEFAULT))) {
            for (int i = 0; i < 3000; i++) {
                String[] request = new String[1 + random.nextInt(6)];
                Arrays.setAll(
                        request,
                        at -> at == 0
                                ? names.get(random.nextInt(names.size()))
                                : values.get(random.nextInt(values.size())));
                assertThat(Patience.get(raw.send(request)).toString())
                        .as("%s", List.of(request))
                        .doesNotContain("internal error");
            }
            assertThat(Patience.get(raw.send("SUBMIT", "1", "1", "1", "1", "x".repeat(9 << 20)))
                            .errorMessage())
                    .startsWith("ERR");
            assertThat(Patience.get(raw.send("SUBMIT", "7", "1", "1", "1", "x")).errorMessage())
                    .endsWith("versions [1], not 7");
        } finally {
            loops.shutdownGracefully(0, 1, TimeUnit.SECONDS);
        }
        for (byte first : new byte[] {'*', 0x16, NettyTransport.FIRST_BYTE}) {
            try (Socket socket = new Socket("127.0.0.1", members.service(1).port())) {
                socket.getOutputStream().write(first);
                socket.getOutputStream().write("no frame\r\n".getBytes(StandardCharsets.UTF_8));
                assertThat(socket.getInputStream().read()).as("an error").isNotNegative();
            }
        }
        assertThat(client.submit("reply 2").join()).isEqualTo("xx");
    }

    @Test
    void aClientOpensAnotherSessionAfterItsOwnHasEnded() throws Exception {
        var client = members.found(1);
        client.submit("a").join();
        try (Socket socket = new Socket("127.0.0.1", members.service(1).port())) {
            BufferedReader replies =
                    new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8));
            socket.getOutputStream().write("OPEN\r\n".getBytes(StandardCharsets.UTF_8));
            long own = Long.parseLong(replies.readLine().substring(1));
            // The ids of the first sessions differ only in their last bits.
            for (int bits = 0; bits < 64; bits++) {
                socket.getOutputStream().write(("CLOSE " + (own ^ bits) + "\r\n").getBytes(StandardCharsets.UTF_8));
                assertThat(replies.readLine()).isNotEmpty();
            }
            socket.getOutputStream().write(("SUBMIT 1 " + own + " 1 1 x\r\n").getBytes(StandardCharsets.UTF_8));
            assertThat(replies.readLine()).startsWith("-NOSESSION");
        }
        assertThat(client.submit("b").join()).isEqualTo("2");
    }

    @Test
    void callbacksMayBlockAndClose() throws IOException {
        var client = members.found(1);

        assertThat(client.submit("a")
                        .thenApply(reply -> client.submit("b").join())
                        .join())
                .isEqualTo("2");
        client.submit("c").thenRun(client::close).join();
        assertThat(Members.failure(client.submit("d"))).returns(ServiceException.CLOSED, ServiceException::code);
    }

    @Test
    void aStateMachineMayCloseItsMember() throws Exception {
        var client = members.found(1);
        members.notes(1).onApply =
                note -> assertThatCode(members.service(1)::close).doesNotThrowAnyException();

        client.submit("a");
        members.service(1).awaitEnd();
        members.start(1);
        assertThat(client.query("all").join()).isEqualTo("a");
    }

    @Test
    void anExceptionOfACommandStopsTheMemberAndTellsItsProgram() throws IOException {
        var client = members.found(1);
        members.notes(1).onApply = note -> {
            throw new ArithmeticException("as asked");
        };

        client.submit("a");
        assertThatThrownBy(members.service(1)::awaitEnd).hasMessageContainingAll("has stopped", "as asked");
        assertThat(client.admin().status()).singleElement().returns(MemberStatus.State.STOPPED, MemberStatus::state);
    }

    @Test
    void theTimeOutNamesEachObstacle() throws IOException {
        members.start(1);
        members.start(2, new Codecs<>("other", 1, Codec.TEXT, Codec.TEXT, Codec.TEXT), builder -> builder);
        var client = members.client(Members::impatient, 1, 2, 3);

        await().untilAsserted(() -> assertThat(Members.failure(client.submit("a")))
                .hasMessageContainingAll(
                        "belongs to no service yet",
                        "a member of other, not of notes",
                        "refused the connection",
                        "was not executed"));
    }

    @Test
    @Tag("full")
    void aPeerKeyKeepsOthersOut() throws IOException {
        Path key = folder.resolve("peers.pem");
        IssuedCertificate certificate = CertificateBuilder.named("members").selfSigned();
        Files.writeString(key, certificate.pem());
        members.start(1, Notes.CODECS, builder -> builder.peerKey(key));
        members.start(2, Notes.CODECS, builder -> builder.peerKey(key));
        var client = members.client(builder -> builder.peerKey(key), 1, 2);
        var stranger = members.client(Members::impatient, 1);

        client.admin().found();
        assertThat(client.submit("a").join()).isEqualTo("1");
        await().untilAsserted(
                        () -> assertThat(Members.failure(stranger.submit("b"))).hasMessageContaining("only TLS"));
    }

    @Test
    @Tag("full")
    void theLeaderServesTheQueriesOfALateMember() throws IOException {
        var client = members.found(1);
        members.start(2);
        client.admin().addReadOnly(members.address(2));
        var reader =
                members.client(builder -> builder.queryAt(members.address(2)).timeout(Duration.ofSeconds(8)), 2);
        reader.admin().status();
        CompletableFuture<Void> resumed = new CompletableFuture<>();
        members.notes(2).onApply = note -> resumed.join();
        try {
            client.submit("a").join();
            // The time limit of the test ends these queries if each one waits for member 2.
            for (int i = 0; i < 100; i++) {
                assertThat(reader.query("all").join()).isEqualTo("a");
            }
        } finally {
            resumed.complete(null);
        }
        members.notes(2).notes.add("from member 2");
        await().until(() -> reader.query("all").join().contains("from member 2"));
    }
}
