package io.raftkv.system.life;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The redis.conf and the ACL file that the operator gives to Redis and to each node. */
final class RedisConf {
    static final List<String> PASSWORDS = List.of("one", "two", "it's");

    private static final String SAVE_POINT = "save 3600 1";

    /** Lines of real files that change no {@link Fact}. */
    private static final List<String> OTHER_LINES = List.of(
            "appendonly yes",
            SAVE_POINT,
            "appendfsync everysec",
            "hash-max-listpack-entries 64",
            "lazyexpire-nested-arbitrary-keys yes");

    final String dbFileName;
    final boolean hasAclFile;

    /** The facts that may have a line. */
    final List<Fact.Configured> facts;

    private final List<String> otherLines = new ArrayList<>();
    private final Map<Fact.Configured, String> values = new LinkedHashMap<>();

    /** Creates a file that has only the place of the data. */
    RedisConf() {
        dbFileName = "dump.rdb";
        hasAclFile = false;
        facts = List.of();
    }

    RedisConf(Dice dice, boolean hasUsers) {
        facts = Fact.CONFIGURED.stream()
                .filter(fact -> hasUsers || fact instanceof Fact.Setting)
                .toList();
        dbFileName = dice.pick(List.of("dump.rdb", "cache.rdb"));
        hasAclFile = hasUsers && dice.oneIn(3);
        OTHER_LINES.stream().filter(line -> dice.oneIn(4)).forEach(otherLines::add);
        facts.stream().filter(fact -> dice.oneIn(3)).forEach(fact -> edit(fact, dice));
    }

    /** Adds, changes or removes the line of a fact. */
    void edit(Fact.Configured fact, Dice dice) {
        List<String> others = new ArrayList<>(fact.choices());
        if (others.remove(values.get(fact)) && (others.isEmpty() || dice.oneIn(3))) {
            values.remove(fact);
        } else {
            values.put(fact, dice.pick(others));
        }
    }

    boolean hasSavePoint() {
        return otherLines.contains(SAVE_POINT);
    }

    boolean hasPassword() {
        return values.containsKey(Fact.DEFAULT_USER);
    }

    /** Writes both files, and returns the redis.conf. */
    Path writeTo(Path dir) throws IOException {
        List<String> lines =
                new ArrayList<>(List.of("bind 127.0.0.1", "dir " + quoted(dir), "dbfilename " + dbFileName));
        lines.addAll(otherLines);
        List<String> users = new ArrayList<>();
        values.forEach((fact, value) -> {
            if (hasAclFile && fact instanceof Fact.User user) {
                users.add("user " + user.name() + " " + value);
            } else {
                lines.add(fact.line(value));
            }
        });
        if (hasAclFile) {
            lines.add("aclfile " + quoted(Files.write(dir.resolve("users.acl"), users)));
        }
        return Files.write(dir.resolve("redis.conf"), lines);
    }

    static String quoted(Object word) {
        return "\"" + word + "\"";
    }

    @Override
    public String toString() {
        Stream<String> lines =
                values.entrySet().stream().map(line -> line.getKey().line(line.getValue()));
        return Stream.concat(lines, otherLines.stream()).toList() + (hasAclFile ? ", with an ACL file" : "");
    }
}
