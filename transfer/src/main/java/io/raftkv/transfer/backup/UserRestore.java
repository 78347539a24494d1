package io.raftkv.transfer.backup;

import io.raftkv.resp.Credentials;
import io.raftkv.resp.RespValue;
import io.raftkv.transfer.ClusterServers;
import io.raftkv.transfer.Keyspace;
import io.raftkv.transfer.ServerLink;
import io.raftkv.transfer.Transfer;
import io.raftkv.transfer.TransferListener;
import io.raftkv.transfer.Uploader;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Brings the users of a backup into a new cluster, and into another one only on request. There they would revive revoked logins.
 *
 * <p>The keys cannot show whether a cluster is new: FLUSHALL empties a living one, and an interrupted restore fills a new one. So the
 * cluster that has made the backup is never new, and the first restore notes its beginning and its end in a slot of {@value #SERVICE}.
 *
 * <p>Threads: one.
 */
final class UserRestore {
    /** Backups leave out this service. */
    static final String SERVICE = "raftkv-restore";

    private static final String BEGUN = "begun";
    private static final String ENDED = "ended";

    private final TransferListener listener;
    private final ClusterServers cluster;
    private final Uploader coordinator;
    private final Map<String, String> saved;
    private final Changes changes;
    private final boolean isRequested;
    /** Why no user is changed, or null. */
    private final @Nullable String obstacle;

    /** Decides which users to write, and changes nothing. */
    UserRestore(
            TransferListener listener,
            ClusterServers cluster,
            Uploader coordinator,
            StoredBackup backup,
            Map<String, String> present,
            RestoreOptions options)
            throws IOException {
        this.listener = listener;
        this.cluster = cluster;
        this.coordinator = coordinator;
        this.saved = Objects.requireNonNull(backup.coordinator()).users();
        this.isRequested = options.hasUsers();
        this.changes = new Changes(new TreeSet<>(), new TreeSet<>(), new TreeSet<>());
        saved.forEach((name, line) -> {
            // Even in a new cluster, the operator has chosen the password of a stored default user.
            boolean replaces = options.replaces() && (isRequested || !name.equals(Credentials.DEFAULT_USER));
            if (!present.containsKey(name)) {
                changes.added().add(name);
            } else if (!rulesOf(line).equals(rulesOf(present.get(name)))) {
                (replaces ? changes.replaced() : changes.kept()).add(name);
            }
        });
        this.obstacle = isRequested || saved.isEmpty()
                ? null
                : whyNotNew(backup.manifest().cluster());
    }

    /** Leaves out the flag for payloads, which has no effect, and which {@code reset} adds. */
    private static List<String> rulesOf(String line) {
        return Stream.of(line.split(" "))
                .filter(rule -> !rule.equals("sanitize-payload"))
                .toList();
    }

    /** @param source the id of the backup's cluster. An archive has it only in the name of its folder */
    private @Nullable String whyNotNew(String source) throws IOException {
        if (source.equals(cluster.id())) {
            return "the backup is of this cluster";
        } else if (!ArchiveFolder.isClusterId(source)) {
            return "the archive was renamed, and may be of this cluster";
        }
        RespValue slots = coordinator.ask(0, ServerLink.bytes("SLOTS", SERVICE));
        if (!slots.isError() && !slots.asList().isEmpty()) {
            return slots.asList().get(0).equals(RespValue.bulk(BEGUN)) ? null : "this cluster was restored before";
        }
        try {
            return new Keyspace(cluster, false, null).hasKeys() || new Keyspace(cluster, true, null).hasKeys()
                    ? "this cluster has keys"
                    : null;
        } catch (IOException e) {
            if (Transfer.lacksRight(e)) {
                return "this user has no right to RKV.BACKUP, which shows whether the cluster is empty";
            }
            throw e;
        }
    }

    /** Returns whether {@link #run} writes a user. */
    boolean writes() {
        return obstacle == null && !written().isEmpty();
    }

    private SortedSet<String> written() {
        SortedSet<String> names = new TreeSet<>(changes.added());
        names.addAll(changes.replaced());
        return names;
    }

    /** Lets a repetition of this restore bring the users too. Call it before the first key is written. */
    void begin() throws IOException {
        if (writes() && !isRequested) {
            note(BEGUN);
        }
    }

    /** The user of this command is the last one, because it may lose its password or its rights. */
    void run() throws IOException {
        if (obstacle != null || saved.isEmpty()) {
            return;
        }
        SortedSet<String> names = written();
        boolean hasOwn = names.remove(cluster.user());
        for (String name : names) {
            write(name);
        }
        note(ENDED);
        if (hasOwn) {
            write(cluster.user());
        }
        if (written().contains(Credentials.DEFAULT_USER)) {
            listener.message("WARNING: the user default now has the passwords of the backup, in place of requirepass");
        }
    }

    private void write(String name) throws IOException {
        List<String> words = List.of(Objects.requireNonNull(saved.get(name)).split(" "));
        List<String> command = new ArrayList<>(List.of("ACL", "SETUSER", name, "reset"));
        command.addAll(words.subList(2, words.size()));
        coordinator.call(0, command.toArray(String[]::new));
    }

    private void note(String phase) throws IOException {
        RespValue reply = coordinator.ask(0, ServerLink.bytes("SETSLOT", SERVICE, "0", phase));
        if (reply.isError()) {
            listener.message("WARNING: the coordinator has not noted this restore, so a later one may take the cluster"
                    + " for new, or need --users: " + reply.errorMessage());
        }
    }

    /** Names the users that differ from the backup, and what happens to them. */
    void report(boolean isDone) {
        if (changes.isEmpty()) {
            return;
        } else if (obstacle == null) {
            listener.result("users: " + changes.describe(isDone, "--users --replace"));
            return;
        }
        SortedSet<String> different = new TreeSet<>(changes.replaced());
        different.addAll(changes.kept());
        listener.result("users: NOT restored, because " + obstacle
                + (changes.added().isEmpty() ? "" : "; --users adds " + String.join(", ", changes.added()))
                + (different.isEmpty() ? "" : "; --users --replace replaces " + String.join(", ", different)));
    }
}
