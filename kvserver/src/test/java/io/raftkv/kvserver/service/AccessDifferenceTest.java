package io.raftkv.kvserver.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.kvserver.service.CommandGrammar.Form;
import io.raftkv.kvserver.service.CommandGrammar.Generated;
import io.raftkv.protocol.KvCommands;
import io.raftkv.resp.CommandSpec;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compares users and their rights with those of Redis. */
@Tag("full")
class AccessDifferenceTest {
    private static final Pattern WORD = Pattern.compile("\"([^\"]*)\"|\\S+");
    /** Wrong numbers of keys, which both servers refuse later with an error. */
    private static final Pattern WRONG_NUMBER = Pattern.compile("\"? \\d+\"| [+0]\\d| \"?\\d+( \"|[a-z])");

    private static final int USERS = Integer.getInteger("access.users", 150);
    private static final int COMMANDS = 60;

    /** Several clients talk to one server. */
    private static final String CONVERSATION = """
            admin: ACL WHOAMI
            admin: ACL LIST
            admin: ACL USERS
            admin: ACL GETUSER default
            admin: ACL GETUSER nobody
            admin: ACL SETUSER alice
            admin: ACL LIST
            admin: ACL SETUSER alice on >secret ~a* %R~r* %W~w* +get +set +mget +copy +sort
            admin: ACL GETUSER alice
            admin: ACL SETUSER alice (+publish &news) "(+hget ~h" "%R~x)"
            admin: ACL GETUSER alice
            admin: ACL LIST
            admin: ACL SETUSER alice +nosuch
            admin: ACL SETUSER alice -get|x
            admin: ACL SETUSER alice +config|nosuch
            admin: ACL SETUSER alice +config|get|x
            admin: ACL SETUSER alice ~a "~ b"
            admin: ACL SETUSER alice %X~a
            admin: ACL SETUSER alice %~a
            admin: ACL SETUSER alice (on)
            admin: ACL SETUSER alice (+get
            admin: ACL SETUSER alice foo
            admin: ACL SETUSER alice +@nosuch
            admin: ACL SETUSER "a b"
            admin: ACL SETUSER
            admin: ACL SETUSER carl allkeys ~a
            admin: ACL SETUSER carl allchannels &a
            admin: ACL DELUSER default
            admin: ACL DELUSER
            admin: ACL LOAD
            admin: ACL SAVE
            admin: ACL CAT nosuch
            admin: ACL CAT a b
            admin: ACL GENPASS 0
            admin: ACL GENPASS 4097
            admin: ACL GENPASS x
            admin: ACL GENPASS 1 2
            admin: ACL LOG x
            admin: ACL LOG 1 2
            admin: ACL nosuch
            admin: ACL
            admin: ACL DRYRUN nobody get a
            admin: ACL DRYRUN alice nosuch a
            admin: ACL DRYRUN alice get
            admin: ACL DRYRUN alice config nosuch
            admin: ACL DRYRUN alice get a
            admin: ACL DRYRUN alice get w
            admin: ACL DRYRUN alice del a
            admin: ACL DRYRUN alice publish other m
            alice: AUTH x
            alice: AUTH alice x
            alice: AUTH a b c
            alice: HELLO 3 AUTH alice x
            alice: HELLO 3 AUTH nobody x
            alice: HELLO 3 AUTH alice
            alice: AUTH alice secret
            alice: ACL WHOAMI
            alice: GET a1
            alice: GET b1
            alice: SET r1 x
            alice: SET w1 x
            alice: SET w1 x GET
            alice: COPY r1 w2
            alice: COPY w1 r2
            alice: MGET a1 r1 b1
            alice: SORT a1 BY "w*"
            alice: SORT a1 BY nosort GET #
            alice: DEL a1
            alice: CONFIG GET x
            alice: CONFIG SET
            alice: NOSUCH
            alice: PUBLISH news m
            alice: PUBLISH other m
            alice: SUBSCRIBE news
            alice: HGET h f
            alice: HGET a1 f
            admin: ACL SETUSER alice +multi +exec +watch +eval +evalsha +eval_ro
            alice: MULTI
            alice: SET a1 1
            alice: DEL a1
            alice: EXEC
            alice: MULTI
            alice: SET a1 1
            alice: SET b1 1
            alice: EXEC
            alice: MULTI
            alice: SET a1 1
            alice: GET a1
            alice: EXEC
            alice: WATCH b1
            alice: WATCH a1
            alice: EVAL "return redis.call('get', 'a1')" 0
            alice: EVAL "return redis.call('get', 'b1')" 0
            alice: EVAL "return redis.call('del', 'a1')" 0
            alice: EVAL "return redis.call('publish', 'other', 'm')" 0
            alice: EVAL "return redis.pcall('set', KEYS[1], ARGV[1])" 1 a2 v
            alice: EVAL "return redis.pcall('set', KEYS[1], ARGV[1])" 1 b2 v
            alice: EVAL "return redis.pcall('set', ARGV[1], ARGV[1])" 0 b2
            alice: EVAL "return {redis.acl_check_cmd('get', 'a1'), redis.acl_check_cmd('get', 'b1')}" 0
            alice: EVAL "return redis.acl_check_cmd('nosuch', 'a1')" 0
            alice: EVAL_RO "return redis.call('set', 'a1', 1)" 0
            alice: EVAL "return 1" 1
            alice: EVALSHA ffffffffffffffffffffffffffffffffffffffff 0
            alice: EVAL "return redis.call('sort', 'a1', 'by', 'w*')" 0
            admin: ACL LOG
            admin: ACL LOG 2
            admin: ACL LOG RESET
            admin: ACL LOG
            admin: ACL SETUSER bob on nopass +subscribe +psubscribe +unsubscribe &b* +client|setname
            bob: AUTH bob anything
            bob: CLIENT SETNAME b
            bob: CLIENT GETNAME
            bob: PSUBSCRIBE b
            bob: PSUBSCRIBE b*
            admin: ACL SETUSER bob +ping
            bob: PING
            admin: ACL SETUSER bob resetchannels &c
            bob: closed
            alice: MULTI
            alice: SET a1 2
            admin: ACL SETUSER alice off
            alice: GET a1
            alice: EXEC
            alice: AUTH alice secret
            alice: GET a1
            admin: ACL DELUSER alice nobody
            alice: closed
            admin: ACL SETUSER self on nopass allkeys +@all
            self: HELLO 3 AUTH self x SETNAME me
            self: ACL DELUSER self
            self: closed
            admin: ACL SETUSER default >p
            admin: GET a1
            new: GET a1
            new: GET
            new: NOSUCH
            new: ACL WHOAMI
            new: HELLO
            new: HELLO 3
            new: AUTH q
            new: AUTH p
            new: GET a1
            new: RESET
            new: GET a1
            new: HELLO 3 AUTH default p
            new: GET a1
            admin: CONFIG SET requirepass p1
            admin: CONFIG SET requirepass ""
            other: GET a1
            admin: CONFIG SET requirepass p2
            admin: ACL LIST
            admin: CLIENT KILL USER nobody
            admin: CLIENT KILL USER default SKIPME yes
            third: AUTH p2
            third: PING
            admin: ACL SETUSER default off
            fourth: AUTH p2
            fourth: PING
            """;

    private RedisProcess redis;
    private FakeServer server;

    @BeforeEach
    void start(@TempDir Path folder) throws Exception {
        redis = new RedisProcess(folder, false);
        server = new FakeServer(1);
    }

    @AfterEach
    void stop() throws IOException {
        if (server != null) {
            server.close();
            redis.close();
        }
    }

    private static String[] words(String line) {
        return WORD.matcher(line)
                .results()
                .map(word -> word.group(1) == null ? word.group() : word.group(1))
                .toArray(String[]::new);
    }

    /** The clients of one server, by name. */
    private record Clients(String server, int port, Map<String, RawClient> open) {
        String call(String name, String command) throws IOException {
            RawClient client = open.get(name);
            if (client == null) {
                client = new RawClient(server, port, 2);
                open.put(name, client);
            }
            try {
                RawReply reply = client.call(words(command));
                return command.startsWith("ACL LOG") ? entries(reply) : withoutOrder(reply.toString());
            } catch (IOException e) {
                return "closed";
            }
        }

        /** Redis drops rules that later ones replace, and so has another order. */
        private static String withoutOrder(String reply) {
            String text = reply.replaceAll("\"id\", :\\d+|\"version\", \"[^\"]*\"|\"modules\".*", "");
            return text.contains("-@all")
                    ? Stream.of(text.split("[ ,\"\\]]+")).sorted().toList().toString()
                    : text;
        }

        private static List<String> namesOfFields(RawReply entry) {
            return IntStream.range(0, entry.items().size() / 2)
                    .mapToObj(i -> entry.items().get(2 * i).text())
                    .toList();
        }

        /** Returns the entries of ACL LOG without times, and without the descriptions of clients. */
        private static String entries(RawReply reply) {
            return reply.isError() || reply.items().isEmpty()
                    ? reply.toString()
                    : reply.items().stream()
                            .map(entry -> entry.items().subList(0, 10) + " " + namesOfFields(entry))
                            .collect(Collectors.joining("\n"));
        }
    }

    @Test
    void repliesAreThoseOfRedis() throws IOException {
        Clients ofRedis = new Clients("redis", redis.port, new HashMap<>());
        Clients own = new Clients("raftkv", server.plainPort(), new HashMap<>());
        List<String> differences = new ArrayList<>();
        for (String line : CONVERSATION.lines().toList()) {
            String[] halves = line.split(": ", 2);
            if (halves[1].equals("closed")) {
                assertThat(ofRedis.call(halves[0], "PING")).isEqualTo("closed");
                // The servers learn a change of users after its reply.
                await().until(() -> own.call(halves[0], "PING"), "closed"::equals);
                continue;
            }
            String expected = ofRedis.call(halves[0], halves[1]);
            String actual = own.call(halves[0], halves[1]);
            if (!actual.equals(expected)) {
                differences.add(line + "\n< " + expected + "\n> " + actual);
            }
        }
        assertThat(String.join("\n", differences)).isEmpty();
    }

    @Test
    void categoriesHaveTheCommandsOfRedis() throws IOException {
        try (RawClient ofRedis = new RawClient("redis", redis.port, 3);
                RawClient own = new RawClient("raftkv", server.port(), 3)) {
            Set<String> shared = names(ofRedis.call("COMMAND", "LIST"));
            shared.retainAll(names(own.call("COMMAND", "LIST")));
            Map<String, Set<String>> differences = new TreeMap<>();
            for (String category : names(ofRedis.call("ACL", "CAT"))) {
                Set<String> expected = names(ofRedis.call("ACL", "CAT", category));
                Set<String> actual = names(own.call("ACL", "CAT", category));
                expected.retainAll(shared);
                actual.retainAll(shared);
                Set<String> different = new TreeSet<>(expected);
                different.removeAll(actual);
                actual.removeAll(expected);
                different.addAll(actual);
                differences.put(category, different);
            }
            differences.values().removeIf(Set::isEmpty);
            assertThat(differences).isEmpty();
        }
    }

    private static Set<String> names(RawReply reply) {
        return reply.items().stream().map(RawReply::text).collect(Collectors.toCollection(TreeSet::new));
    }

    /** Asks both servers whether random users may execute random commands. So it compares keys, categories, patterns and selectors. */
    @Test
    void randomUsersHaveTheRightsOfRedis() throws IOException {
        CommandGrammar grammar = new CommandGrammar(RedisDifferenceTest.redisGrammar());
        Map<String, List<Form>> forms = new LinkedHashMap<>(grammar.forms());
        Map<String, String> differences = new LinkedHashMap<>();
        try (RawClient ofRedis = new RawClient("redis", redis.port, 2);
                RawClient own = new RawClient("raftkv", server.port(), 2)) {
            forms.keySet().removeIf(name -> !isKnown(ofRedis, name) || !isKnown(own, name));
            List<Form> all = forms.values().stream().flatMap(List::stream).toList();
            for (int seed = 0; seed < USERS; seed++) {
                Random random = new Random(seed * 0x9E3779B97F4A7C15L);
                List<byte[][]> requests = new ArrayList<>();
                String[] user = randomUser(random, List.copyOf(forms.keySet()));
                requests.add(Stream.of(user).map(CommandGrammar::bytes).toArray(byte[][]::new));
                for (int i = 0; i < COMMANDS; i++) {
                    Generated command = grammar.command(all.get(random.nextInt(all.size())), random);
                    requests.add(Stream.concat(
                                    Stream.of("ACL", "DRYRUN", "u").map(CommandGrammar::bytes),
                                    Stream.of(command.args()))
                            .toArray(byte[][]::new));
                }
                ofRedis.send(requests);
                own.send(requests);
                List<RawReply> expected = ofRedis.receive(requests.size());
                List<RawReply> actual = own.receive(requests.size());
                for (int i = 0; i < requests.size(); i++) {
                    String request = new Generated(all.get(0), requests.get(i)).toString();
                    // Redis does not check the options of SORT here, finds no key in PFMERGE with one key, and its *
                    // does not match an empty key.
                    boolean isKnown = actual.get(i).text().contains("option of SORT")
                            || request.matches("(?i)ACL DRYRUN u PFMERGE \\S+")
                            || expected.get(i).text().endsWith(" '' key")
                            || WRONG_NUMBER.matcher(request).find()
                            || i > 0 && isInvalid(requests.get(i));
                    if (!isKnown && !actual.get(i).equals(expected.get(i))) {
                        differences.putIfAbsent(
                                request.replaceAll("(ACL DRYRUN u \\S+).*", "$1"),
                                String.join(" ", user) + "\n" + request + "\n< " + expected.get(i) + "\n> "
                                        + actual.get(i));
                    }
                }
            }
        }
        assertThat(String.join("\n", differences.values())).isEmpty();
    }

    /** Returns whether a command gets an error because it should have keys, but has none. Redis finds keys in some of these commands. */
    private static boolean isInvalid(byte[][] dryRun) {
        byte[][] command = Arrays.copyOfRange(dryRun, 3, dryRun.length);
        CommandSpec spec = KvCommands.find(CommandSpec.lowerCase(command[0]));
        return spec != null && spec.finder() != null && spec.keys(command).length == 0;
    }

    private static boolean isKnown(RawClient client, String name) {
        try {
            return !client.call("COMMAND", "INFO", name).items().get(0).items().isEmpty();
        } catch (IOException e) {
            throw new IllegalStateException(e);
        }
    }

    private static String[] randomUser(Random random, List<String> commands) {
        List<String> rules = new ArrayList<>(List.of("ACL", "SETUSER", "u", "reset", "on"));
        addKeys(random, rules);
        addCommands(random, rules, commands);
        for (int i = random.nextInt(3); i > 0; i--) {
            List<String> selector = new ArrayList<>();
            addKeys(random, selector);
            addCommands(random, selector, commands);
            rules.add("(" + String.join(" ", selector) + ")");
        }
        return rules.toArray(String[]::new);
    }

    private static void addKeys(Random random, List<String> rules) {
        if (random.nextInt(5) == 0) {
            rules.add("allkeys");
            return;
        }
        List<String> patterns = List.of("{1}*", "{1}a", "?1}[a-c]", "*h", "{1}[^a]", "*", "{1}z*", "{1}s?");
        for (int i = random.nextInt(5); i >= 0; i--) {
            String pattern = patterns.get(random.nextInt(patterns.size()));
            String kind = List.of("~", "%R~", "%W~").get(random.nextInt(3));
            if (!(kind + pattern).equals("~*")) {
                rules.add(kind + pattern);
            }
        }
    }

    private static void addCommands(Random random, List<String> rules, List<String> commands) {
        List<String> categories =
                List.of("read", "write", "hash", "string", "fast", "slow", "list", "stream", "dangerous");
        rules.add(random.nextBoolean() ? "+@all" : "-@all");
        for (int i = random.nextInt(6); i > 0; i--) {
            String target = random.nextBoolean()
                    ? "@" + categories.get(random.nextInt(categories.size()))
                    : commands.get(random.nextInt(commands.size()));
            rules.add((random.nextBoolean() ? "+" : "-") + target);
        }
    }
}
