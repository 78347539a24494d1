package io.raftkv.system.released;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.EventLoopGroup;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import io.raftkv.testkit.Patience;
import io.raftkv.transfer.text.ArgumentSplitter;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Sends commands that are written as in the shell, and waits for their replies. */
final class Connection implements AutoCloseable {
    private final RespClient client;

    Connection(EventLoopGroup loops, int port) throws Exception {
        this(loops, port, RespClient.Options.DEFAULT);
    }

    Connection(EventLoopGroup loops, int port, RespClient.Options options) throws Exception {
        client = Patience.get(RespClient.connect(loops, "127.0.0.1", port, options));
    }

    /** Returns the reply, which may be an error. */
    RespValue ask(String line) throws Exception {
        return Patience.get(send(line));
    }

    /** Returns the reply, which must be no error. */
    RespValue call(String line) throws Exception {
        return checked(line, ask(line));
    }

    /** Like {@link #call(String)}, for a command that is split already. */
    RespValue call(List<String> words) throws Exception {
        String shown = words.get(0) + (words.get(0).equals("EVAL") ? " " + words.get(1) : "");
        return checked(shown, Patience.get(client.send(words.toArray(String[]::new))));
    }

    /** Sends all lines before it reads the replies, none of which may be an error. */
    List<RespValue> pipeline(List<String> lines) throws Exception {
        List<CompletableFuture<RespValue>> sent = lines.stream().map(this::send).toList();
        List<RespValue> replies = new ArrayList<>();
        for (int i = 0; i < lines.size(); i++) {
            replies.add(checked(lines.get(i), Patience.get(sent.get(i))));
        }
        return replies;
    }

    private CompletableFuture<RespValue> send(String line) {
        return client.send(ArgumentSplitter.split(line.getBytes(UTF_8)).toArray(byte[][]::new));
    }

    private static RespValue checked(String line, RespValue reply) {
        assertThat(reply.isError()).withFailMessage(() -> line + ": " + reply).isFalse();
        return reply;
    }

    @Override
    public void close() {
        client.close();
    }
}
