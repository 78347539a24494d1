package io.raftkv.kvserver.apply;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.config.DatabaseSet;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Limits;
import io.raftkv.kvserver.command.Queued;
import io.raftkv.kvserver.command.Watched;
import io.raftkv.kvserver.command.feed.FeedRecord;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.PageEngine;
import io.raftkv.protocol.Bookmark;
import io.raftkv.protocol.Feature;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.protocol.FeedSettings;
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
        if (level >= 5) {
            addFormsOfLevelFive(forms, level);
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
        forms.put("learn", SlotEntries.learn(SlotOwners.founding(2).with(slots), Feature.SPLITS.level()));
        forms.put("report", SlotEntries.reporting(CommandEncoder.flush(), BitSet.valueOf(new long[] {5})));
    }

    private static void addFormsOfLevelFive(Map<String, Bytes> forms, int level) throws CommandException {
        TransactionId id = new TransactionId(3, 7, 9);
        TransactionPart part = new TransactionPart(
                new TransactionPart.Terms(id, List.of(1, 300), 2_000, 5, true),
                List.of(new Watched(0, Key.of("key"), 77)),
                List.of(new Queued(0, DataCommands.get("incr"), args("INCR", "key"))));
        forms.put("across-part", AcrossEntries.part(level, part, LIMITS, 7, 9));
        forms.put("across-fence", AcrossEntries.fence(7, 9));
        forms.put("across-commit", AcrossEntries.finish(id, true));
        forms.put("across-abort", AcrossEntries.finish(id, false));
        forms.put("across-forget", AcrossEntries.forget(List.of(id, new TransactionId(4, 8, 10))));
        for (Sharing.Step step : Sharing.Step.values()) {
            forms.put("sharing-" + step, Sharing.encode(5, step, 11, 7, 9));
        }
        for (Evictions.Scale scale : Evictions.Scale.values()) {
            forms.put(
                    "eviction-" + scale,
                    Evictions.encode(
                            5, List.of(new Evictions.Victim(Key.of("key"), 77)), new Evictions.Score(scale, 12, 13)));
        }
        Readers.Feed feed = new Readers.Feed(
                2, new FeedSettings(14, DatabaseSet.NONE.with(4), List.of(args("a:", "b:")), 1 << 20, 60_000));
        forms.put("feed-on", ReaderEntries.feed(feed));
        forms.put("feed-off", ReaderEntries.feed(new Readers.Feed(3, null)));
        forms.put("bookmark", ReaderEntries.bookmark(new Bookmark("mirror:a", 15, 16)));
        forms.put("no-bookmark", ReaderEntries.forget("mirror:a"));
        forms.put(
                "attach-with-feed",
                SlotEntries.part(
                        new Ownership.Batch(new Ownership.BatchId(2, 300), new SlotRange(100, 200, 3, 17), 9_000),
                        SlotEntries.readPart(new PageEngine(), KeyParts.Cursor.START, 1),
                        null,
                        new SlotEntries.SourceFeed(feed, new FeedRecord.Source(1, 18))));
    }

    private static byte[][] args(String... words) {
        return Stream.of(words)
                .map(word -> word.getBytes(StandardCharsets.UTF_8))
                .toArray(byte[][]::new);
    }
}
