package io.raftkv.kvserver.apply;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Limits;
import io.raftkv.kvserver.command.Queued;
import io.raftkv.kvserver.command.Watched;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.PageEngine;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.protocol.SlotOwners;
import io.raftkv.protocol.SlotRange;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.MemoryState;
import io.raftkv.testkit.Releases;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Replicas of a release apply what a newer leader writes during an upgrade. So each form of an entry keeps its bytes at its level. */
class ReleasedEntriesTest {
    private static final String FILE = "entries.txt";
    private static final Limits LIMITS = new Limits(1024, 1024);

    @ParameterizedTest
    @MethodSource(Releases.EACH)
    void entriesOfAReleasedLevelHaveTheSameBytes(String commit) throws Exception {
        List<String> released = Files.readAllLines(Releases.file(commit, FILE));
        assertThat(lines(Integer.parseInt(released.get(0).substring("level ".length()))))
                .containsAll(released);
    }

    @Test
    @EnabledIfSystemProperty(named = "record", matches = ".+")
    void record() throws Exception {
        Files.write(
                Releases.file(System.getProperty("record"), FILE),
                lines(FeatureLevel.own()),
                StandardOpenOption.CREATE_NEW);
    }

    private static List<String> lines(int level) throws CommandException {
        Queued set = new Queued(5, DataCommands.get("set"), args("SET", "key", "v".repeat(130)));
        List<Queued> two = List.of(set, new Queued(6, DataCommands.versions(), args("WATCH", "key")));
        List<Watched> watched = List.of(new Watched(5, Key.of(args("key")[0]), 77));
        Bytes once = CommandEncoder.encodeOnce(set.command(), level, set.args(), LIMITS, 7, 9, 8);
        Map<String, Bytes> forms = new LinkedHashMap<>();
        forms.put("write", CommandEncoder.encode(set.command(), level, set.args(), LIMITS));
        forms.put("once", once);
        forms.put("once-in-a-database", CommandEncoder.encodeOnce(set, level, LIMITS, 7, 9));
        forms.put("no-memory", CommandEncoder.noMemoryInPlaceOf(once));
        forms.put("time", CommandEncoder.time());
        forms.put("expire", CommandEncoder.expire());
        forms.put("flush", CommandEncoder.flush());
        forms.put("mark", new CommandLog().mark());
        forms.put("scripts", CommandEncoder.scripts(level, args("SCRIPT", "LOAD", "return 1"), LIMITS));
        forms.put("transaction", CommandEncoder.transaction(level, watched, two, LIMITS));
        for (boolean inOne : List.of(false, true)) {
            forms.put("transaction-" + inOne, CommandEncoder.transactionOnce(level, inOne, watched, two, LIMITS, 7, 9));
            forms.put("pipeline-" + inOne, CommandEncoder.pipelineOnce(level, inOne, two, LIMITS, 7, 9));
        }
        if (level >= 4) {
            addFormsOfLevelFour(forms, once);
        }
        List<String> lines = new ArrayList<>(List.of("level " + level));
        forms.forEach((name, bytes) -> lines.add(name + " " + HexFormat.of().formatHex(bytes.toArray())));
        return lines;
    }

    private static void addFormsOfLevelFour(Map<String, Bytes> forms, Bytes write) {
        SlotRange slots = new SlotRange(100, 200, 3, 17);
        Ownership.BatchId batch = new Ownership.BatchId(2, 300);
        forms.put("allowance", new Allowance(MemoryState.FULL, 1_000, 2_000, 3_000).before(write));
        forms.put("eviction", Evictions.encode(5, List.of(new Evictions.Victim(Key.of("key"), 77))));
        forms.put("no-parts", WriteParts.clear());
        forms.put("part", WriteParts.part(write, 11, 0));
        forms.put("last-part", WriteParts.last(write, 11));
        forms.put("detach", SlotEntries.detach(2, slots));
        forms.put(
                "attach",
                SlotEntries.part(
                        new Ownership.Batch(batch, slots, 9_000),
                        SlotEntries.readPart(new PageEngine(), KeyParts.Cursor.START, 1),
                        null));
        forms.put("drop", SlotEntries.drop(batch));
        forms.put("close", SlotEntries.close(17));
        forms.put("learn", SlotEntries.learn(SlotOwners.founding(2).with(slots)));
        forms.put("report", SlotEntries.reporting(CommandEncoder.flush(), BitSet.valueOf(new long[] {5})));
    }

    private static byte[][] args(String... words) {
        return Stream.of(words)
                .map(word -> word.getBytes(StandardCharsets.UTF_8))
                .toArray(byte[][]::new);
    }
}
