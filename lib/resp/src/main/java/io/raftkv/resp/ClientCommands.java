package io.raftkv.resp;

import io.raftkv.resp.ClientFilter.BadFilter;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Implements the subcommands of {@code CLIENT} that concern connections. A server may add others.
 *
 * <p>Threads: any.
 */
final class ClientCommands {
    static final String BAD_NAME = "ERR Client names cannot contain spaces, newlines or special characters.";

    /** Approximate bytes of a line of CLIENT LIST. */
    private static final int LINE_BYTES = 512;

    /** The fields of one client, with its id for the order. */
    private record Line(long id, String text) {}

    private final SubcommandTable table = new SubcommandTable(
            CommandSpec.keyless("client", -2, "connection", "A container for commands on connections."));
    private BiConsumer<RespConnection, ClientFields> describer = (connection, fields) -> {};
    private Predicate<RespConnection> isVisible = connection -> true;
    private Predicate<String> isUser = Credentials.DEFAULT_USER::equals;

    ClientCommands() {
        add("id", 2, "", "Returns the id of this connection.", (c, args, reply) -> reply.integer(c.id()));
        add("getname", 2, "", "Returns the name of this connection.", ClientCommands::name);
        add("setname", 3, "<name>", "Names this connection.", ClientCommands::setName);
        add("setinfo", 4, "(LIB-NAME|LIB-VER) <value>", "Notes the client library.", ClientCommands::setInfo);
        add("info", 2, "", "Returns a description of this connection.", this::info);
        admin("list", -2, "[TYPE type | ID id ...]", "Returns a description of connections.", this::list);
        admin(
                "kill",
                -3,
                "<ip:port> | [ID id] [TYPE type] [USER user] [ADDR ip:port] [LADDR ip:port] [MAXAGE seconds] [SKIPME"
                        + " yes|no]",
                "Closes connections.",
                this::kill);
        add("reply", 3, "(ON|OFF|SKIP)", "Sends no replies, or none to the next command.", ClientCommands::replies);
        admin("no-evict", 3, "(ON|OFF)", "Has no effect: only stalled clients are closed for memory.", this::onOrOff);
        add(
                "capa",
                -3,
                "<capability> [<capability> ...]",
                "Has no effect: this server uses no optional capability.",
                (connection, args, reply) -> reply.ok());
        add("no-touch", 3, "(ON|OFF)", "Has no effect: each read counts as a use of its key.", this::onOrOff);
    }

    private void add(String name, int arity, String usage, String summary, CommandHandler handler) {
        table.register(
                CommandSpec.subcommand(
                        "client|" + name, arity, "connection", usage, summary, "noscript", "loading", "stale"),
                handler);
    }

    private void admin(String name, int arity, String usage, String summary, CommandHandler handler) {
        table.register(
                CommandSpec.subcommand(
                        "client|" + name, arity, "connection", usage, summary, "admin", "noscript", "loading", "stale"),
                handler);
    }

    SubcommandTable table() {
        return table;
    }

    /** Sets what completes the description of a connection, on its loop. */
    void describe(BiConsumer<RespConnection, ClientFields> newDescriber) {
        describer = newDescriber;
    }

    /** Sets what tells whether there is a user with a name. */
    void users(Predicate<String> newIsUser) {
        isUser = newIsUser;
    }

    void limitTo(Predicate<RespConnection> newIsVisible) {
        isVisible = newIsVisible;
    }

    ClientFields fields(RespConnection connection) {
        ClientFields fields = new ClientFields();
        connection.describe(fields);
        describer.accept(connection, fields);
        return fields;
    }

    private static void name(RespConnection connection, byte[][] args, Reply reply) {
        String name = connection.name();
        reply.bulk(name == null ? null : name.getBytes(StandardCharsets.UTF_8));
    }

    private static void setName(RespConnection connection, byte[][] args, Reply reply) {
        String name = text(args[2]);
        if (isValidName(name)) {
            connection.setName(name);
            reply.ok();
        } else {
            reply.error(BAD_NAME);
        }
    }

    /** Returns whether the name can be printed as one word in CLIENT LIST. */
    static boolean isValidName(String name) {
        return name.chars().allMatch(c -> c > ' ' && c < 127);
    }

    private static void setInfo(RespConnection connection, byte[][] args, Reply reply) {
        String attribute = word(args[2]);
        String lower = attribute.toLowerCase(Locale.ROOT);
        if (!attribute.equals("LIB-NAME") && !attribute.equals("LIB-VER")) {
            reply.error("ERR Unrecognized option '" + attribute + "'");
        } else if (!isValidName(text(args[3]))) {
            reply.error("ERR " + lower + " cannot contain spaces, newlines or special characters.");
        } else {
            connection.setLibrary(lower, text(args[3]));
            reply.ok();
        }
    }

    private void info(RespConnection connection, byte[][] args, Reply reply) {
        reply.send(new RespValue.Verbatim("txt", fields(connection) + "\n"));
    }

    private void list(RespConnection connection, byte[][] args, Reply reply) {
        try {
            ClientFilter filter = ClientFilter.of(args, false, isUser);
            list(candidates(filter, connection), filter::accepts, reply);
        } catch (BadFilter e) {
            reply.error(String.valueOf(e.getMessage()));
        }
    }

    private List<RespConnection> candidates(ClientFilter filter, RespConnection caller) {
        return caller.peers().stream()
                .filter(isVisible)
                .filter(peer -> filter.mayAccept(peer, caller))
                .toList();
    }

    private void list(Collection<RespConnection> connections, Predicate<ClientFields> filter, Reply reply) {
        long bytes = (long) LINE_BYTES * connections.size();
        long most = reply.connection().maxReplyBytes();
        if (bytes > most) {
            reply.error("ERR the list would have " + bytes + " bytes, allowed are " + most + "; use CLIENT LIST ID");
            return;
        } else if (!reply.reserve(bytes, () -> list(connections, filter, reply))) {
            return; // A client that sends CLIENT LIST a thousand times without reading must not fill the memory.
        }
        ClientSurvey.ask(
                connections,
                connection -> {
                    ClientFields fields = fields(connection);
                    return filter.test(fields) ? new Line(connection.id(), fields + "\n") : null;
                },
                lines -> {
                    String text = lines.stream()
                            .sorted(Comparator.comparingLong(Line::id))
                            .map(Line::text)
                            .collect(Collectors.joining());
                    reply.send(new RespValue.Verbatim("txt", text));
                });
    }

    private void kill(RespConnection caller, byte[][] args, Reply reply) {
        try {
            boolean isOld = args.length == 3;
            ClientFilter filter = isOld
                    ? ClientFilter.of(
                            new byte[][] {args[0], args[1], ascii("ADDR"), args[2], ascii("SKIPME"), ascii("no")},
                            true,
                            isUser)
                    : ClientFilter.of(args, true, isUser);
            ClientSurvey.ask(
                    candidates(filter, caller),
                    connection -> filter.accepts(fields(connection)) ? connection : null,
                    found -> killed(caller, found, isOld, reply));
        } catch (BadFilter e) {
            reply.error(String.valueOf(e.getMessage()));
        }
    }

    private static void killed(RespConnection caller, List<RespConnection> found, boolean isOld, Reply reply) {
        if (!isOld) {
            reply.integer(found.size());
        } else if (found.isEmpty()) {
            reply.error("ERR No such client");
        } else {
            reply.ok();
        }
        for (RespConnection connection : found) {
            if (connection.id() == caller.id()) {
                connection.closeAfterReplies();
            } else {
                connection.close();
            }
        }
    }

    private static void replies(RespConnection connection, byte[][] args, Reply reply) {
        String mode = word(args[2]);
        switch (mode) {
            case "ON" -> {
                connection.setReplies(RespConnection.Replies.ALL);
                reply.silence(false);
                reply.ok();
            }
            case "OFF", "SKIP" -> {
                if (mode.equals("OFF")) {
                    connection.setReplies(RespConnection.Replies.NONE);
                } else {
                    connection.setReplies(RespConnection.Replies.ALL_BUT_NEXT);
                }
                reply.silence(true);
                reply.ok();
            }
            default -> reply.error("ERR syntax error");
        }
    }

    private void onOrOff(RespConnection connection, byte[][] args, Reply reply) {
        if (word(args[2]).equals("ON") || word(args[2]).equals("OFF")) {
            reply.ok();
        } else {
            reply.error("ERR syntax error");
        }
    }

    private static byte[] ascii(String word) {
        return word.getBytes(StandardCharsets.US_ASCII);
    }

    private static String text(byte[] arg) {
        return new String(arg, StandardCharsets.UTF_8);
    }

    private static String word(byte[] arg) {
        return text(arg).toUpperCase(Locale.ROOT);
    }
}
