package io.raftkv.cli.backup;

import io.raftkv.cli.Console;
import io.raftkv.cli.ProgressLine;
import io.raftkv.cli.Units;
import io.raftkv.config.HostPort;
import io.raftkv.resp.RespValue;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;

/**
 * Imports all databases of a running Redis, and follows its writes as a replica does, until an operator ends this.
 *
 * <ol>
 *   <li>{@link ImportFolder} receives a snapshot, and {@link StreamReceiver} everything that Redis writes since.
 *   <li>{@link RdbImport} stores the snapshot, and {@link StreamWriter} executes the writes.
 *   <li>At the end, keys get their real deadlines, see {@link StreamCommand}.
 * </ol>
 *
 * <p>Threads: one; the receiver has its own.
 */
final class LiveImport {
    private static final int IDLE_MS = 300;

    private final Console console;
    private final ClusterServers cluster;
    private final List<HostPort> endpoints;
    private final RedisSource source;
    private final ImportFolder folder;
    private final boolean replaces;
    /** Returns whether the import should end as soon as it has everything. */
    private final BooleanSupplier shouldEnd;

    LiveImport(
            Console console,
            ClusterServers cluster,
            RedisSource source,
            ImportFolder folder,
            boolean replaces,
            BooleanSupplier shouldEnd)
            throws IOException {
        this.console = console;
        this.cluster = cluster;
        this.endpoints = cluster.plainEndpoints();
        this.source = source;
        this.folder = folder;
        this.replaces = replaces;
        this.shouldEnd = shouldEnd;
    }

    /** Returns whether everything was imported. */
    boolean run() throws IOException {
        ImportFolder.State state = folder.read();
        RedisSource.Raw link = null;
        if (state == null) {
            checkTarget();
            checkDatabases();
            link = StreamReceiver.handshake(source);
            try (TransferProgress progress =
                    new TransferProgress(console, "receiving the snapshot of " + source.address())) {
                state = folder.receive(source, link, link.call("PSYNC", "?", "-1"), bytes -> progress.show(0, bytes));
            } catch (IOException | RuntimeException e) {
                link.close();
                throw e;
            }
        } else if (!state.source().equals(source.address().toString())) {
            throw new IllegalArgumentException(
                    folder.path() + " has an import from " + state.source() + "; choose another folder with --spool");
        }
        DoubtfulKeys doubtful = new DoubtfulKeys(folder.path().resolve("doubtful-keys"));
        try (ReplicationLog log = new ReplicationLog(folder.path(), state.offset());
                StreamReceiver receiver = new StreamReceiver(source, folder, state, log, link);
                StreamWriter writer = new StreamWriter(cluster, endpoints, state.id(), doubtful::add)) {
            Thread thread = new Thread(receiver, "raftkv-import-receiver");
            thread.setDaemon(true);
            thread.start();
            StreamWriter.Position position = writer.position();
            if (position == null) {
                position = load(writer, state, doubtful);
            } else {
                console.err().println("continuing the import from " + source.address());
                try (ReplicationLog.Reader in = log.new Reader(position.from())) {
                    new UnitReader(in, position.fromDatabase(), doubtful, command -> {}).doubtUntil(position.to());
                }
            }
            return follow(log, receiver, writer, position, doubtful);
        }
    }

    private void checkTarget() throws IOException {
        try (ServerLink link = cluster.connect(endpoints.get(0))) {
            Map<Integer, Long> sizes = new SourceKeys(link).sizes();
            if (!sizes.isEmpty() && !replaces) {
                throw new IllegalArgumentException("the databases " + sizes.keySet()
                        + " of the cluster have keys; --replace deletes all databases before the import");
            }
        }
    }

    /**
     * Checks that one transaction can use all databases of Redis. No transaction can if the cluster spreads the databases over its
     * shards, see docs/backup.md.
     */
    private void checkDatabases() throws IOException {
        try (ServerLink target = cluster.connect(endpoints.get(0));
                ServerLink redis = source.connect(cluster.loops())) {
            Set<Integer> used = new SourceKeys(redis).sizes().keySet();
            target.call("MULTI");
            RespValue select = target.replyTo(target.send(ServerLink.bytes("SELECT", "1")));
            if (select.isError() && !Set.of(0).containsAll(used)) {
                throw new IllegalArgumentException("Redis has keys in the databases " + used
                        + ", and those of the cluster are spread over its shards. Then writes can be followed only in database 0;"
                        + " use --scan, or a cluster whose databases are together");
            }
        }
    }

    private StreamWriter.Position load(StreamWriter writer, ImportFolder.State state, DoubtfulKeys doubtful)
            throws IOException {
        String marker = writer.marker();
        if (marker == null) {
            checkTarget();
        } else if (!marker.startsWith(state.id() + " ") && !replaces) {
            throw new IllegalArgumentException(
                    "another import into these databases has not ended; continue it with its folder, or"
                            + " use --replace to start again");
        }
        writer.beginLoading();
        try (Destination destination = new PlainDestination(cluster)) {
            RdbImport run = new RdbImport(console, destination, true, StreamCommand.SHIFT_MS);
            run.onFailure((key, database) -> doubtful.add(database, key));
            run.run(folder.snapshot(), database -> database);
            console.err()
                    .println("snapshot: " + run.summary()
                            + (run.failures() > 0 ? ". The end of the import tries these keys once more" : ""));
        }
        return writer.loaded(state.offset());
    }

    private boolean follow(
            ReplicationLog log,
            StreamReceiver receiver,
            StreamWriter writer,
            StreamWriter.Position begin,
            DoubtfulKeys doubtful)
            throws IOException {
        StreamWriter.Position position = begin;
        boolean wasComplete = false;
        long endOffset = -1; // That of Redis when the end was requested.
        try (ProgressLine line = new ProgressLine(console);
                ReplicationLog.Reader in = log.new Reader(position.to())) {
            UnitReader reader = new UnitReader(in, position.database(), doubtful, this::storeScript);
            while (true) {
                String failure = receiver.failure();
                if (failure != null) {
                    throw new IOException(failure + ". Raise repl-backlog-size in Redis, delete the folder "
                            + folder.path() + ", and start again with --replace");
                }
                if (in.await(IDLE_MS)) {
                    position = writer.write(position, reader.units(StreamCommand.SHIFT_MS));
                    log.deleteBefore(position.from());
                }
                long lag = log.end() - position.to();
                line.show(status(receiver, writer, reader.commands(), lag));
                if (endOffset < 0 && shouldEnd.getAsBoolean()) {
                    endOffset = offsetOfSource();
                }
                boolean isCurrent = lag == 0 && receiver.interruption() == null;
                if (isCurrent && endOffset >= 0 && position.to() >= endOffset) {
                    line.end();
                    boolean isSound = end(in, reader, writer, position, doubtful);
                    if (isSound) {
                        log.close();
                        doubtful.delete();
                        folder.delete();
                    }
                    return isSound;
                } else if (isCurrent && endOffset < 0 && !wasComplete) {
                    wasComplete = true;
                    line.end();
                    console.err()
                            .println("everything that " + source.address()
                                    + " has is imported, and its writes are followed."
                                    + " To switch: stop the writes there, then press Enter here");
                }
            }
        }
    }

    private String status(StreamReceiver receiver, StreamWriter writer, long commands, long lag) {
        String interruption = receiver.interruption();
        return String.format(
                Locale.ROOT,
                "following %s: %,d writes imported, %s behind%s%s",
                source.address(),
                commands,
                Units.bytes(lag),
                interruption == null ? "" : "; no connection: " + interruption,
                writer.waitsFor().isEmpty() ? "" : "; the cluster does not accept writes: " + writer.waitsFor());
    }

    private long offsetOfSource() throws IOException {
        try (ServerLink link = source.connect(cluster.loops())) {
            return new SourceKeys(link).offset();
        }
    }

    /** May be repeated after a restart, which does not change the result. */
    private void storeScript(StreamCommand command) throws IOException {
        byte[][] words = command.words();
        if (command.name().equals("function")
                && words.length == 3
                && StreamCommand.text(words[1]).equalsIgnoreCase("load")) {
            words = new byte[][] {words[0], words[1], "REPLACE".getBytes(StandardCharsets.US_ASCII), words[2]};
        }
        try (ServerLink link = cluster.connect(endpoints.get(0))) {
            link.call(words);
        } catch (ServerLink.ErrorReply e) {
            console.err().println("a function was not imported: " + e.getMessage());
        }
    }

    /** Completes the import. Redis should have no more writes. Returns whether everything was imported. */
    private boolean end(
            ReplicationLog.Reader in,
            UnitReader reader,
            StreamWriter writer,
            StreamWriter.Position last,
            DoubtfulKeys doubtful)
            throws IOException {
        StreamWriter.Position position = last;
        List<String> failures = new ArrayList<>();
        boolean haveChanged = false;
        try (ServerLink link = source.connect(cluster.loops());
                ServerLink target = cluster.connect(endpoints.get(0));
                Destination destination = new PlainDestination(cluster)) {
            long lost = copyAgain(new SourceKeys(link), destination, doubtful);
            if (lost > 0) {
                failures.add(lost + (lost == 1 ? " key" : " keys") + " could not be stored");
            }
            DeadlineReset.run(new SourceKeys(target), destination);
            while (in.await(0)) { // Redis still has writes.
                List<StreamWriter.Unit> late = reader.units(0);
                position = writer.write(position, late);
                // After the write, because a command that fails makes its keys doubtful.
                haveChanged |=
                        late.stream().flatMap(unit -> unit.commands().stream()).anyMatch(doubtful::areChangedBy);
            }
            writer.end();
        }
        if (haveChanged) {
            failures.add("Redis has changed some keys while they were copied once more, so their values may differ."
                    + " Stop its writes, and import again");
        }
        if (!doubtful.otherFailures().isEmpty()) {
            failures.add("these commands have failed: " + doubtful.otherFailures());
        }
        failures.forEach(console.err()::println);
        console.out()
                .println(String.format(
                        Locale.ROOT,
                        "imported %s from %s until %s (%,d writes since the snapshot)",
                        failures.isEmpty() ? "everything" : "NOT everything",
                        source.address(),
                        Clock.systemUTC().instant(),
                        reader.commands()));
        return failures.isEmpty();
    }

    /** Copies the keys once more for which a command has failed. Returns the number of those that cannot be stored. */
    private long copyAgain(SourceKeys keys, Destination destination, DoubtfulKeys doubtful) throws IOException {
        RdbImport run = new RdbImport(console, destination, true, 0);
        for (Map.Entry<Integer, List<byte[]>> some : doubtful.all().entrySet()) {
            for (byte[] key : some.getValue()) {
                run.delete(some.getKey(), key);
            }
            keys.read(some.getKey(), some.getValue(), run::store);
        }
        run.finish();
        return run.failures();
    }
}
