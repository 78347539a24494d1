package io.raftkv.system.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.node.SavePoints;
import io.raftkv.node.SaveTarget;
import io.raftkv.rdb.RdbReader;
import io.raftkv.system.harness.TestCluster;
import io.raftkv.transfer.Visitor;
import io.raftkv.transfer.file.WholeFile;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Saves a shared database on each server, while writes span its shards. */
@Tag("full")
class SaveCutTest {
    private static final int SAVES = Integer.getInteger("save.cuts", 9);
    private static final int WRITERS = 6;

    @TempDir
    Path folder;

    private volatile boolean isOver;

    private record Target(Path file) implements SaveTarget {
        @Override
        public Path temporary() {
            return WholeFile.temporary(file);
        }

        @Override
        public boolean isKnown() {
            return false;
        }

        @Override
        public Map<String, String> facts() {
            return Map.of();
        }

        @Override
        public void replace() throws IOException {
            WholeFile.finish(file);
        }
    }

    @Test
    void eachFileShowsOneMomentAlsoDuringASplit() throws Exception {
        try (TestCluster cluster = new TestCluster(folder, 3)) {
            cluster.set("shared-database", 0).startCoordinator(4).startAll().joinInGroupsOf(3);
            cluster.run("ctl wait").succeeded();
            for (int server = 0; server < 3; server++) {
                cluster.server(server).saveTo(new Target(file(server)), SavePoints.NONE);
            }
            List<CompletableFuture<?>> work = new ArrayList<>();
            try {
                for (int writer = 0; writer < WRITERS; writer++) {
                    work.add(renameOnAndOn(new Keys(cluster.plain(writer % 3).port()), "token" + writer));
                }
                for (int save = 0; save < SAVES; save++) {
                    if (save == SAVES / 3) {
                        work.add(inBackground(() -> cluster.run("ctl split 1").succeeded()));
                    }
                    saveAndCheck(cluster, save % 3, "save" + save);
                }
            } finally {
                isOver = true;
            }
            work.forEach(CompletableFuture::join);

            cluster.stop(0);
            saveAndCheck(cluster, 1, "without a server");
        }
    }

    @Test
    void eachServerSavesTheShardsOfAllGroups() throws Exception {
        try (TestCluster cluster = new TestCluster(folder, 2)) {
            cluster.set("shared-database", 0).startCoordinator(2).startAll().joinInGroupsOf(1);
            List<CompletableFuture<?>> work = new ArrayList<>();
            try {
                for (int writer = 0; writer < WRITERS; writer++) {
                    work.add(renameOnAndOn(new Keys(cluster.plain(writer % 2).port()), "token" + writer));
                }
                for (int server = 0; server < 2; server++) {
                    cluster.server(server).saveTo(new Target(file(server)), SavePoints.NONE);
                    saveAndCheck(cluster, server, "save" + server);
                }
            } finally {
                isOver = true;
            }
            work.forEach(CompletableFuture::join);
        }
    }

    private static CompletableFuture<?> inBackground(Runnable task) {
        return CompletableFuture.runAsync(task, work -> new Thread(work).start());
    }

    private CompletableFuture<?> renameOnAndOn(Keys keys, String token) {
        keys.call("SET", token + ":0", "v");
        return inBackground(() -> {
            try (keys) {
                for (int i = 0; !isOver; i++) {
                    keys.call("RENAME", token + ":" + i, token + ":" + (i + 1));
                }
            }
        });
    }

    private Path file(int server) {
        return folder.resolve(server + ".rdb");
    }

    private void saveAndCheck(TestCluster cluster, int server, String lastKey) throws IOException {
        try (Keys keys = new Keys(cluster.plain(server).port())) {
            keys.call("SELECT", 5);
            keys.send("FLUSHDB");
            keys.send("SET", lastKey, "v");
            keys.send("SAVE");
            keys.finish();
        }
        List<String> found = new ArrayList<>();
        Visitor names = (database, value) ->
                found.add(database + " " + new String(value.key(), StandardCharsets.UTF_8).replaceFirst(":.*", ""));
        try (InputStream in = Files.newInputStream(file(server))) {
            RdbReader.read(in, 1 << 20, names.from(0));
        }
        Stream<String> tokens = IntStream.range(0, WRITERS).mapToObj(writer -> "0 token" + writer);
        assertThat(found)
                .containsExactlyInAnyOrderElementsOf(
                        Stream.concat(tokens, Stream.of("5 " + lastKey)).toList());
    }
}
