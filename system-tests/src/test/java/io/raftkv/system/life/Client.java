package io.raftkv.system.life;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.testkit.Patience;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import redis.clients.jedis.ClientSetInfoConfig;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.exceptions.JedisDataException;

/** A connection to Redis or a node. Each character of a text stands for one byte. */
final class Client implements AutoCloseable {
    record Refusal(String text) {}

    private final Jedis jedis;

    Client(int port) {
        jedis = new Jedis(
                "127.0.0.1",
                port,
                DefaultJedisClientConfig.builder()
                        .timeoutMillis((int) Patience.LIMIT.toMillis())
                        .serverDefaultProtocol()
                        .clientSetInfoConfig(ClientSetInfoConfig.DISABLED)
                        .build());
    }

    /** Connects as the default user, with whichever password is in force. */
    static Client admin(int port) {
        Client client = new Client(port);
        if (RedisConf.PASSWORDS.stream().noneMatch(password -> client.accepts("AUTH", "default", password))) {
            client.close();
            throw new AssertionError("the default user has none of its passwords at port " + port);
        }
        return client;
    }

    /** Returns a text, a number, a list, null or a {@link Refusal}. */
    Object send(Object... command) {
        byte[][] words = Stream.of(command)
                .map(word -> word.toString().getBytes(ISO_8859_1))
                .toArray(byte[][]::new);
        try {
            return decode(jedis.sendCommand(() -> words[0], Arrays.copyOfRange(words, 1, words.length)));
        } catch (JedisDataException e) {
            return decode(e);
        }
    }

    private static Object decode(Object reply) {
        if (reply instanceof byte[] bytes) {
            return new String(bytes, ISO_8859_1);
        } else if (reply instanceof List<?> items) {
            return items.stream().map(Client::decode).toList();
        }
        return reply instanceof JedisDataException error ? new Refusal(error.getMessage()) : reply;
    }

    boolean accepts(Object... command) {
        return !(send(command) instanceof Refusal);
    }

    /** Returns the reply to a command that must succeed. */
    Object call(Object... command) {
        Object reply = send(command);
        assertThat(reply).as("%s", List.of(command)).isNotInstanceOf(Refusal.class);
        return reply;
    }

    List<String> list(Object... command) {
        return ((List<?>) call(command)).stream().map(String::valueOf).toList();
    }

    String setting(String name) {
        List<String> pair = list("CONFIG", "GET", name);
        assertThat(pair).as("CONFIG GET %s", name).hasSize(2);
        return pair.get(1);
    }

    @Override
    public void close() {
        jedis.close();
    }
}
