package io.raftkv.kvserver.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.config.DatabaseSet;
import io.raftkv.kvserver.apply.CommandEncoder;
import io.raftkv.kvserver.apply.CommandLog;
import io.raftkv.kvserver.apply.DataCommands;
import io.raftkv.kvserver.apply.ReaderEntries;
import io.raftkv.kvserver.apply.Readers;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Limits;
import io.raftkv.kvserver.command.Queued;
import io.raftkv.kvserver.command.dump.ValueDumper;
import io.raftkv.kvserver.command.feed.FeedFilter;
import io.raftkv.kvserver.command.feed.FeedLog;
import io.raftkv.kvserver.command.feed.FeedPosition;
import io.raftkv.kvserver.command.feed.FeedQuery;
import io.raftkv.kvserver.command.feed.FeedSlice;
import io.raftkv.kvserver.engine.CacheMemory;
import io.raftkv.kvserver.engine.CrashingStore;
import io.raftkv.kvserver.engine.Engine;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.PageEngine;
import io.raftkv.kvserver.engine.Position;
import io.raftkv.kvserver.engine.StoredEngine;
import io.raftkv.kvserver.engine.Type;
import io.raftkv.kvserver.engine.View;
import io.raftkv.kvserver.service.CommandGrammar.Form;
import io.raftkv.kvserver.service.CommandGrammar.Generated;
import io.raftkv.protocol.Change;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.protocol.FeedSettings;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.session.SessionCommand;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.RespValue;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Applies random commands of all types to three replicas: one with a feed, one with a feed that begins on disk and often loads a snapshot, and
 * one without. The feed must change no reply, be equal on both replicas, and describe the data after each entry.
 */
class FeedModelTest {

    private static final int ENTRIES = Integer.getInteger("model.entries", 1_500);
    private static final Limits LIMITS = new Limits(1024, 1 << 20);
    private static final FeedFilter ALL = new FeedFilter(DatabaseSet.ALL, null, null, -1);

    /** @param value null if it is too large for a record */
    private record State(String type, long deadlineMs, Object value) {}

    private static final class Replica {
        final CommandLog log = new CommandLog();
        PageEngine engine;

        Replica(PageEngine engine) {
            this.engine = engine;
        }

        byte[] snapshot() throws IOException {
            ByteArrayOutputStream out = new ByteArrayOutputStream();
            log.freeze().writeTo(out);
            try (Engine.Frozen frozen = engine.freeze()) {
                frozen.writeTo(out);
            }
            return out.toByteArray();
        }
    }

    private final Replica first = new Replica(new PageEngine());
    private final Replica second = new Replica(
            new StoredEngine(new CrashingStore(), new CacheMemory(50_000), Runnable::run, in -> {}).engine());
    private final Replica without = new Replica(new PageEngine());

    private final Map<Key, State> rebuilt = new TreeMap<>();
    private FeedPosition position;
    private long index;
    private long timeMs = 1_700_000_000_000L;

    FeedModelTest() throws IOException {}

    @ParameterizedTest
    @ValueSource(longs = {1, 2})
    void theFeedDescribesEachCommand(long seed) throws Exception {
        Random random = new Random(seed);
        CommandGrammar grammar = grammar();
        List<Form> forms = grammar.forms().values().stream()
                .flatMap(List::stream)
                .filter(form -> commandOf(form) != null && commandOf(form).isWrite())
                .toList();
        FeedSettings settings = new FeedSettings(1, DatabaseSet.ALL, List.of(), FeedSettings.MIN_BYTES, 1_000_000);
        index++;
        List.of(first, second).forEach(replica -> apply(replica, ReaderEntries.feed(new Readers.Feed(1, settings))));
        position = FeedQuery.locate(first.log.feed().freeze(), first.engine.readAll(FeedLog.DATABASE, timeMs), 0)
                .next();

        for (int i = 0; i < ENTRIES; i++) {
            List<Queued> commands = new ArrayList<>();
            for (int left = random.nextInt(8) == 0 ? 4 : 1; left > 0; left--) {
                addIfValid(grammar.command(forms.get(random.nextInt(forms.size())), random), commands);
            }
            Bytes entry = random.nextInt(20) == 0
                    ? CommandEncoder.expire()
                    : CommandEncoder.transaction(FeatureLevel.NEWEST, List.of(), commands, LIMITS);
            index++;
            timeMs += random.nextInt(50);
            assertThat(apply(first, entry)).isEqualTo(apply(second, entry)).isEqualTo(apply(without, entry));
            follow();
            assertThat(rebuilt).as("entry %d of seed %d", index, seed).isEqualTo(stored());
            if (i > ENTRIES / 2 && random.nextInt(50) == 0) {
                assertThat(second.snapshot()).isEqualTo(first.snapshot());
                InputStream in = new ByteArrayInputStream(first.snapshot());
                second.log.read(in).run();
                second.engine = PageEngine.read(in, FeatureLevel.NEWEST);
            }
        }
        assertThat(position.number()).isGreaterThan(ENTRIES / 10);
    }

    private static CommandGrammar grammar() throws IOException {
        try (InputStream in = FeedModelTest.class.getResourceAsStream("/redis-commands.txt")) {
            return new CommandGrammar(new String(in.readAllBytes(), StandardCharsets.UTF_8));
        }
    }

    private static Command commandOf(Form form) {
        return DataCommands.find(form.name().toLowerCase(Locale.ROOT));
    }

    private static void addIfValid(Generated next, List<Queued> commands) {
        Command command = commandOf(next.form());
        CommandSpec spec = command.spec().forRequest(next.args());
        try {
            if (spec != null && spec.accepts(next.args().length) && command.keys(next.args(), LIMITS) != null) {
                commands.add(new Queued(0, command, next.args()));
            }
        } catch (CommandException refused) {
            assertThat(refused.reply().isError()).isTrue(); // No server proposes this command.
        }
    }

    private RespValue apply(Replica replica, Bytes entry) {
        return replica.log.apply(
                new EntryInfo(index, timeMs, timeMs),
                entry.slice(SessionCommand.payloadAt(entry), entry.length()),
                replica.engine);
    }

    private FeedSlice read(boolean asDump) throws CommandException {
        return new FeedQuery(position, false, Integer.MAX_VALUE, Long.MAX_VALUE, ALL, asDump)
                .run(first.log.feed().freeze(), first.engine.readAll(FeedLog.DATABASE, timeMs), 0);
    }

    private void follow() throws CommandException {
        FeedSlice dumped = read(true);
        List<RespValue> plain = read(false).changes();
        for (int i = 0; i < plain.size(); i++) {
            Change change = Change.of(dumped.changes().get(i));
            Key key = Key.of(change.key());
            RespValue value =
                    change.type().equals("string") ? Change.of(plain.get(i)).value() : change.value();
            if (change.isDeletion()) {
                rebuilt.remove(key);
            } else {
                rebuilt.put(key, new State(change.type(), change.deadlineMs(), change.lacksValue() ? null : value));
            }
        }
        position = dumped.next();
    }

    private Map<Key, State> stored() {
        Map<Key, State> states = new TreeMap<>();
        View view = without.engine.readAll(0, Long.MIN_VALUE);
        List<Key> keys = new ArrayList<>();
        view.scan(0, Position.END, Integer.MAX_VALUE, keys::add);
        for (Key key : keys) {
            Type type = view.type(key);
            long deadlineMs = view.deadlineMs(key);
            RespValue value = null;
            if (view.bytes(key) <= 4096 + 32 + key.bytes().length) {
                value = RespValue.bulk(type == Type.STRING ? view.get(key) : ValueDumper.dump(view, key, type, false));
            }
            states.put(key, new State(type.text(), deadlineMs == View.NO_DEADLINE ? -1 : deadlineMs, value));
        }
        return states;
    }
}
