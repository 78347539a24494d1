package io.raftkv.system.life;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.system.harness.Run;
import io.raftkv.testkit.FreePorts;
import io.raftkv.testkit.Peer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Asks Redis and Valkey for their directives and values, and gives them to a node. */
@Tag("full")
class DirectivesIT {
    private static final Pattern NAME = Pattern.compile("(?<=\0)[a-z]+(-[a-z0-9]+)+(?=\0)");
    private static final Pattern RANGE = Pattern.compile("between (-?\\d+) and (\\d+)");
    private static final Pattern CHOICES = Pattern.compile("(?:one of the following: |Use ')([^']*)");

    /** Redis shows these with a value that its own files cannot have, or a probe would change its sockets or files. */
    private static final Pattern NOT_PROBED = Pattern.compile("replicaof|slaveof|bind.*|dir|requirepass|(.*-)?port");

    /** Clients that rely on this login would get the rights of another user. */
    private static final Set<String> REFUSED = Set.of("--tls-auth-clients-user=URI");

    @TempDir
    Path folder;

    @ParameterizedTest
    @EnumSource(names = {"REDIS_6", "REDIS_8", "VALKEY_9"})
    void aNodeAcceptsEachDefaultBoundAndChoice(Peer peer) throws IOException {
        List<List<String>> options = new ArrayList<>();
        try (Redis redis = new Redis(peer.program(), folder.resolve("redis"), FreePorts.next())) {
            redis.start(new RedisConf());
            try (Client client = new Client(redis.port)) {
                defaults(client, peer)
                        .forEach((name, value) -> options.add(Stream.concat(Stream.of(value), otherValues(client, name))
                                .map(each -> "--" + name + "=" + each)
                                .filter(option -> !REFUSED.contains(option))
                                .toList()));
            }
        }
        assertThat(options).hasSizeGreaterThan(100);
        int rounds = options.stream().mapToInt(List::size).max().orElseThrow();
        for (int round = 0; round < rounds; round++) {
            List<String> line = new ArrayList<>(List.of("node", "init", "--dir=" + folder));
            for (List<String> ofName : options) {
                line.add(ofName.get(round % ofName.size()));
            }
            Run.with("", line.toArray(String[]::new)).succeeded();
        }
    }

    /** CONFIG GET shows a hidden directive only by its full name, so the texts of the program are tried too. */
    private static Map<String, String> defaults(Client client, Peer peer) throws IOException {
        Stream<String> texts = NAME.matcher(Files.readString(Path.of(peer.program()), ISO_8859_1))
                .results()
                .map(MatchResult::group);
        Map<String, String> defaults = new TreeMap<>();
        Stream.concat(Stream.of("*"), texts).forEach(pattern -> {
            List<String> pairs = client.list("CONFIG", "GET", pattern);
            for (int i = 0; i < pairs.size(); i += 2) {
                defaults.put(pairs.get(i), pairs.get(i + 1));
            }
        });
        defaults.keySet().removeIf(NOT_PROBED.asMatchPredicate());
        return defaults;
    }

    /** The refusal of a wrong value names the right ones. */
    private static Stream<String> otherValues(Client client, String name) {

        for (String wrong : List.of("-9", "0")) {

            if (client.send("CONFIG", "SET", name, wrong) instanceof Client.Refusal refusal) {
                Matcher range = RANGE.matcher(refusal.text());
                Matcher choices = CHOICES.matcher(refusal.text());
                if (range.find()) {
                    return Stream.of(range.group(1), range.group(2));
                } else if (choices.find()) {
                    return Stream.of(choices.group(1).split(", "));
                }
            }
        }
        return Stream.empty();
    }
}
