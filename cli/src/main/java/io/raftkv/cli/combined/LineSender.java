package io.raftkv.cli.combined;

import io.raftkv.access.Users;
import io.raftkv.callback.CoordinatorClient;
import io.raftkv.callback.CoordinatorException;
import io.raftkv.config.ConfigException;
import io.raftkv.kvserver.KvServer;
import io.raftkv.node.NodeConfiguration;
import io.raftkv.protocol.ConfigReport;
import io.raftkv.protocol.DisabledCommands;
import io.raftkv.protocol.Feature;
import io.raftkv.protocol.SettingEdit;
import io.raftkv.protocol.SettingValues;
import io.raftkv.protocol.UserLines;
import io.raftkv.resp.CommandGate;
import io.raftkv.transfer.Poll;
import io.raftkv.transfer.text.FailureText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Brings the edited {@link Lines} of a node to its cluster, and names the lines that are not in force. Each step may be repeated after a crash.
 *
 * <p>Threads: any. {@link #send} and {@link #loadUsers} block.
 */
final class LineSender implements NodeConfiguration {
    private static final Duration RETRY_PAUSE = Duration.ofMillis(200);
    private static final Duration POLL_PAUSE = Duration.ofMillis(20);
    private static final Duration COMPARE_PAUSE = Duration.ofSeconds(1);
    private static final int COMPARE_ATTEMPTS = 30;
    private static final int SHOWN_NAMES = 30;

    private final NodeLines lines;
    private final Founding founding;
    private final Path userRecord;
    private final Path settingRecord;
    private final Consumer<String> messages;
    private final Set<String> editedSettings;
    /** Whether the folder is new, or of a release that has recorded no settings. */
    private final boolean isFirstStart;

    private final CompletableFuture<@Nullable Void> sent = new CompletableFuture<>();
    private final CompletableFuture<Long> openFrom = new CompletableFuture<>();
    private volatile FileUsers users;
    private volatile boolean hasCompared;
    private volatile CommandGate disabledGate = (connection, args) ->
            connection.isMember() ? null : "LOADING this node has not read its settings yet; retry in 100 ms";

    LineSender(NodeLines lines, Founding founding, NodeFolder folder, Consumer<String> messages) throws IOException {
        this.lines = lines;
        this.founding = founding;
        this.userRecord = folder.users();
        this.settingRecord = folder.settings();
        this.messages = messages;
        this.users = lines.users();
        Lines recorded = Lines.load(settingRecord);
        this.editedSettings = lines.settings().lines().editedSince(recorded);
        this.isFirstStart = recorded == null;
        if (!users.protectsDefault()) {
            openFrom.complete(0L);
        }
    }

    /** Returns whether clients must not come before {@link #send} has succeeded. A late edit would undo their changes. */
    boolean isUrgent() throws IOException {
        return founding.known() == null
                || !editedSettings.isEmpty()
                || !users.lines().equals(Lines.load(userRecord));
    }

    /**
     * Sends the edits, and waits until the server uses them. Needs a majority of the coordinator.
     *
     * @param goesOn asked after each failed attempt
     */
    void send(KvServer server, CoordinatorClient coordinator, BooleanSupplier goesOn)
            throws IOException, InterruptedException {
        while (!sent.isDone()) {
            try {
                attempt(server, coordinator);
            } catch (ExecutionException | CoordinatorException e) {
                Throwable cause = e instanceof ExecutionException ? e.getCause() : e;
                if (!(cause instanceof CoordinatorException refusal)
                        || refusal.is("ERR")
                        || refusal.is(CoordinatorException.REFUSED)) {
                    throw new IllegalStateException(
                            "the cluster refuses the users or settings of this node: " + FailureText.of(e), e);
                } else if (!goesOn.getAsBoolean()) {
                    return;
                }
                Poll.pause(RETRY_PAUSE);
            }
        }
    }

    private void attempt(KvServer server, CoordinatorClient coordinator)
            throws IOException, InterruptedException, ExecutionException {
        long version = sendUsers(coordinator);
        openFrom.complete(version);
        boolean hasChanged = sendSettings(coordinator);
        lines.settings().lines().store(settingRecord);
        server.refreshSettings(hasChanged).get();
        while (server.users().version() < version) {
            Poll.pause(POLL_PAUSE);
        }

        ConfigReport report = server.configReport();
        report.notInForce().forEach(line -> messages.accept("not in force: " + line));
        sayWithoutLine(lines.settings().withoutLine(report), server.users());
        compare(server);
        sent.complete(null);
    }

    private void compare(KvServer server) {
        Optional<List<String>> differences = server.configDifferences().join();
        differences.ifPresent(all -> all.forEach(messages));
        hasCompared = differences.isPresent();
    }

    /** Names the settings that differ among the nodes, unless {@link #send} has. A new node often reaches the others only later. Blocks. */
    void finishComparison(KvServer server) throws InterruptedException {
        for (int attempt = 0; attempt < COMPARE_ATTEMPTS && !hasCompared; attempt++) {
            Poll.pause(COMPARE_PAUSE);
            compare(server);
        }
        if (!hasCompared) {
            messages.accept("could not compare the settings with those of all other nodes; see: raftkv ctl config");
        }
    }

    /** Returns a version of the cluster's users that has the changes. */
    private synchronized long sendUsers(CoordinatorClient coordinator)
            throws IOException, InterruptedException, ExecutionException {
        UserLines present = usersOf(coordinator);
        if (present.version() == 0 && !Files.exists(userRecord)) {
            Lines.NONE.store(userRecord); // The cluster is new, so all users of this node count as edits.
        }
        Lines recorded = Lines.load(userRecord);
        // Another reading of the same file is no edit.
        boolean isOfRelease =
                isFirstStart && recorded != null && !recorded.equals(Lines.NONE) && !recorded.equals(users.lines());
        FileUsers wanted = isOfRelease ? users.asReleased() : users;
        Set<String> due = wanted.dueAtStart(recorded, present);
        change(coordinator, wanted.changes(due, recorded, founding.isAlone()));
        if (recorded != null && !due.equals(wanted.lines().editedSince(recorded))) {
            messages.accept(
                    "the default user of the cluster had no password, and has the line of this node again (requirepass)");
        }
        users.lines().store(userRecord);
        return (due.isEmpty() ? present : usersOf(coordinator)).version();
    }

    private static UserLines usersOf(CoordinatorClient coordinator) {
        return coordinator.users(-1).orElseThrow();
    }

    private void change(CoordinatorClient coordinator, List<String[]> commands)
            throws InterruptedException, ExecutionException {
        for (String[] command : commands) {
            coordinator.call(command).get();
            if (command[0].equals(FileUsers.DELETE)) {
                messages.accept(
                        "deleted user " + command[1] + " from the cluster, because the configuration does not name it");
            }
        }
    }

    /** Returns whether the cluster has new values. */
    private boolean sendSettings(CoordinatorClient coordinator)
            throws IOException, InterruptedException, ExecutionException {
        FileSettings own = lines.settings();
        Lines recorded = Lines.load(settingRecord);
        SettingValues stored = coordinator.settings();
        List<SettingEdit> edits = recorded == null && !founding.founders().isEmpty()
                ? own.ofFounder(stored, founding.address())
                : own.edits(Objects.requireNonNullElse(recorded, own.lines()), stored, founding.address());
        if (edits.isEmpty()) {
            return false;
        } else if (Feature.SETTING_SOURCES.isIn(coordinator.level())) {
            coordinator.call(SettingEdit.command(stored.version(), edits)).get();
            return true;
        }
        // Nodes of earlier releases follow their own files until the cluster has a value, so an edit only replaces one.
        List<String> pairs = edits.stream()
                .filter(edit -> stored.values().containsKey(edit.name()))
                .flatMap(edit -> Stream.of(edit.name(), edit.value()))
                .toList();
        if (!pairs.isEmpty()) {
            coordinator
                    .call(Stream.concat(Stream.of("SETTINGS.SET"), pairs.stream())
                            .toArray(String[]::new))
                    .get();
        }
        return !pairs.isEmpty();
    }

    private void sayWithoutLine(List<String> settings, Users present) {
        List<String> all = Stream.concat(settings.stream(), users.withoutLine(present).stream())
                .toList();
        if (!all.isEmpty()) {
            messages.accept("in force without a line here: "
                    + all.stream().limit(SHOWN_NAMES).collect(Collectors.joining(", "))
                    + (all.size() > SHOWN_NAMES ? " and " + (all.size() - SHOWN_NAMES) + " more" : "")
                    + ". The cluster stores them; CONFIG SET and ACL change them");
        }
    }

    @Override
    public synchronized void loadUsers(CoordinatorClient coordinator) throws IOException {
        try {
            FileUsers read = Objects.requireNonNull(lines.reload()).get();
            Lines recorded = Lines.load(userRecord);
            boolean isAlone = founding.isAlone() && coordinator.info().nodes().size() == 1;
            change(coordinator, read.changes(read.dueAtLoad(recorded, usersOf(coordinator)), recorded, isAlone));
            users = read;
            read.lines().store(userRecord);
            Users present = new Users();
            present.replaceAll(usersOf(coordinator));
            sayWithoutLine(List.of(), present);
        } catch (ConfigException e) {
            throw new IOException(e.getMessage() + ". No user was changed", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw partlyLoaded(e);
        } catch (ExecutionException | CoordinatorException | IOException e) {
            throw partlyLoaded(e);
        }
    }

    private static IOException partlyLoaded(Exception cause) {
        return new IOException("some users may not be loaded, so repeat ACL LOAD: " + FailureText.of(cause), cause);
    }

    @Override
    public boolean hasAclFile() {
        return lines.reload() != null;
    }

    @Override
    public List<String> usersNotInForce(Users present) {
        return users.notInForce(present, hasAclFile() ? "ACL LOAD" : "ACL SETUSER");
    }

    @Override
    public Map<String, String> places() {
        return lines.settings().places();
    }

    @Override
    public DisabledCommands disabledCommands() {
        return DisabledCommands.in(lines.settings().lines().byName());
    }

    @Override
    public void useGate(CommandGate ofDisabled) {
        disabledGate = ofDisabled;
    }

    /** Returns a gate that refuses the disabled commands, and all commands until the server has read its settings. */
    CommandGate disabledGate() {
        return (connection, args) -> disabledGate.refusal(connection, args);
    }

    @Override
    public boolean isPending(String setting) {
        return !sent.isDone() && editedSettings.contains(setting);
    }

    @Override
    public CompletableFuture<?> sent() {
        return sent;
    }

    @Override
    public CompletableFuture<Long> openFrom() {
        return openFrom;
    }
}
