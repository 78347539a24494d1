package io.raftkv.cli.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.cli.Run;
import io.raftkv.cli.console.ExitCode;
import io.raftkv.kvserver.apply.SlotEntries;
import io.raftkv.kvserver.apply.WriteParts;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.RaftOptions;
import io.raftkv.raft.core.CommandBatch;
import io.raftkv.raft.core.Entry;
import io.raftkv.raft.core.GroupWrite;
import io.raftkv.raft.core.HardState;
import io.raftkv.raft.log.FileDisk;
import io.raftkv.raft.log.SharedLog;
import io.raftkv.raft.session.SessionCommand;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Entry 2 of group 5 has two commands. The later ones belong to migrations and large writes. */
class SkipTranscriptTest {
    private static final Bytes OTHER = SessionCommand.plain(Bytes.utf8("other"));

    @TempDir
    Path folder;

    @BeforeEach
    void write() throws IOException {
        try (SharedLog log =
                SharedLog.open(new FileDisk(folder), "log", new RaftOptions(), "test", 0xa1, Runnable::run)) {
            log.createReplica(5, 1);
            List<Entry> entries = List.of(
                    Entry.of(1, 2, Entry.encodeBody(Entry.Type.NO_OP, 7, 7, Bytes.EMPTY)),
                    Entry.of(2, 2, CommandBatch.encodeBody(7, 7, List.of(Bytes.utf8("good"), Bytes.utf8("poison")))),
                    entry(3, SlotEntries.close(1), SlotEntries.reporting(OTHER, new BitSet())),
                    entry(4, WriteParts.clear()),
                    entry(5, WriteParts.part(SlotEntries.close(1), 4, 0), WriteParts.last(SlotEntries.close(1), 4)),
                    entry(6, WriteParts.clear()),
                    entry(7, WriteParts.part(OTHER, 6, 0), WriteParts.last(OTHER, 6)));
            log.append(List.of(new GroupWrite(5, new HardState(2, null), null, entries)), () -> {});
        }
    }

    private static Entry entry(long index, Bytes... commands) {
        return Entry.of(index, 2, CommandBatch.encodeBody(7, 7, List.of(commands)));
    }

    private Run run(String... words) {
        List<String> args = new ArrayList<>(List.of("log", "skip", folder.toString(), "--group", "5"));
        args.addAll(List.of(words));
        return Run.with("", args.toArray(String[]::new));
    }

    @Test
    void saysWhatWouldBeDoneAndDoesItOnce() {
        Run plan = run("--index", "2", "--command", "1");
        assertThat(plan.err()).isEmpty();
        assertThat(plan.out()).startsWith("""
                group 5
                replica a1.1
                entry 2/2
                command 1
                commands in the entry 2
                bytes 6
                checksum\s""").endsWith("""
                executed false
                nothing was changed; to carry out this plan: raftkv log skip %s --group 5 --index 2 --command 1 --execute
                """.formatted(folder));
        assertThat(plan.code()).isEqualTo(ExitCode.OK);

        Run done = run("--index", "2", "--command", "1", "--execute");
        assertThat(done.out()).contains("executed true\n", "done; run the same command for the other servers");
        Run again = run("--index", "2", "--command", "1", "--execute");
        assertThat(again.out()).contains("executed false\n", "nothing to do: the command was removed before");
        assertThat(again.code()).isEqualTo(ExitCode.OK);
        assertThat(run("--index", "9").out()).contains("nothing to do: this log ends before the entry");
    }

    @Test
    void refusesWhatCannotBeMeant() {
        Run several = run("--index", "2");
        assertThat(several.err()).contains("has 2 commands, counted from 0; name the one that failed");
        assertThat(several.code()).isEqualTo(ExitCode.USAGE);
        assertThat(run("--index", "1").err()).contains("contains no commands");
    }

    @Test
    void refusesCommandsThatMoveSlots() {
        for (Run refused : List.of(
                run("--index", "3", "--command", "0", "--execute"),
                run("--index", "5", "--command", "0"),
                run("--index", "5", "--command", "1"))) {
            assertThat(refused.err()).contains("moves hash slots between shards");
            assertThat(refused.code()).isEqualTo(ExitCode.FAILED);
        }
        assertThat(run("--index", "3", "--command", "0").code())
                .as("it is still there")
                .isEqualTo(ExitCode.FAILED);
        assertThat(run("--index", "3", "--command", "1").code()).isEqualTo(ExitCode.OK);
        assertThat(run("--index", "7", "--command", "1").code()).isEqualTo(ExitCode.OK);
    }
}
