package io.raftkv.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(180)
class AdminServerTest {
    private final CompletableFuture<PageReply> pending = new CompletableFuture<>();
    private final CompletableFuture<EventStream> stream = new CompletableFuture<>();
    private final AdminServer server = start(Map.of(
            "/hello", (request, reply) -> reply.send(200, PageReply.TEXT, "hello " + request.get("name")),
            "/later", (request, reply) -> pending.complete(reply),
            "/events", (request, reply) -> stream.complete(reply.stream()),
            "/broken",
                    (request, reply) -> {
                        throw new IllegalStateException("broken page");
                    }));

    private static AdminServer start(Map<String, Page> pages) {
        try {
            return AdminServer.start("127.0.0.1", 0, pages);
        } catch (BindException e) {
            throw new AssertionError(e);
        }
    }

    @AfterEach
    void close() {
        server.close();
    }

    /** Sends a text and returns all that the server sends until it closes the connection. */
    private String exchange(String text) throws IOException {
        try (Socket socket = connect()) {
            send(socket, text);
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    private Socket connect() throws IOException {
        return new Socket(InetAddress.getLoopbackAddress(), server.port());
    }

    private static void send(Socket socket, String text) throws IOException {
        socket.getOutputStream().write(text.getBytes(StandardCharsets.ISO_8859_1));
    }

    private static String request(String method, String target) {
        return method + " " + target + " HTTP/1.1\r\nHost: test\r\nConnection: close\r\n\r\n";
    }

    @Test
    void servesPages() throws IOException {
        assertThat(exchange(request("GET", "/hello?name=J%C3%BCrgen&x")))
                .startsWith("HTTP/1.1 200 OK\r\n")
                .endsWith("\r\n\r\nhello Jürgen");
        assertThat(exchange(request("HEAD", "/hello")))
                .startsWith("HTTP/1.1 200 OK\r\n")
                .contains("content-length: 10")
                .endsWith("\r\n\r\n");
        assertThat(exchange(request("GET", "/other")))
                .startsWith("HTTP/1.1 404 ")
                .endsWith("there are: /broken /events /hello /later\n");
        assertThat(exchange(request("GET", "/broken"))).startsWith("HTTP/1.1 500 ");
    }

    @Test
    void repliesInTheOrderOfTheRequests() throws Exception {
        try (Socket socket = connect()) {
            send(socket, "GET /later HTTP/1.1\r\n\r\n" + request("GET", "/hello?name=2"));
            pending.get(30, TimeUnit.SECONDS).send(200, PageReply.TEXT, "first");
            pending.get().send(200, PageReply.TEXT, "ignored");
            assertThat(new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
                    .containsSubsequence("first", "HTTP/1.1 200", "hello 2")
                    .doesNotContain("ignored");
        }
    }

    @Test
    void streamsEventsUntilTheClientLeaves() throws Exception {
        CompletableFuture<Void> closed = new CompletableFuture<>();
        try (Socket socket = connect()) {
            send(socket, "GET /events HTTP/1.1\r\n\r\n");
            EventStream events = stream.get(30, TimeUnit.SECONDS);
            events.onClose(() -> closed.complete(null));
            events.send("a\nb");
            StringBuilder received = new StringBuilder();
            while (received.indexOf("data: a\ndata: b\n\n") < 0) {
                received.append((char) socket.getInputStream().read());
            }
            assertThat(received).contains("content-type: text/event-stream");
            assertThat(closed).isNotDone();
        }
        closed.get(30, TimeUnit.SECONDS);
    }

    @Test
    void refusesOtherMethodsAndInvalidRequests() throws IOException {
        assertThat(exchange(request("DELETE", "/hello"))).startsWith("HTTP/1.1 405 ");
        assertThat(exchange("POST /hello HTTP/1.1\r\nContent-Length: 5\r\n\r\n12345"))
                .isEmpty();
        assertThat(exchange("POST /hello HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n5\r\n12345\r\n"))
                .isEmpty();
        assertThat(exchange("nonsense\r\n")).startsWith("HTTP/1.1 400 ");
        assertThat(exchange("*1\r\n$4\r\nPING\r\n\r\n")).startsWith("-WRONGPORT ");
        assertThat(exchange("GET /%zz HTTP/1.1\r\n\r\n")).startsWith("HTTP/1.1 400 ");
        assertThat(exchange("GET /" + "a".repeat(5_000) + " HTTP/1.1\r\n\r\n")).startsWith("HTTP/1.1 400 ");
        assertThat(exchange("GET /hello HTTP/1.1\r\nX: " + "a".repeat(9_000) + "\r\n\r\n"))
                .startsWith("HTTP/1.1 400 ");
        assertThat(exchange(request("GET", "/hello?name=1"))).endsWith("hello 1");
    }

    @Test
    void idleClientsCannotKeepOthersAway() throws IOException {
        List<Socket> idle = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            idle.add(connect());
            send(idle.get(i), "GET /hel");
        }
        assertThat(exchange(request("GET", "/hello?name=1"))).endsWith("hello 1");
        assertThat(idle.get(0).getInputStream().read()).isEqualTo(-1);
        for (Socket socket : idle) {
            socket.close();
        }
    }

    @Test
    void namesTheAddressThatIsTaken() {
        assertThatThrownBy(() -> AdminServer.start("127.0.0.1", server.port(), Map.of()))
                .isInstanceOf(BindException.class)
                .hasMessageContaining("127.0.0.1:" + server.port());
    }
}
