package io.raftkv.kvserver.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.access.User;
import io.raftkv.kvserver.apply.CommandEncoder;
import io.raftkv.kvserver.apply.CommandEncoder.Queued;
import io.raftkv.kvserver.apply.DataCommands;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Limits;
import io.raftkv.kvserver.command.PlainDatabases;
import io.raftkv.kvserver.command.script.ScriptRights;
import io.raftkv.kvserver.service.CommandGrammar.Form;
import io.raftkv.kvserver.service.CommandGrammar.Generated;
import io.raftkv.kvserver.shard.LoneReplica;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.session.SessionCommand;
import io.raftkv.raft.session.SessionLimits;
import io.raftkv.resp.CommandSpec;
import io.raftkv.testkit.RecordedLog;
import io.raftkv.testkit.Releases;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/**
 * Records the log of a shard for a release, from the commands that are compared with Redis. It contains reads too, because replicas
 * execute them in scripts, transactions and pipelines.
 */
@EnabledIfSystemProperty(named = "record", matches = ".+")
class ShardLogRecorderTest {
    private static final int LEVEL = FeatureLevel.NEWEST;
    private static final Limits LIMITS = new Limits(1024, 8 << 20);
    private static final User READER = User.parse("reader on nopass ~* &* +@read +@scripting");
    private static final int SEQUENCES = 600;
    private static final int COMMANDS = 30;
    private static final long SESSION = 1;

    /** The commands that Redis 7.0 does not have. */
    private static final String MORE = """
            DELEX <str> [IFEQ <value>]
            DIGEST <str>
            """;

    private final Random random = new Random(1);
    private final LoneReplica replica = new LoneReplica();
    private final List<RecordedLog.Step> steps = new ArrayList<>();
    private final Set<Command> recorded = new HashSet<>();
    private long timeMs = 1_700_000_000_000L;
    private long sequence;

    @Test
    void record() throws Exception {
        CommandGrammar grammar = new CommandGrammar(RedisDifferenceTest.resource("/redis-commands.txt")
                + RedisDifferenceTest.resource("/plain-commands.txt")
                + MORE);
        List<Form> common = grammar.forms().values().stream()
                .flatMap(List::stream)
                .filter(form -> form.is("common"))
                .toList();
        add("a session", SessionCommand.register("client", SessionLimits.DEFAULT));
        add("a flush", CommandEncoder.flush());
        for (int i = 0; i < SEQUENCES; i++) {
            List<Form> forms = CommandGrammar.mix(grammar.forms(), common, random);
            int database = random.nextInt(PlainDatabases.COUNT + 1);
            for (int left = COMMANDS; left > 0; left--) {
                Form form = forms.get(random.nextInt(forms.size()));
                // The snapshot must not be empty.
                if (!form.name().equals("FLUSHALL") || i < SEQUENCES / 2) {
                    add(database, grammar.command(form, random));
                }
            }
            add("the time", CommandEncoder.time());
            add("expiry", CommandEncoder.expire());
        }
        assertThat(Stream.concat(DataCommands.all().stream(), DataCommands.onDatabases().stream())
                        .filter(command -> command.isWrite() && !recorded.contains(command))
                        .map(command -> command.spec().name()))
                .as("writes that are not recorded")
                .isEmpty();
        new RecordedLog(steps, replica.snapshot()).write(Releases.file(System.getProperty("record"), LoneReplica.FILE));
    }

    /** Adds a command in one of the forms that the log has for it, unless a server would refuse it before. */
    private void add(int database, Generated generated) {
        byte[][] args = ScriptRights.addTo(generated.args(), random.nextInt(4) == 0 ? READER : null);
        String name = CommandSpec.lowerCase(args[0]);
        Command command = database == 0 ? DataCommands.find(name) : DataCommands.findOnDatabase(name);
        try {
            if (name.equals("script") || name.equals("function")) {
                add(generated.toString(), CommandEncoder.scripts(LEVEL, args, LIMITS));
            } else if (command != null && command.spec().accepts(args.length) && !name.equals("watch")) {
                command.anyKeys(args, LIMITS);
                add(generated.toString(), encode(new Queued(database, command, args)));
                recorded.add(command);
            }
        } catch (CommandException refused) {
            // Such a command reaches no log.
        }
    }

    private Bytes encode(Queued queued) throws CommandException {
        int form = random.nextInt(queued.command().isWrite() ? 3 : 2);
        return switch (form) {
            case 0 -> CommandEncoder.transaction(LEVEL, List.of(), List.of(queued), LIMITS);
            case 1 -> CommandEncoder.pipelineOnce(LEVEL, false, List.of(queued), LIMITS, SESSION, ++sequence);
            default -> CommandEncoder.encodeOnce(queued, LEVEL, LIMITS, SESSION, ++sequence);
        };
    }

    private void add(String text, Bytes command) {
        timeMs += random.nextInt(20);
        String described = "entry " + (steps.size() + 1) + ", " + text.substring(0, Math.min(text.length(), 200));
        steps.add(new RecordedLog.Step(described, timeMs, command.toArray(), replica.apply(timeMs, command)));
    }
}
