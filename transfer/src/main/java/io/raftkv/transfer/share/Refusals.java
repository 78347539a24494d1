package io.raftkv.transfer.share;

import io.raftkv.protocol.AcrossSlots;
import io.raftkv.protocol.KvCommands;
import io.raftkv.resp.CommandSpec;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the commands among the lines of MONITOR that would be refused if a database were shared.
 *
 * <p>Threads: one.
 */
final class Refusals {
    private static final int EXAMPLE_LENGTH = 160;
    private static final Set<String> SCRIPTS = Set.of("eval", "evalsha", "eval_ro", "evalsha_ro", "fcall", "fcall_ro");
    private static final Set<String> ON_DATABASES = Set.of("select", "swapdb", "flushdb", "flushall");
    /** The place of the command in RKV.ONCE. */
    private static final int INNER_COMMAND = 5;

    private static final String UNDECLARED =
            "a script uses a key outside the hash slot of its KEYS; pass the key in KEYS, and " + AcrossSlots.REMEDY;

    private final int database;
    private final DeclaredTags declared = new DeclaredTags();
    /** The clients between MULTI and EXEC, each with its server. */
    private final Set<String> inTransaction = new HashSet<>();

    private final Map<List<String>, Finding> findings = new HashMap<>();
    /** The calls of scripts in this round, and in the one before. */
    private List<MonitorLine> calls = new ArrayList<>();

    private List<MonitorLine> earlierCalls = List.of();
    private long commands;

    Refusals(int database) {
        this.database = database;
    }

    /** Notes the keys of a script, and nothing else. For lines that do not count, although the calls of their script may. */
    void declare(MonitorLine line) {
        if (line.database() == database && !line.isOfScript()) {
            byte[][] args = line.args();
            declare(
                    CommandSpec.lowerCase(args[0]).equals("rkv.once")
                            ? Arrays.copyOfRange(args, INNER_COMMAND, args.length)
                            : args);
        }
    }

    private void declare(byte[][] args) {
        String name = CommandSpec.lowerCase(args[0]);
        if (SCRIPTS.contains(name)) {
            IntStream.of(KvCommands.get(name).keys(args)).forEach(place -> declared.add(args[place]));
        }
    }

    void add(String server, MonitorLine line) {
        if (line.isOfScript()) {
            calls.add(line);
            return;
        }
        byte[][] args = line.args();
        CommandSpec command = KvCommands.find(CommandSpec.lowerCase(args[0]));
        String client = server + " " + line.client();
        if (command == null) {
            return; // Of a later release.
        } else if (command.name().equals("multi")) {
            inTransaction.add(client);
        } else if (List.of("exec", "discard", "reset").contains(command.name())) {
            inTransaction.remove(client);
        }
        boolean isQueued = inTransaction.contains(client);
        if (line.database() == database) {
            declare(args);
            commands +=
                    command.keys(args).length > 0 || SCRIPTS.contains(command.name()) || usesAllKeys(command) ? 1 : 0;
        }
        note(line, command, isQueued ? " in MULTI" : "", refusal(line, command, args, isQueued));
    }

    private static boolean usesAllKeys(CommandSpec command) {
        return AcrossSlots.isWalk(command) || command.name().startsWith("flush");
    }

    /**
     * Judges the calls of scripts from the round before. The server of the client shows a script, and the leader its calls, so the script may
     * arrive one round later.
     */
    void endRound() {
        for (MonitorLine line : earlierCalls) {
            byte[][] args = line.args();
            CommandSpec command = KvCommands.find(CommandSpec.lowerCase(args[0]));
            if (command != null) {
                note(line, command, " in a script", refusalOfCall(line, command, args));
            }
        }
        earlierCalls = calls;
        calls = new ArrayList<>();
        declared.dropOld();
    }

    private @Nullable String refusalOfCall(MonitorLine line, CommandSpec command, byte[][] args) {
        if (line.database() != database) {
            return refusal(line, command, args, true);
        } else if (AcrossSlots.isWalk(command) || ON_DATABASES.contains(command.name())) {
            return "scripts of a shared database cannot call this command; send it alone, or use a whole database";
        }
        boolean isDeclared = IntStream.of(command.keys(args)).allMatch(place -> declared.contain(args[place]));
        return isDeclared && !AcrossSlots.spansSlots(command, args) ? refusal(line, command, args, true) : UNDECLARED;
    }

    /** @param isPart whether the command belongs to a transaction or a script */
    private @Nullable String refusal(MonitorLine line, CommandSpec command, byte[][] args, boolean isPart) {
        if (command.name().equals("swapdb") && (names(args[1]) || names(args[2]))) {
            return "a shared database cannot be swapped; use whole databases";
        } else if (line.database() == database) {
            String error =
                    AcrossSlots.refusal(command, AcrossSlots.withoutOwnDatabase(command, args, database), isPart);
            return error == null ? null : error.substring(error.indexOf(' ') + 1);
        }
        boolean reaches =
                switch (command.name()) {
                    case "move" -> names(args[2]);
                    case "copy" ->
                        IntStream.range(4, args.length)
                                .anyMatch(
                                        i -> CommandSpec.lowerCase(args[i - 1]).equals("db") && names(args[i]));
                    case "select" -> isPart && names(args[1]);
                    case "flushall" -> isPart;
                    default -> false;
                };
        return reaches
                ? "a command of database " + line.database() + " reaches database " + database
                        + "; send separate commands to each database"
                : null;
    }

    private boolean names(byte[] argument) {
        return new String(argument, StandardCharsets.ISO_8859_1).equals(Integer.toString(database));
    }

    private void note(MonitorLine line, CommandSpec command, String place, @Nullable String reason) {
        if (reason != null) {
            String name = command.name().toUpperCase(Locale.ROOT) + place;
            String text = line.text();
            String example = text.length() <= EXAMPLE_LENGTH ? text : text.substring(0, EXAMPLE_LENGTH) + "...";
            findings.merge(
                    List.of(name, reason),
                    new Finding(name, 1, example, reason),
                    (first, next) -> new Finding(name, first.count() + 1, first.example(), reason));
        }
    }

    /** Returns how many commands have used keys of the database. */
    long commands() {
        return commands;
    }

    /** Returns the most frequent one first. */
    List<Finding> findings() {
        return findings.values().stream()
                .sorted(Comparator.comparingLong(Finding::count).reversed().thenComparing(Finding::command))
                .toList();
    }
}
