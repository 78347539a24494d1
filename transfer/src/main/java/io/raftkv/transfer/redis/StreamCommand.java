package io.raftkv.transfer.redis;

import io.raftkv.protocol.AcrossSlots;
import io.raftkv.protocol.KvCommands;
import io.raftkv.resp.CommandSpec;
import io.raftkv.transfer.ServerLink;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A write in a replication stream or an append-only file.
 *
 * <p>Threads: any.
 *
 * @param name in lower case
 * @param database that the command uses
 * @param offset of the stream behind the command
 */
@SuppressWarnings("ArrayRecordComponent") // Never compared.
record StreamCommand(String name, int database, long offset, byte[][] words) {
    /** Redis sends these also when keys and fields expire. */
    private static final Set<String> DELETIONS = Set.of("del", "unlink", "hdel");

    StreamCommand {
        if (name.equals("copy")) {
            words = AcrossSlots.withoutOwnDatabase(KvCommands.get(name), words, database);
        }
    }

    static String option(byte[] word) {
        return new String(word, 0, Math.min(word.length, 32), StandardCharsets.ISO_8859_1).toUpperCase(Locale.ROOT);
    }

    /** Returns whether the command changes scripts or functions, which belong to no database. */
    boolean isAboutScripts() {
        return name.equals("function") || name.equals("script");
    }

    boolean isDeletion() {
        return DELETIONS.contains(name);
    }

    /** Returns the row of the command, or null if RaftKV has no such command. */
    @Nullable
    CommandSpec spec() {
        CommandSpec spec = KvCommands.find(name.equals("restore-asking") ? "restore" : name);
        return spec != null && spec.accepts(words.length) ? spec : null;
    }

    List<byte[]> keys() {
        CommandSpec spec = spec();
        return spec == null
                ? List.of()
                : Arrays.stream(spec.keys(words))
                        .mapToObj(place -> words[place])
                        .toList();
    }

    /** Returns the databases that MOVE, COPY or SWAPDB names. */
    List<Integer> otherDatabases() {
        List<byte[]> named = new ArrayList<>();
        if (name.equals("swapdb") || name.equals("move")) {
            named.addAll(Arrays.asList(words).subList(name.equals("move") ? 2 : 1, words.length));
        }
        for (int i = 3; name.equals("copy") && i + 1 < words.length; i++) {
            if (option(words[i]).equals("DB")) {
                named.add(words[i + 1]);
            }
        }
        return named.stream().map(StreamCommand::databaseOf).toList();
    }

    /** Returns the number of a database, or a number that none has. */
    static int databaseOf(byte[] word) {
        String text = option(word);
        return text.matches("\\d{1,9}") ? Integer.parseInt(text) : Integer.MAX_VALUE;
    }

    /** Redis turns an approximate trim into an exact one, and keeps its option LIMIT, which only replicas may then send. */
    StreamCommand withoutLimit() {
        int last = name.equals("xadd") || name.equals("xtrim") ? Math.min(words.length - 4, 9) : 0;
        for (int i = 3; i <= last; i++) {
            if (option(words[i - 1]).matches("MAXLEN|MINID")
                    && option(words[i]).equals("=")
                    && option(words[i + 2]).equals("LIMIT")) {
                List<byte[]> rest = new ArrayList<>(Arrays.asList(words));
                rest.subList(i + 2, i + 4).clear();
                return new StreamCommand(name, database, offset, rest.toArray(byte[][]::new));
            }
        }
        return this;
    }

    /** Redis logs an idempotent XADD also if it was a repetition, and added nothing. Only then it leaves the id open. */
    boolean isRepetition() {
        boolean isIdempotent = false;
        for (int i = 2; name.equals("xadd") && i < words.length; i++) {
            String option = option(words[i]);
            switch (option) {
                case "NOMKSTREAM", "KEEPREF", "DELREF", "ACKED" -> {}
                case "IDMP", "IDMPAUTO" -> {
                    isIdempotent = true;
                    i += option.equals("IDMP") ? 2 : 1;
                }
                case "MAXLEN", "MINID", "LIMIT" ->
                    i += i + 1 < words.length && option(words[i + 1]).matches("[=~]") ? 2 : 1;
                default -> {
                    return isIdempotent && option.equals("*");
                }
            }
        }
        return false;
    }

    long bytes() {
        return Arrays.stream(words).mapToLong(word -> word.length).sum();
    }

    @Override
    public String toString() {
        return "the command " + ServerLink.shown(words[0])
                + (words.length > 1 ? " on " + ServerLink.shown(words[1]) : "") + " in database " + database;
    }
}
