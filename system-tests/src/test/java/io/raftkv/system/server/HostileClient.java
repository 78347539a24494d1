package io.raftkv.system.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.config.HostPort;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import io.raftkv.system.harness.RoutingClient;
import io.raftkv.testkit.Patience;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;

/**
 * Sends random arguments to every command of a server, which it reads with COMMAND. The same seed sends the same requests.
 */
final class HostileClient {
    private static final int REQUESTS_PER_COMMAND = 24;
    private static final int MAX_MORE_ARGUMENTS = 4;
    /** Commands that correctly end a server. */
    private static final Set<String> ENDS_THE_SERVER = Set.of("shutdown");

    /** Arguments that are valid for many commands, so that some requests reach the replicated state. */
    private static final List<byte[]> LIKELY = new ArrayList<>();

    private static final List<byte[]> ARGUMENTS = new ArrayList<>();

    static {
        texts("0", "1", "1", "2", "3", "9223372036854775807", "1/1", ":9", "::1:9", "LocalHost:9", "kv", "worker-1");
        LIKELY.addAll(ARGUMENTS);
        texts("", " ", "\0", "\r\n", "a b\nserver x", "worker-1", "%s%n{}", "*", "-", "\u0130", "\uD83D\uDE00");
        texts("-1", "0", "1", "1", "2", "3", "5", "42", "999", "65535", "65536", "2147483648", "1/1", "1/1,2/1", "ab");
        texts("9223372036854775807", "-9223372036854775808", "99999999999999999999", "1e9", "0x10", "NaN");
        texts(":9", ":9", "::1:9", "[::1]:9", "LocalHost:9", "a:9,b:9", ":0", "a b:1", "x:", ":99999", "[:9", "::::9");
        texts("kv", "kv", "EPOCH", "FENCE", "FORCE", "MATCH", "COUNT", "NX", "GET", "{", "{}", "{a}b");
        ARGUMENTS.add(new byte[] {(byte) 0xff, (byte) 0xfe, (byte) 0xc0, 0});
        ARGUMENTS.add(new byte[70_000]);
        ARGUMENTS.add("x".repeat(70_000).getBytes(StandardCharsets.UTF_8));
    }

    private final RoutingClient clients;
    private final HostPort server;
    private final Random random;
    private final Map<String, Integer> arities = new TreeMap<>();
    /** Commands that may wait for their keys. */
    private final Set<String> blocking = new HashSet<>();

    private long sent;

    HostileClient(RoutingClient clients, HostPort server, long seed) {
        this.clients = clients;
        this.server = server;
        random = new Random(seed);
    }

    private static void texts(String... texts) {
        Arrays.stream(texts).forEach(text -> ARGUMENTS.add(text.getBytes(StandardCharsets.UTF_8)));
    }

    /** Sends the requests; each must get a reply or a closed connection. Returns the number of requests. */
    long attack() throws Exception {
        for (RespValue row : clients.ask(server, "COMMAND").asList()) {
            arities.put(row.asList().get(0).asText(), (int) row.asList().get(1).asLong());
            if (row.asList().get(2).asList(RespValue::asText).contains("blocking")) {
                blocking.add(row.asList().get(0).asText());
            }
        }
        arities.keySet().removeAll(ENDS_THE_SERVER);
        for (String command : arities.keySet()) {
            if (blocking.contains(command)) {
                attackAndLeave(command);
            } else {
                attack(command, subcommands(command));
            }
            if (command.equals("monitor") || command.endsWith("subscribe")) {
                RespClient listener = clients.client(server); // It receives messages among its replies.
                listener.close();
                await().until(() -> !listener.isOpen());
            } else if (command.equals("client")) {
                // CLIENT PAUSE lets all others wait, and CLIENT KILL may have closed this connection. Coordinators have
                // no pause.
                clients.call(server, "CLIENT", "UNPAUSE");
            }
        }
        return sent;
    }

    /** Sends a command that may wait for its keys, and closes the connection if it does. */
    private void attackAndLeave(String command) throws Exception {
        try (RoutingClient watcher = new RoutingClient()) {
            for (int i = 0; i < REQUESTS_PER_COMMAND; i++) {
                RespClient client = clients.client(server);
                byte[][] request = request(command);
                CompletableFuture<RespValue> reply = client.send(request);
                sent++;
                await(shown(request)).until(() -> reply.isDone() || isBlocked(watcher));
                if (!reply.isDone()) {
                    client.close();
                    await(shown(request)).until(() -> !client.isOpen() && !isBlocked(watcher));
                }
            }
        }
    }

    private boolean isBlocked(RoutingClient watcher) throws Exception {
        return !watcher.ask(server, "INFO", "clients").asText().contains("blocked_clients:0\r\n");
    }

    private List<byte[]> subcommands(String command) throws Exception {
        // The last request may have closed the connection behind its reply. This one lets the client notice that.
        clients.tryAsk(server, "PING");
        RespValue help = clients.ask(server, command, "HELP");
        if (!(help instanceof RespValue.Array lines)) {
            return List.of();
        }
        return lines.items().stream()
                .filter(line -> line instanceof RespValue.Simple || line instanceof RespValue.Bulk)
                .map(RespValue::asText)
                .filter(line -> !line.isEmpty() && Character.isUpperCase(line.charAt(0)))
                .map(line -> line.split(" ")[0].getBytes(StandardCharsets.UTF_8))
                .toList();
    }

    private void attack(String command, List<byte[]> subcommands) throws Exception {
        RespClient client = clients.client(server);
        List<byte[][]> requests = new ArrayList<>();
        List<CompletableFuture<RespValue>> replies = new ArrayList<>();
        for (int i = 0; i < REQUESTS_PER_COMMAND; i++) {
            byte[][] request = command.equals("req") ? numbered() : request(command);
            if (!subcommands.isEmpty() && request.length > 1 && random.nextBoolean()) {
                request[1] = subcommands.get(random.nextInt(subcommands.size()));
            }
            requests.add(request);
            replies.add(client.send(request));
            sent++;
        }
        if (command.endsWith("subscribe")) {
            // These commands have messages in place of replies. So only the end of the connection shows that all
            // requests were read.
            requests.add(new byte[][] {"QUIT".getBytes(StandardCharsets.UTF_8)});
            replies.add(client.send("QUIT"));
        }
        for (int i = 0; i < replies.size(); i++) {
            try {
                Patience.get(replies.get(i));
            } catch (ExecutionException e) {
                assertThat(client.isOpen()).as("%s", e).isFalse();
            } catch (java.util.concurrent.TimeoutException e) {
                throw new AssertionError("no reply to " + shown(requests.get(i)), e);
            }
        }
        if (command.endsWith("subscribe")) {
            await().until(() -> !client.isOpen());
        }
    }

    private byte[][] request(String command) {
        int arity = arities.get(command);
        int least = Math.abs(arity) - 1;
        int count = random.nextInt(8) == 0 ? random.nextInt(least + 2) : least;
        if (arity < 0) {
            count += random.nextInt(MAX_MORE_ARGUMENTS);
        }
        byte[][] request = new byte[1 + count][];
        request[0] = command.getBytes(StandardCharsets.UTF_8);
        List<byte[]> arguments = random.nextInt(3) == 0 ? ARGUMENTS : LIKELY;
        for (int i = 1; i < request.length; i++) {
            request[i] = arguments.get(random.nextInt(arguments.size()));
        }
        return request;
    }

    /** Wraps a command of the coordinator in a numbered request. */
    private byte[][] numbered() {
        List<String> names = List.copyOf(arities.keySet());
        byte[][] inner = request(names.get(random.nextInt(names.size())));
        byte[][] request = new byte[inner.length + 4][];
        String[] words = {"REQ", "ab", Integer.toString(random.nextInt(1_000)), Integer.toString(random.nextInt(100))};
        for (int i = 0; i < words.length; i++) {
            request[i] = words[i].getBytes(StandardCharsets.UTF_8);
        }
        System.arraycopy(inner, 0, request, words.length, inner.length);
        return request;
    }

    private static String shown(byte[][] request) {
        return Arrays.stream(request)
                .map(arg -> new String(arg, 0, Math.min(30, arg.length), StandardCharsets.UTF_8))
                .toList()
                .toString();
    }
}
