package io.raftkv.system.server;

import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.raftkv.testkit.Tools;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.net.http.WebSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** A Chromium without a window, which a test controls by the DevTools protocol. */
final class Browser implements AutoCloseable {
    private static final Duration LONGEST = Duration.ofSeconds(60);
    private static final ObjectMapper JSON = new ObjectMapper();

    private final Process process;
    private final WebSocket socket;
    private final BlockingQueue<String> replies = new LinkedBlockingQueue<>();
    private int lastId;

    /** Opens an address in a window that is 1280 pixels wide. */
    Browser(Path folder, String address) throws Exception {
        List<String> command = new ArrayList<>(List.of(
                "chromium",
                "--headless",
                "--window-size=1280,800",
                "--remote-debugging-port=0",
                "--disable-gpu",
                "--no-first-run",
                "--disable-background-networking",
                "--disable-component-update",
                "--disable-sync",
                "--disable-breakpad",
                "--user-data-dir=" + folder));
        if (System.getProperty("user.name").equals("root")) {
            command.add("--no-sandbox"); // Chromium does not start as root otherwise.
        }
        command.add(address);
        Tools.require("Chromium", "chromium", "--version");
        process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .start();
        Path port = folder.resolve("DevToolsActivePort");
        await().atMost(LONGEST)
                .until(() -> Files.exists(port) && Files.readAllLines(port).size() == 2);
        HttpClient http = HttpClient.newHttpClient();
        URI targets = URI.create("http://127.0.0.1:" + Files.readAllLines(port).get(0) + "/json/list");
        HttpRequest list = HttpRequest.newBuilder(targets).build();
        JsonNode page = await().atMost(LONGEST)
                .until(
                        () -> JSON.readTree(
                                        http.send(list, BodyHandlers.ofString()).body())
                                .path(0),
                        JsonNode::isObject);
        socket = http.newWebSocketBuilder()
                .buildAsync(URI.create(page.get("webSocketDebuggerUrl").asText()), new Listener())
                .join();
    }

    private final class Listener implements WebSocket.Listener {
        private final StringBuilder text = new StringBuilder();

        @Override
        public CompletionStage<?> onText(WebSocket from, CharSequence part, boolean isLast) {
            text.append(part);
            if (isLast) {
                replies.add(text.toString());
                text.setLength(0);
            }
            from.request(1);
            return null;
        }
    }

    /** Returns the value of a JavaScript expression as text. */
    String evaluate(String expression) throws Exception {
        int id = ++lastId;
        Map<String, Object> request = Map.of(
                "id", id, "method", "Runtime.evaluate", "params", Map.of("expression", "String(" + expression + ")"));
        socket.sendText(JSON.writeValueAsString(request), true).join();
        while (true) {
            String reply = replies.poll(LONGEST.toSeconds(), TimeUnit.SECONDS);
            JsonNode message = JSON.readTree(String.valueOf(reply));
            if (message.path("id").asInt() == id) {
                return message.at("/result/result/value").asText();
            }
        }
    }

    /** Waits until the page shows a text. */
    void awaitText(String text) {
        await().atMost(LONGEST).until(() -> evaluate("document.body.innerText"), shown -> shown.contains(text));
    }

    /** Writes a text into the field with this name. */
    void type(String field, String text) throws Exception {
        evaluate("document.querySelector('[name=" + field + "]').value = " + JSON.writeValueAsString(text));
    }

    /** Clicks on the first button or link with this text. */
    void click(String text) throws Exception {
        String found = "[...document.querySelectorAll('button, a')].find(e => e.innerText.trim() === "
                + JSON.writeValueAsString(text) + ")";
        // At once, because the page may replace the element at any time.
        String clicked = "(e => !!e && (e.click(), true))(" + found + ")";
        await().atMost(LONGEST).until(() -> evaluate(clicked).equals("true"));
    }

    @Override
    public void close() {
        socket.abort();
        // All of them write to the folder, which the test deletes next.
        List<ProcessHandle> all = Stream.concat(process.descendants(), Stream.of(process.toHandle()))
                .toList();
        all.forEach(ProcessHandle::destroyForcibly);
        all.forEach(handle -> handle.onExit().join());
    }
}
