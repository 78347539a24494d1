package io.raftkv.cli.combined;

import io.raftkv.cli.console.Console;
import io.raftkv.kvclient.KvClient;
import io.raftkv.protocol.ShardRouting;
import io.raftkv.transfer.Capacity;
import io.raftkv.transfer.ClusterServers;
import io.raftkv.transfer.Keyspace;
import io.raftkv.transfer.Uploader;
import io.raftkv.transfer.backup.FileCopy;
import io.raftkv.transfer.backup.RdbFile;
import io.raftkv.transfer.redis.ImportRun;
import io.raftkv.transfer.redis.SavedFiles;
import io.raftkv.transfer.text.Units;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Imports the data that Redis has left in {@code dir}, at the first start of a node. The node runs hidden meanwhile, with other keys and on
 * loopback. So neither a client nor another node sees a part of the data, and an import that was interrupted begins again from nothing.
 *
 * <p>Threads: one.
 */
record FirstImport(NodeSettings settings, NodeFolder folder, Console console) {
    private static final Logger LOG = LoggerFactory.getLogger(FirstImport.class);

    private static final int REQUEST_MS = 60_000;
    private static final int HEAP_PERCENT = 90;
    private static final String SHARED = "shared-database";
    /** Redis applies no limits while it loads. */
    private static final Map<String, Object> NO_LIMITS = Map.of(
            "maxmemory",
            HEAP_PERCENT + "%",
            "maxmemory-policy",
            "noeviction",
            "maxmemory-policy-overrides",
            "none",
            "maxdisk-mb",
            0,
            "maxValueBytes",
            Capacity.LARGEST.maxValueBytes(),
            "maxWriteSteps",
            Integer.MAX_VALUE,
            "maxWriteBytes",
            HEAP_PERCENT + "%",
            "maxConnections",
            1_000,
            "timeout",
            0);

    /** Imports the data of Redis, if any, and names the files that it has not imported. Returns the plan for this start. */
    NodePlan runIfDue(NodePlan plan) throws IOException, InterruptedException, ExecutionException {
        folder.delete(scratch()); // Not right after the import: its node still watches the keys.
        RedisFiles files = plan.files();
        boolean isMember = folder.state().stage() == NodeFolder.Stage.MEMBER;
        files.claimFolder(isMember);
        boolean isDue = !isMember && files.hasSource();
        if (isDue && !plan.founding().foundsAlone()) {
            console.err()
                    .println("the file of Redis in " + settings.dir().toAbsolutePath()
                            + " is not imported: this node joins the cluster of the others. If there is none yet, stop the node with"
                            + " the newest data, run its line once as 'raftkv node init ...', and start it again");
            return plan;
        }
        NodePlan next = isDue ? run(plan, files.source()) : plan;
        files.describeOthers().ifPresent(console.err()::println);
        return next;
    }

    private Path scratch() {
        return folder.path().resolve("import-keys");
    }

    private NodePlan run(NodePlan plan, Path source) throws IOException, InterruptedException, ExecutionException {
        console.err().println("importing " + source + "; the port opens when that is complete");
        FileRecord imported = plan.files().afterImport();
        folder.store(NodeFolder.State.of(NodeFolder.Stage.IMPORTING));
        NodeKeys keys = new NodeKeys(scratch());
        keys.create();
        Path replayed = scratch().resolve("replayed.rdb");
        // The commands of an append-only file may span hash slots. So whole databases replay them, and the result is
        // imported.
        boolean needsReplay = plan.server().operation().sharedDatabase() != ClusterServers.NONE_SHARED
                && !source.equals(plan.files().file());
        if (needsReplay) {
            Map<String, Object> whole = new HashMap<>(NO_LIMITS);
            whole.put(SHARED, ClusterServers.NONE_SHARED);
            load(plan.hidden(settings, folder, keys, whole), source, loaded -> export(loaded, replayed));
            folder.beginAgain(NodeFolder.Stage.IMPORTING);
        }
        long usedBytes =
                load(plan.hidden(settings, folder, keys, NO_LIMITS), needsReplay ? replayed : source, loaded -> {});
        Files.deleteIfExists(replayed);
        imported.store(folder.path());
        folder.store(
                new NodeFolder.State(NodeFolder.Stage.MEMBER, plan.founding().address(), List.of()));
        return withRoomFor(usedBytes, plan);
    }

    private interface LastStep {
        void run(Keyspace loaded) throws IOException;
    }

    /** Returns {@code used_memory}. */
    private long load(NodePlan hidden, Path source, LastStep last)
            throws IOException, InterruptedException, ExecutionException {
        try (RunningNode node = RunningNode.start(hidden, folder, LOG::info, null)) {
            CompletableFuture.anyOf(node.listening(), node.failure()).get();
            if (node.failure().isDone()) {
                throw new ExecutionException(node.failure().get());
            }
            try (KvClient client = KvClient.connect(
                    hidden.client().withService(ShardRouting.SERVICE).withRequestTimeoutMs(REQUEST_MS))) {
                client.scan("*").forEachRemaining(key -> {}); // Asks each shard until it replies.
            }
            try (ClusterServers cluster =
                    new ClusterServers(hidden.client().withRequestTimeoutMs(REQUEST_MS), REQUEST_MS)) {
                Keyspace target = new Keyspace(cluster, true, null);
                copy(source, target);
                last.run(target);
                return Long.parseLong(
                        cluster.ask(server -> server.info("memory").getOrDefault("used_memory", "0")));
            }
        }
    }

    private void copy(Path source, Keyspace target) throws IOException {
        Console messages = new Console(
                console.in(),
                console.err(),
                console.err(),
                false,
                console.outTerminal(),
                console.columns(),
                name -> null);
        try {
            if (!new ImportRun(messages, target, false, true).fromFiles(SavedFiles.of(source))) {
                throw new IOException("not all keys of " + source
                        + " have arrived, so this node does not serve; to start empty, add: --import no");
            }
        } catch (IOException e) {
            if (Stream.<Throwable>iterate(e, Objects::nonNull, Throwable::getCause)
                    .anyMatch(Uploader.NoMemory.class::isInstance)) {
                throw new IOException(
                        source + " does not fit the heap of "
                                + Units.bytes(Runtime.getRuntime().maxMemory())
                                + ", so this node does not serve; raise -Xmx in RAFTKV_JAVA_OPTS, or add: --engine rocksdb",
                        e);
            }
            throw e;
        }
    }

    private static void export(Keyspace loaded, Path file) throws IOException {
        try (RdbFile out = new RdbFile(file)) {
            new FileCopy(out).add(loaded, (records, part) -> {});
            out.finish();
        }
    }

    /** Data may count more here than in Redis. A cache would evict them before anybody can raise its limit. */
    private NodePlan withRoomFor(long usedBytes, NodePlan plan) {
        long heapBytes = Runtime.getRuntime().maxMemory();
        long limit = plan.server().maxMemory().of(heapBytes);
        if (MachineLimits.hasRoomFor(usedBytes, plan.server())) {
            return plan;
        }
        long neededMb = MachineLimits.maxmemoryMibFor(usedBytes);
        long granted = Math.max(limit, Math.min(neededMb << 20, heapBytes / 100 * HEAP_PERCENT));
        console.err()
                .println("these data need maxmemory " + neededMb + "mb here, and the configuration has " + (limit >> 20)
                        + "mb. This start uses " + (granted >> 20)
                        + "mb, as far as the heap has room. Raise maxmemory before the next"
                        + " start, or the node evicts keys or refuses writes, by its maxmemory-policy");
        return plan.withMaxmemory(granted);
    }
}
