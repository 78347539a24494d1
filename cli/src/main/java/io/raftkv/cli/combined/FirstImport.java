package io.raftkv.cli.combined;

import io.raftkv.cli.console.Console;
import io.raftkv.kvclient.KvClient;
import io.raftkv.protocol.ShardRouting;
import io.raftkv.transfer.ClusterServers;
import io.raftkv.transfer.Keyspace;
import io.raftkv.transfer.redis.ImportRun;
import io.raftkv.transfer.redis.SavedFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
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

    /** Returns when the node has all data of Redis, or there are none to import. */
    void runIfDue(NodePlan plan) throws IOException, InterruptedException, ExecutionException {

        Path keyFolder = folder.path().resolve("import-keys");
        folder.delete(keyFolder); // Not right after the import: its node still watches the files.
        Path source = folder.state().stage() == NodeFolder.Stage.MEMBER ? null : source(settings);
        if (source == null) {
            return;
        } else if (!plan.founding().foundsAlone()) {
            console.err()
                    .println(source
                            + " is not imported: this node joins the cluster of the others. If there is none yet, stop the node with"
                            + " the newest data, run its line once as 'raftkv node init ...', and start it again");
            return;
        }
        console.err().println("importing " + source + "; the port opens when that is complete");
        folder.store(NodeFolder.State.of(NodeFolder.Stage.IMPORTING));
        NodeKeys keys = new NodeKeys(keyFolder);
        keys.create();
        run(plan.hidden(settings, folder, keys), source);
        folder.store(
                new NodeFolder.State(NodeFolder.Stage.MEMBER, plan.founding().address(), List.of()));
    }

    private void run(NodePlan hidden, Path source) throws IOException, InterruptedException, ExecutionException {
        try (RunningNode node = RunningNode.start(hidden, folder, LOG::info, null)) {
            CompletableFuture.anyOf(node.listening(), node.failure()).get();
            if (node.failure().isDone()) {
                throw new ExecutionException(node.failure().get());
            }
            try (KvClient client = KvClient.connect(
                    hidden.client().withService(ShardRouting.SERVICE).withRequestTimeoutMs(60_000))) {
                client.scan("*").forEachRemaining(key -> {}); // Asks each shard until it replies.
            }
            Console messages = new Console(
                    console.in(),
                    console.err(),
                    console.err(),
                    false,
                    console.outTerminal(),
                    console.columns(),
                    name -> null);
            try (ClusterServers cluster = new ClusterServers(hidden.client().withRequestTimeoutMs(60_000))) {
                if (!new ImportRun(messages, new Keyspace(cluster, true, null), false, true)
                        .fromFiles(SavedFiles.of(source))) {
                    throw new IOException("not all keys of " + source
                            + " have arrived, so this node does not serve; raise maxmemory, or add: --import no");
                }
            }
        }
    }

    /** Returns the file that Redis would load, or null. */
    static @Nullable Path source(NodeSettings settings) throws IOException {
        if (!settings.isYes(NodeOption.IMPORT, true)) {
            return null;
        }
        Path dir = settings.dir().toAbsolutePath();
        String name = settings.text(NodeOption.APPENDFILENAME, "appendonly.aof");
        Path parts = dir.resolve(settings.text(NodeOption.APPENDDIRNAME, "appendonlydir"));
        Path rdb = existing(dir.resolve(settings.text(NodeOption.DBFILENAME, "dump.rdb")));
        Path manifest = existing(parts.resolve(name + ".manifest"));
        Path aof = !settings.isYes(NodeOption.APPENDONLY, true)
                ? null
                : manifest != null ? manifest : existing(dir.resolve(name));
        if (rdb == null || aof == null) {
            return rdb == null ? aof : rdb;
        }
        boolean isNewer = lastWrite(manifest != null ? parts : aof).compareTo(lastWrite(rdb)) >= 0;
        return settings.isYes(NodeOption.APPENDONLY, isNewer) ? aof : rdb;
    }

    /** A file in a folder that this user may not read must not count as missing. */
    private static @Nullable Path existing(Path file) throws IOException {
        try {
            return Files.readAttributes(file, BasicFileAttributes.class).isRegularFile() ? file : null;
        } catch (NoSuchFileException e) {
            return null;
        }
    }

    private static FileTime lastWrite(Path fileOrFolder) throws IOException {
        FileTime last = FileTime.fromMillis(0);
        try (Stream<Path> files = Files.walk(fileOrFolder, 1)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                last = Collections.max(List.of(last, Files.getLastModifiedTime(file)));
            }
        }
        return last;
    }
}
