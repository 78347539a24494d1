package io.raftkv.kvserver.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.testkit.LargeCommand;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** Runs the cases of {@code large-commands.txt} on one server. */
final class LargeClient implements AutoCloseable {
    /** Redis cannot pass more than 8,000 arguments to a function of Lua. */
    static final int REPETITIONS_IN_SCRIPTS = 1_000;

    private final RawClient client;
    private final ReplyDigests digests;

    /** A request, and the line that it was made from. */
    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    record Call(LargeCommand line, byte[][] args) {}

    /**
     * What a case has done.
     *
     * @param replies the digest of each reply
     * @param data digests of the keys that a case may change
     * @param nanos until the first byte of each reply, or of the one reply to a unit
     */
    record Outcome(List<String> replies, List<String> data, List<Long> nanos) {}

    LargeClient(String server, int port) throws IOException {
        client = new RawClient(server, port, 2);
        client.waitUpTo(Duration.ofMinutes(10)); // With a million elements, Redis too needs many seconds for a unit.
        digests = new ReplyDigests(client.input());
    }

    /** Creates the shared values. */
    void fill(List<LargeCommand> lines) throws IOException {
        for (LargeCommand line : lines) {
            for (byte[][] command : line.expand(line.size(), 10_000, this::dump)) {
                RawReply reply = client.exchange(List.<byte[][]>of(command)).get(0);
                assertThat(reply.isError()).as("%s: %s", line.text(), reply).isFalse();
            }
        }
    }

    String dump(String key) {
        try {
            return client.call("DUMP", key).text();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Runs a case, and deletes what it has stored. */
    Outcome run(List<Call> calls, Wrapping wrapping) throws IOException {
        List<String> replies = new ArrayList<>();
        List<Long> nanos = new ArrayList<>();
        if (wrapping == Wrapping.ALONE) {
            for (Call call : calls) {
                nanos.add(send(List.<byte[][]>of(call.args)));
                replies.add(digests.read(call.line.marks()));
            }
        } else {
            nanos.add(send(wrapping.requests(calls.stream().map(Call::args).toList())));
            if (digests.peek() == '*') {
                digests.readLine();
                for (Call call : calls) {
                    replies.add(digests.read(call.line.marks()));
                }
            } else {
                replies.add(digests.read(Set.of()));
            }
        }
        return new Outcome(replies, List.of(take("{1}a"), take("{1}b")), nanos);
    }

    /** Waits for the first byte of the last reply, and returns the time until then in ns. */
    private long send(List<byte[][]> requests) throws IOException {
        long start = System.nanoTime();
        client.send(requests);
        for (int i = 1; i < requests.size(); i++) {
            assertThat(digests.read(Set.of())).startsWith("+");
        }
        digests.peek();
        return System.nanoTime() - start;
    }

    /** Deletes a key, and returns a digest of its value and its deadline. */
    private String take(String key) throws IOException {
        String value =
                switch (client.call("TYPE", key).text()) {
                    case "list" -> digest("", "LRANGE", key, "0", "-1");
                    case "hash" -> digest("pairs", "HGETALL", key);
                    case "set" -> digest("unordered", "SMEMBERS", key);
                    case "zset" -> digest("", "ZRANGE", key, "0", "-1", "WITHSCORES");
                    case "stream" -> digest("", "XRANGE", key, "-", "+") + digest("", "XINFO", "GROUPS", key);
                    default -> digest("", "GET", key);
                };
        return value + " until " + client.call("PEXPIRETIME", key) + ", deleted " + client.call("UNLINK", key);
    }

    private String digest(String mark, String... command) throws IOException {
        client.send(List.<byte[][]>of(RawClient.command(command)));
        return digests.read(Set.of(mark));
    }

    @Override
    public void close() throws IOException {
        client.close();
    }
}
