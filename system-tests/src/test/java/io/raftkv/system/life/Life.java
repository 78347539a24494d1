package io.raftkv.system.life;

import static java.nio.file.StandardCopyOption.COPY_ATTRIBUTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The steps that an operator and the applications take at Redis and at the nodes. Each ends with a {@link Comparison}. */
final class Life implements AutoCloseable {
    private static final int STEPS = 10;
    private static final long YEAR_2100_MS = 4_102_444_800_000L;
    private static final String SCRIPT = "return redis.call('incr',KEYS[1])";
    private static final String SCRIPT_HASH = "6f5ade10a69975e903c6d07b10ea44c6382381a5";
    private static final Pattern FAILED_SAVE = Pattern.compile("\\.rdb was not saved");
    private static final List<Fact> NO_EXCUSE = List.of();

    private final Dice dice;
    private final boolean hasUsers;
    private final Path folder;
    private final Ports ports;
    private final Transcript transcript;
    private final RedisConf conf;
    private final Redis redis;
    private final Nodes nodes;
    private final Comparison comparison;

    /** The RDB files that the operator has copied. */
    private final List<byte[]> backups = new ArrayList<>();

    /** The RDB file of Redis that a node has found in its folder. It may be the only copy. */
    private final Map<Node, byte[]> foreignFiles = new HashMap<>();

    /** Most changes concern one of these two, so that they meet. */
    private final List<Fact.Configured> favourites;

    Life(long seed, int size, Path folder, Ports ports, Transcript transcript) throws IOException {
        this.dice = new Dice(new SplittableRandom(seed));
        this.folder = folder;
        this.ports = ports;
        this.transcript = transcript;
        // Users and disabled commands need TLS among the nodes, which takes most of the CPU time.
        this.hasUsers = !dice.oneIn(size == 1 ? 4 : 2);
        this.conf = new RedisConf(dice, hasUsers);
        this.favourites = List.of(dice.pick(Fact.SETTINGS), dice.pick(Fact.USERS));
        this.redis = new Redis(folder.resolve("redis"), ports.redis());
        List<String> options = List.of(
                hasUsers ? "--key-file=" + Nodes.createKeyFile(folder) : "--insecure",
                dice.pick(List.of(
                        "--databases=together", "--databases=spread", "--shared-database=0", "--shared-database=3")));
        transcript.note(conf + " " + options);
        this.nodes = new Nodes(folder, size, ports, options, transcript);
        this.comparison = new Comparison(redis, nodes, transcript);
    }

    void run() throws IOException {
        redis.start(conf);
        if (dice.oneIn(2 + nodes.all().size())) {
            migrate();
        } else {
            transcript.step("start");
            nodes.start(conf);
        }
        comparison.run(NO_EXCUSE);
        for (int i = 0; i < STEPS; i++) {
            if (dice.oneIn(2 + 3 * nodes.all().size())) {
                stepWithStart();
            } else {
                stepOfClient();
            }
        }
        if (nodes.canJoin() && dice.oneIn(6)) {
            replaceNode(new RedisConf());
        } else {
            editAndRestart();
        }
    }

    private void stepOfClient() throws IOException {
        switch (dice.below(hasUsers ? 8 : 5)) {
            case 0, 1 -> write();
            case 2, 3 -> changeSetting();
            case 4 -> save(anyNode());
            default -> changeUser();
        }
    }

    private void stepWithStart() throws IOException {
        switch (dice.below(nodes.canJoin() ? 8 : 7)) {
            case 0, 1, 2, 3 -> editAndRestart();
            case 4, 5 -> replaceFile();
            case 6 -> rebuild();
            default -> replaceNode(conf);
        }
    }

    private Node anyNode() {
        return dice.pick(nodes.all());
    }

    private <T extends Fact> T anyOf(List<T> facts) {
        return dice.pick(
                dice.oneIn(3)
                        ? facts
                        : facts.stream().filter(favourites::contains).toList());
    }

    /** Starts the nodes with the files that Redis has left. */
    private void migrate() throws IOException {
        transcript.step("start with the files of Redis");
        send(redis.port, writes());
        redis.stop();
        Node first = anyNode();
        try (Stream<Path> files = Files.walk(redis.dir)) {
            for (Path file : files.skip(1).toList()) {
                Files.copy(file, first.dir.resolve(redis.dir.relativize(file)), COPY_ATTRIBUTES);
            }
        }
        backups.add(Files.readAllBytes(redis.dir.resolve(conf.dbFileName)));
        foreignFiles.put(first, backups.get(0));
        redis.start(conf);
        nodes.startFromFiles(first, conf);
    }

    private void write() {
        atBoth(writes());
    }

    private List<List<?>> writes() {
        List<List<?>> commands = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            int value = dice.below(1_000);
            String key = "key" + dice.below(3);
            commands.add(List.of("SELECT", dice.pick(Fact.Keys.DATABASES)));
            switch (dice.below(6)) {
                case 0 -> commands.add(List.of("SET", key, value));
                case 1 -> commands.add(List.of("SET", key, value, "PXAT", YEAR_2100_MS + value));
                case 2 -> commands.add(List.of("RPUSH", "list", value));
                case 3 -> commands.add(List.of("HSET", "hash", "field", value));
                case 4 -> commands.add(List.of("DEL", key, "list"));
                default ->
                    commands.addAll(List.of(
                            List.of("MULTI"),
                            List.of("EVAL", SCRIPT, 1, "a"),
                            List.of("EVALSHA", SCRIPT_HASH, 1, "b"),
                            List.of("EXEC")));
            }
        }
        return commands;
    }

    private void changeSetting() {
        Fact.Setting setting = anyOf(Fact.SETTINGS);
        command("CONFIG", "SET", setting.name(), dice.pick(setting.choices()));
    }

    private void changeUser() throws IOException {
        Fact.User user = anyOf(Fact.USERS);
        if (conf.hasAclFile && dice.oneIn(2)) {
            conf.edit(user, dice);
            transcript.note(conf.toString());
            conf.writeTo(redis.dir);
            for (Node node : nodes.all()) {
                conf.writeTo(node.dir);
            }
            // The nodes share their default user, so one file without it need not open the cluster.
            atBoth(List.of(List.of("ACL", "LOAD")), conf.hasPassword() ? NO_EXCUSE : List.of(Fact.DEFAULT_USER));
        } else if (dice.oneIn(2)) {
            command(user.set(dice.pick(user.choices())));
        } else if (user.equals(Fact.DEFAULT_USER)) {
            // Redis skips the value that requirepass has already, even if ACL has changed the password since.
            atBoth(List.of(
                    List.of("CONFIG", "SET", "requirepass", "two"),
                    List.of("CONFIG", "SET", "requirepass", dice.pick(List.of("", "one")))));
        } else {
            command("ACL", "DELUSER", user.name());
        }
    }

    private void command(Object... words) {
        atBoth(List.of(List.of(words)));
    }

    private void atBoth(List<List<?>> commands) {
        atBoth(commands, NO_EXCUSE);
    }

    private void atBoth(List<List<?>> commands, List<Fact> excusable) {
        Node node = anyNode();
        transcript.step(commands + " at " + node.address());
        assertThat(send(node.ports.plain(), commands)).isEqualTo(send(redis.port, commands));
        comparison.run(excusable);
    }

    private static List<Object> send(int port, List<List<?>> commands) {
        try (Client client = Client.admin(port)) {
            return commands.stream().map(words -> client.call(words.toArray())).toList();
        }
    }

    /** Runs a backup job, and lets another Redis load its file. */
    private void save(Node node) throws IOException {
        boolean inBackground = dice.oneIn(2);
        transcript.step((inBackground ? "BGSAVE" : "SAVE") + " at " + node.address());
        byte[] backup = backUp(node.ports.plain(), inBackground);
        backups.add(backup);
        assertHasPresentKeys(backup);
        assertForeignFileIsKept(node);
        comparison.run(NO_EXCUSE);
    }

    private void assertHasPresentKeys(byte[] file) throws IOException {
        try (Redis loader = new Redis(folder.resolve("loader"), ports.loader())) {
            RedisConf bare = new RedisConf();
            Files.write(loader.dir.resolve(bare.dbFileName), file);
            loader.start(bare);
            assertThat(keysAt(loader.port)).as("the keys of the saved file").isEqualTo(keysAt(redis.port));
        }
    }

    private static byte[] backUp(int port, boolean inBackground) throws IOException {
        try (Client client = Client.admin(port)) {
            if (inBackground) {
                long before = (Long) client.call("LASTSAVE");
                await().until(() -> Instant.now().getEpochSecond() > before);
                client.call("BGSAVE");
                await("LASTSAVE").until(() -> (Long) client.call("LASTSAVE") > before);
            } else {
                client.call("SAVE");
            }
            byte[] file = Files.readAllBytes(Path.of(client.setting("dir"), client.setting("dbfilename")));
            assertThat(client.call("INFO", "persistence").toString())
                    .contains("rdb_bgsave_in_progress:0", "rdb_last_bgsave_status:ok");
            return file;
        }
    }

    private void assertForeignFileIsKept(Node node) throws IOException {
        byte[] foreign = foreignFiles.get(node);
        boolean isKept = foreign == null;
        try (Stream<Path> files = Files.list(node.dir)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                isKept |= Arrays.equals(Files.readAllBytes(file), foreign);
            }
        }
        assertThat(isKept)
                .withFailMessage("a save has destroyed a file of the operator")
                .isTrue();
    }

    private static Object keysAt(int port) {
        try (Client client = Client.admin(port)) {
            return Fact.KEYS.read(client, port);
        }
    }

    /** The last change wins, so no message excuses an edited line. */
    private void editAndRestart() throws IOException {
        List<Fact> excusable = new ArrayList<>(Fact.CONFIGURED);
        for (int edits = dice.below(3); edits > 0; edits--) {
            Fact.Configured fact = anyOf(conf.facts);
            if (excusable.remove(fact)) {
                conf.edit(fact, dice);
            }
        }
        if (!conf.hasPassword() && nodes.all().size() > 1) {
            excusable.add(Fact.DEFAULT_USER); // Only a single node drops the password with its line.
        }
        boolean inTurn = dice.oneIn(3);
        transcript.step("restart " + (inTurn ? "in turn" : "all") + " with " + conf);
        redis.stop();
        redis.start(conf);
        if (inTurn) {
            nodes.restartInTurn(conf);
        } else {
            nodes.stop();
            nodes.start(conf);
        }
        comparison.run(excusable);
        Node node = anyNode();
        if (conf.hasSavePoint() && !transcript.stepHasMessage(FAILED_SAVE)) { // Redis has saved on SIGTERM.
            assertHasPresentKeys(Files.readAllBytes(node.dir.resolve(conf.dbFileName)));
        }
        assertForeignFileIsKept(node);
    }

    /** Restores a backup as the manual of Redis says. A member imports nothing, so it must name the file and keep its keys. */
    private void replaceFile() throws IOException {
        if (backups.isEmpty() || dice.oneIn(3)) {
            backups.add(backUp(redis.port, false));
        }
        write();
        Node node = anyNode();
        transcript.step("stop, put an older file at " + node.address() + ", start");
        Object before = keysAt(redis.port);
        redis.stop();
        nodes.stop();
        byte[] backup = dice.pick(backups);
        Files.write(redis.dir.resolve(conf.dbFileName), backup);
        Files.write(node.dir.resolve(conf.dbFileName), backup);
        foreignFiles.put(node, backup);
        redis.start(conf);
        nodes.start(conf);
        comparison.run(Stream.<Fact>concat(Fact.CONFIGURED.stream(), Stream.of(Fact.KEYS))
                .toList());
        assertThat(keysAt(node.ports.plain())).isEqualTo(before);
    }

    /** Builds the cluster again from a saved file. An older append-only file may lie beside it. */
    private void rebuild() throws IOException {
        Node first = anyNode();
        save(first);
        transcript.step("lose all data folders, start");
        redis.stop();
        nodes.stop();
        nodes.loseDataFolders();
        redis.start(conf);
        nodes.startFromFiles(first, conf);
        comparison.run(NO_EXCUSE);
    }

    /** Redis stays as it is: clients must not notice the change. */
    private void replaceNode(RedisConf ofNewNode) throws IOException {
        Node old = anyNode();
        transcript.step("join with " + ofNewNode + ", retire " + old.address());
        nodes.join(ofNewNode);
        nodes.retire(old);
        // A node whose file has a password closes an open cluster.
        comparison.run(ofNewNode.hasPassword() ? List.of(Fact.MAXMEMORY, Fact.DEFAULT_USER) : List.of(Fact.MAXMEMORY));
    }

    @Override
    public void close() {
        redis.close();
        nodes.close();
    }
}
