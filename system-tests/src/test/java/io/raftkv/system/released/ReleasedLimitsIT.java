package io.raftkv.system.released;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.resp.RespValue;
import io.raftkv.system.harness.Build;
import io.raftkv.system.released.SmallCluster.Kind;
import io.raftkv.testkit.Releases;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The largest writes that a release completes still complete with the same heap, a third of which holds data. */
@Tag("full")
@Tag("soak")
class ReleasedLimitsIT {
    private static final String HEAP = " -Xmx192m";
    private static final String MEGABYTE = "x".repeat(1 << 20);

    @TempDir
    Path folder;

    /** The newest release has passed this test beside the one before it. */
    @Test
    void writesNearTheLimitsOfAReleaseComplete() throws Exception {
        String commit = Releases.newest();
        List<RespValue> released = replies(Build.of(commit), commit);
        assertThat(replies(Build.PRESENT, "present")).isEqualTo(released);
    }

    /** Fails if a reply is an error. */
    private List<RespValue> replies(Build build, String name) throws Exception {
        try (SmallCluster cluster = new SmallCluster(build, folder.resolve(name), Kind.DEFAULT)) {
            cluster.javaOptions = HEAP;
            cluster.start();
            List<RespValue> replies = new ArrayList<>();
            try (Connection plain = cluster.connect(cluster.plainPort)) {
                for (int i = 0; i < 64; i++) {
                    plain.call(List.of("SET", "data" + i, MEGABYTE));
                }
                for (List<String> write : writes()) {
                    replies.add(plain.call(write));
                }
            }
            cluster.assertHealthy();
            return replies;
        }
    }

    private static List<String> script(String text) {
        return List.of("EVAL", text, "0");
    }

    private static List<List<String>> writes() {
        List<List<String>> writes = new ArrayList<>(List.of(
                List.of("SET", "large", "x".repeat((8 << 20) - 1024)),
                List.of("COPY", "large", "copy"),
                List.of("BITOP", "XOR", "copy", "large", "data0"),
                List.of("DEL", "large", "copy"),
                List.of("SETRANGE", "sparse", "536870000", "end"),
                List.of("DEL", "sparse"),
                script("local n = 0 for i = 1, 2000000 do n = n + 1 end return n"),
                script("local t = {} for i = 1, 250 do t[i] = string.rep('x', 250000) end return #t"),
                script("local t = {} for i = 1, 250000 do t[i] = {i} end return #t"),
                script("for i = 1, 20 do redis.call('copy', 'data0', 'c' .. i) end return redis.call('dbsize')"),
                script("for i = 1, 20 do redis.call('del', 'c' .. i) end return redis.call('dbsize')"),
                script("for i = 1, 20000 do redis.call('sadd', 'set', 'member' .. i) end return 1"),
                List.of("SUNIONSTORE", "union", "set"),
                List.of("SORT", "set", "ALPHA", "STORE", "list"),
                List.of("MULTI")));
        for (int i = 0; i < 10_000; i++) {
            writes.add(List.of("SET", "queued" + i, "x".repeat(700)));
        }
        writes.add(List.of("EXEC"));
        return writes;
    }
}
