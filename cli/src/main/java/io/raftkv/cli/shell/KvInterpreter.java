package io.raftkv.cli.shell;

import io.raftkv.cli.console.Console;
import io.raftkv.cli.console.ExitCode;
import io.raftkv.cli.ctl.CtlCommand;
import io.raftkv.cli.prompt.LineLoop;
import io.raftkv.kvclient.KvClient;
import io.raftkv.resp.RespValue;
import io.raftkv.transfer.text.ReplyText;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs the lines of the key-value shell. The first command that needs the cluster connects to it, so that the prompt appears
 * even while the cluster starts.
 *
 * <p>Threads: one.
 */
public final class KvInterpreter implements LineLoop.Interpreter, AutoCloseable {
    /** Keys, as in Redis. */
    private static final int DEFAULT_PAGE_SIZE = 10;

    private final Console console;
    private final ReplyText text;
    private final Supplier<KvClient> connector;
    private final ShellTransaction transaction = new ShellTransaction(this::client);
    private @Nullable KvClient client;

    public KvInterpreter(Console console, Supplier<KvClient> connector) {
        this.console = console;
        this.text = new ReplyText(console.out(), console.outTerminal());
        this.connector = connector;
    }

    @Override
    public int run(List<byte[]> words) {
        byte[][] args = words.toArray(new byte[0][]);
        String name = name(args[0]);
        if (transaction.isQueuing() && !name.equals("HELP")) {
            return print(transaction.inMulti(name, asInRedis(name, args)));
        }
        return switch (name) {
            case "MULTI", "EXEC", "DISCARD", "WATCH", "UNWATCH" -> {
                RespValue reply = transaction.outsideMulti(name, args);
                yield reply == null ? command(args) : print(reply);
            }
            case "HELP" -> help(words);
            case "PUT" -> args.length < 3 ? wrong("PUT key value") : acknowledge(renamed("SET", args));
            case "APPEND" -> args.length != 3 ? wrong("APPEND key value") : acknowledge(args);
            case "DELETE" -> args.length < 2 ? wrong("DELETE key...") : delete(args);
            case "SCAN" -> {
                byte[] pattern = scanPattern(args);
                yield pattern == null ? scanPage(args) : scan(pattern);
            }
            // A server would reply only for the shards that it leads.
            case "KEYS" -> args.length != 2 ? wrong("KEYS pattern") : keys(args[1]);
            case "DBSIZE" -> args.length != 1 ? wrong("DBSIZE") : countKeys();
            default -> command(args);
        };
    }

    @Override
    public void skipLine() {
        transaction.skipCommand();
    }

    private static byte[][] asInRedis(String name, byte[][] args) {
        return switch (name) {
            case "PUT" -> renamed("SET", args);
            case "DELETE" -> renamed("DEL", args);
            default -> args;
        };
    }

    private int help(List<byte[]> words) {
        String about = words.size() == 1 ? "" : new String(words.get(1), StandardCharsets.UTF_8);
        CtlCommand ctl = new CtlCommand(console);
        if (ctl.has(about)) {
            return ctl.help(about);
        }
        console.out().println(ShellHelp.text(about));
        return ExitCode.OK;
    }

    private int command(byte[][] args) {
        RespValue reply = client().uncheckedCommand(args);
        boolean isTypingError = reply.isError()
                && reply.errorMessage().startsWith("ERR unknown command")
                && !reply.errorMessage().contains("does not support");
        if (!isTypingError) {
            return print(reply);
        }
        String word = new String(args[0], StandardCharsets.UTF_8);
        console.out().flush();
        console.err()
                .println("(error) " + reply.errorMessage()
                        + new CtlCommand(console).suggestion(word, ShellHelp.commands()));
        return ExitCode.FAILED;
    }

    private int wrong(String form) {
        console.err().println("invalid command: wrong number of arguments; write " + form);
        return ExitCode.FAILED;
    }

    private int acknowledge(byte[][] args) {
        RespValue reply = client().command(args);
        if (reply.isError() || reply.isNull()) {
            return print(reply);
        }
        console.out().println("ok");
        return ExitCode.OK;
    }

    private int delete(byte[][] args) {
        boolean any = false;
        if (client().canSpanSlots()) {
            any = client().deleteAll(Arrays.copyOfRange(args, 1, args.length)) > 0;
        } else {
            for (int i = 1; i < args.length; i++) {
                any |= client().delete(args[i]);
            }
        }
        console.out().println(any ? "ok" : "(nil)");
        return ExitCode.OK;
    }

    private int scan(byte[] pattern) {
        Iterator<byte[]> keys = client().scan(pattern);
        while (keys.hasNext()) {
            text.printBytes(keys.next());
        }
        return ExitCode.OK;
    }

    /** Prints a page in the format of Redis. RKV.SCAN stops at the end of each shard, so a page may need several requests. */
    private int scanPage(byte[][] args) {
        byte[][] request = renamed("RKV.SCAN", args);
        List<RespValue> keys = new ArrayList<>();
        String cursor;
        do {
            RespValue reply = client().command(request);
            if (reply.isError()) {
                return print(reply);
            }
            cursor = reply.asList().get(0).asText();
            keys.addAll(reply.asList().get(1).asList());
            request[1] = cursor.getBytes(StandardCharsets.UTF_8);
        } while (!cursor.equals("0") && keys.size() < pageSize(args));
        return print(RespValue.array(RespValue.bulk(cursor), RespValue.array(keys)));
    }

    /** Returns the COUNT of a SCAN whose options a server has accepted. */
    private static long pageSize(byte[][] args) {
        long count = DEFAULT_PAGE_SIZE;
        for (int i = 2; i + 1 < args.length; i += 2) {
            if (name(args[i]).equals("COUNT")) {
                count = Long.parseLong(name(args[i + 1]));
            }
        }
        return count;
    }

    private int keys(byte[] pattern) {
        List<RespValue> keys = new ArrayList<>();
        client().scan(pattern).forEachRemaining(key -> keys.add(RespValue.bulk(key)));
        return print(RespValue.array(keys));
    }

    /** Counts by a scan. A sum of the servers' DBSIZE would miss a shard, or count it twice, while its leader changes. */
    private int countKeys() {
        long count = 0;
        for (Iterator<String> keys = client().scan("*"); keys.hasNext(); keys.next()) {
            count++;
        }
        return print(RespValue.integer(count));
    }

    private int print(RespValue reply) {
        if (reply.isError()) {
            console.out().flush();
            console.err().println("(error) " + reply.errorMessage());
            return ExitCode.FAILED;
        }
        text.print(reply);
        return ExitCode.OK;
    }

    private KvClient client() {
        KvClient open = client;
        if (open == null) {
            open = connector.get();
            client = open;
        }
        return open;
    }

    /**
     * Returns the pattern of a command that scans all keys of the cluster. {@code SCAN 0} is such a command too, as
     * users of a single Redis expect. Returns null for a SCAN that asks for one page.
     */
    private static byte @Nullable [] scanPattern(byte[][] args) {
        boolean fromStart = args.length > 1 && name(args[1]).equals("0");
        if (args.length == 1 || args.length == 2 && fromStart) {
            return "*".getBytes(StandardCharsets.UTF_8);
        }
        if (args.length == 4 && fromStart && name(args[2]).equals("MATCH")) {
            return args[3];
        }
        return args.length == 2 && !name(args[1]).matches("[0-9]+") ? args[1] : null;
    }

    private static byte[][] renamed(String name, byte[][] args) {
        byte[][] renamed = args.clone();
        renamed[0] = name.getBytes(StandardCharsets.UTF_8);
        return renamed;
    }

    private static String name(byte[] word) {
        return new String(word, StandardCharsets.UTF_8).toUpperCase(Locale.ROOT);
    }

    @Override
    public void close() {
        if (transaction.isQueuing()) {
            console.out().flush();
            console.err().println("the transaction was discarded, because MULTI had no EXEC");
        }
        if (client != null) {
            client.close();
        }
    }
}
