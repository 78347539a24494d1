package io.raftkv.protocol;

import io.raftkv.resp.Credentials;
import io.raftkv.resp.Fields;
import io.raftkv.resp.RespValue;
import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The users of the cluster, as the coordinator stores them.
 *
 * <p>Threads: immutable.
 *
 * @param version grows with each change
 * @param lines the line of each user by name, in the form of {@code ACL LIST}. Lines contain the hashes of passwords
 * @param created the version in which each user was created; without the default user, which always exists. So a user differs from a
 *     deleted one with the same name
 */
public record UserLines(long version, SortedMap<String, String> lines, SortedMap<String, Long> created) {
    /** The level of {@link Feature#USERS}. */
    public static final int LEVEL = Feature.LEVEL_OF_0_2;

    /** The users of a new cluster. */
    public static final UserLines NONE = new UserLines(0, Map.of());

    public UserLines {
        lines = Collections.unmodifiableSortedMap(new TreeMap<>(lines));
        created = Collections.unmodifiableSortedMap(new TreeMap<>(created));
    }

    /** Creates users of whom none was deleted. */
    public UserLines(long version, Map<String, String> lines) {
        this(version, new TreeMap<>(lines), new TreeMap<>());
    }

    /** Returns the next version, with the line of a user changed or added. */
    public UserLines with(String name, String line) {
        TreeMap<String, String> changed = new TreeMap<>(lines);
        TreeMap<String, Long> versions = new TreeMap<>(created);
        if (changed.put(name, line) == null && !name.equals(Credentials.DEFAULT_USER)) {
            versions.put(name, version + 1);
        }
        return new UserLines(version + 1, changed, versions);
    }

    /** Returns the next version, without some users. */
    public UserLines without(Iterable<String> names) {
        TreeMap<String, String> changed = new TreeMap<>(lines);
        TreeMap<String, Long> versions = new TreeMap<>(created);
        names.forEach(name -> {
            changed.remove(name);
            versions.remove(name);
        });
        return new UserLines(version + 1, changed, versions);
    }

    /** Returns the same users with a later version. */
    public UserLines skipVersions(long count) {
        return new UserLines(version + count, lines, created);
    }

    /** Reads the reply to {@code USERS}. */
    public static UserLines of(RespValue reply) {
        Fields fields = Fields.of(reply);
        TreeMap<String, String> lines = new TreeMap<>();
        for (Map.Entry<String, RespValue> line : fields.get("users").asMap().entrySet()) {
            lines.put(line.getKey(), line.getValue().asText());
        }
        TreeMap<String, Long> created = new TreeMap<>();
        for (Map.Entry<String, RespValue> user : fields.get("created").asMap().entrySet()) {
            created.put(user.getKey(), user.getValue().asLong());
        }
        return new UserLines(fields.number("version"), lines, created);
    }

    /** Returns the form that {@link #of} reads. */
    public RespValue toReply() {
        Fields users = new Fields();
        lines.forEach((name, line) -> users.add(name, line));
        Fields versions = new Fields();
        created.forEach(versions::add);
        return new Fields()
                .add("version", version)
                .add("users", users.toReply())
                .add("created", versions.toReply())
                .toReply();
    }

    /** Returns no lines, because this text may get into a log. */
    @Override
    public String toString() {
        return "version " + version + " of " + lines.size() + " users";
    }
}
