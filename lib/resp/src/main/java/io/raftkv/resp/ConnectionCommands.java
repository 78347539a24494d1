package io.raftkv.resp;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Implements the commands about the connection itself: HELLO, AUTH, PING, ECHO, SELECT, QUIT, RESET and CLIENT. Only
 * database 0 exists. There are no passwords, unless the server has an {@link Authenticator}. Error texts are those of Redis,
 * because client libraries look for words in them.
 *
 * <p>Threads: any.
 */
public final class ConnectionCommands {
    /** Flags of commands that a client may send before it has authenticated. */
    private static final String[] FIRST_FLAGS = {"noscript", "loading", "stale", "fast", "no_auth", "allow_busy"};

    /** Redis's text. Client libraries recognise it and continue without a password. */
    public static final String NO_PASSWORDS =
            "ERR AUTH <password> called without any password configured for the default"
                    + " user. Are you sure your configuration is correct?";

    private static final String NOT_AUTHENTICATED =
            "NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO <proto> AUTH <user> <pass>"
                    + " option can be used to authenticate the client and select the RESP protocol version at the same time";

    private final CommandNameMap<CommandRow> rows = new CommandNameMap<>();
    private final Map<String, String> helloExtra;
    private final ClientCommands client = new ClientCommands();
    private Consumer<RespConnection> onReset = connection -> {};
    private Authenticator authenticator = Authenticator.NONE;
    private Supplier<String> role = () -> "master";

    /**
     * @param helloExtra fields that HELLO returns in addition to the usual ones, or instead of them, such as
     *     {@code mode=cluster} or {@code version=7.2.0}
     */
    public ConnectionCommands(Map<String, String> helloExtra) {
        this.helloExtra = new LinkedHashMap<>(helloExtra);
        add(
                "hello",
                -1,
                "Returns facts about the server and sets the protocol version.",
                alone(this::hello),
                FIRST_FLAGS);
        add("auth", -2, "Logs in as a user.", this::auth, FIRST_FLAGS);
        add("ping", -1, "Returns PONG, or its argument.", ConnectionCommands::ping, "fast");
        add("echo", 2, "Returns its argument.", (c, args, reply) -> reply.bulk(args[1]), "fast", "loading", "stale");
        add("select", 2, "Selects database 0. There are no others.", this::select, "fast", "loading", "stale");
        add("quit", -1, "Closes the connection.", ConnectionCommands::quit, FIRST_FLAGS);
        add("reset", 1, "Resets name and protocol version of the connection.", alone(this::reset), FIRST_FLAGS);
        rows.put("client", new CommandRow(client.table().spec(), client.table()));
    }

    /** The replies to earlier commands must be written with the protocol that they were sent with. */
    private static CommandHandler alone(CommandHandler handler) {
        return (connection, args, reply) -> reply.alone(() -> handler.command(connection, args, reply));
    }

    private void add(String name, int arity, String summary, CommandHandler handler, String... flags) {
        rows.put(name, new CommandRow(CommandSpec.keyless(name, arity, "connection", summary, flags), handler));
    }

    /**
     * Executes a command if it is one of these.
     *
     * @return false if it is not; nothing has been sent then
     */
    public boolean handle(RespConnection connection, byte[][] args, Reply reply) {
        CommandRow row = rows.get(args[0]);
        if (row == null) {
            return false;
        }
        row.command(connection, args, reply);
        return true;
    }

    /** Returns the descriptions of these commands. */
    public List<CommandSpec> specs() {
        return rows.all().stream().map(CommandRow::spec).toList();
    }

    /** Lets CLIENT LIST and CLIENT KILL see only some connections. The test is called on any thread. */
    public void limitTo(Predicate<RespConnection> isVisible) {
        client.limitTo(isVisible);
    }

    /** Sets the source of the role that HELLO reports. */
    public void role(Supplier<String> present) {
        role = present;
    }

    /** Sets what RESET does besides. */
    public void onReset(Consumer<RespConnection> listener) {
        onReset = listener;
    }

    Collection<CommandRow> rows() {
        return rows.all();
    }

    /** Sets what checks passwords. */
    public void authenticate(Authenticator newAuthenticator) {
        authenticator = newAuthenticator;
        client.users(newAuthenticator::isUser);
    }

    /** Returns the description of a connection in CLIENT LIST. Threads: its loop. */
    public String describe(RespConnection connection) {
        return client.fields(connection).toString();
    }

    /** Returns the subcommands of CLIENT, to which a server may add others before it registers these commands. */
    public SubcommandTable client() {
        return client.table();
    }

    /** Sets what completes the description of a connection in CLIENT LIST. It is called on the loop of the connection. */
    public void describeClients(BiConsumer<RespConnection, ClientFields> describer) {
        client.describe(describer);
    }

    private void auth(RespConnection connection, byte[][] args, Reply reply) {
        if (args.length > 3) {
            reply.error("ERR syntax error");
            return;
        }
        String refusal = args.length == 2
                ? authenticator.authenticate(connection, args, null, args[1])
                : authenticator.authenticate(connection, args, text(args[1]), args[2]);
        if (refusal == null) {
            reply.ok();
        } else {
            reply.error(refusal);
        }
    }

    private void hello(RespConnection connection, byte[][] args, Reply reply) {
        int protocol = connection.protocol();
        String name = null;
        if (args.length > 1) {
            String version = text(args[1]);
            if (!version.equals("2") && !version.equals("3")) {
                reply.error(
                        version.matches("-?\\d{1,18}")
                                ? "NOPROTO unsupported protocol version"
                                : "ERR Protocol version is not an integer or out of range");
                return;
            }
            protocol = Integer.parseInt(version);
        }
        int password = 0;
        for (int i = 2; i < args.length; i += 2) {
            String option = text(args[i]).toUpperCase(Locale.ROOT);
            if (option.equals("AUTH") && i + 2 < args.length) {
                i += 1;
                password = i + 1;
            } else if (option.equals("SETNAME") && i + 1 < args.length) {
                name = text(args[i + 1]);
                if (!ClientCommands.isValidName(name)) {
                    reply.error(ClientCommands.BAD_NAME);
                    return;
                }
            } else {
                reply.error("ERR Syntax error in HELLO option '" + text(args[i]) + "'");
                return;
            }
        }
        String refusal = password > 0
                ? authenticator.authenticate(connection, args, text(args[password - 1]), args[password])
                : authenticator.mustAuthenticate(connection) ? NOT_AUTHENTICATED : null;
        if (refusal != null) {
            reply.error(refusal);
            return;
        }
        if (name != null) {
            connection.setName(name);
        }
        connection.setProtocol(protocol);
        reply.send(greeting(connection));
    }

    private RespValue greeting(RespConnection connection) {
        Map<String, RespValue> fields = new LinkedHashMap<>();
        fields.put("server", RespValue.bulk("redis")); // Some client libraries check this word.
        fields.put("version", RespValue.bulk(RedisVersion.TEXT));
        fields.put("proto", RespValue.integer(connection.protocol()));
        fields.put("id", RespValue.integer(connection.id()));
        fields.put("mode", RespValue.bulk("standalone"));
        fields.put("role", RespValue.bulk(role.get()));
        fields.put("modules", RespValue.array());
        helloExtra.forEach((key, value) -> fields.put(key, RespValue.bulk(value)));
        List<RespValue> flat = new ArrayList<>();
        fields.forEach((key, value) -> {
            flat.add(RespValue.bulk(key));
            flat.add(value);
        });
        return new RespValue.MapValue(flat);
    }

    /** Executes PING. */
    public static void ping(RespConnection connection, byte[][] args, Reply reply) {
        switch (args.length) {
            case 1 -> reply.simple("PONG");
            case 2 -> reply.bulk(args[1]);
            default -> reply.error(CommandTable.wrongArity("ping"));
        }
    }

    private void select(RespConnection connection, byte[][] args, Reply reply) {
        String database = text(args[1]);
        if (database.equals("0")) {
            reply.ok();
            return;
        }
        try {
            long number = Long.parseLong(database);
            if (!Long.toString(number).equals(database)) {
                reply.error("ERR value is not an integer or out of range");
            } else if (number != (int) number) {
                reply.error("ERR value is out of range, value must between -2147483648 and 2147483647");
            } else {
                reply.error(
                        "cluster".equals(helloExtra.get("mode"))
                                ? "ERR SELECT is not allowed in cluster mode"
                                : "ERR DB index is out of range");
            }
        } catch (NumberFormatException e) {
            reply.error("ERR value is not an integer or out of range");
        }
    }

    private static void quit(RespConnection connection, byte[][] args, Reply reply) {
        reply.ok();
        connection.closeAfterReplies();
    }

    private void reset(RespConnection connection, byte[][] args, Reply reply) {
        connection.setProtocol(2);
        connection.setName("");
        if (connection.wantsNoReplies()) {
            connection.setReplies(RespConnection.Replies.ALL);
            reply.silence(false); // Not after CLIENT REPLY SKIP, whose client expects no reply.
        }
        onReset.accept(connection);
        authenticator.reset(connection);
        reply.simple("RESET");
    }

    private static String text(byte[] arg) {
        return new String(arg, StandardCharsets.UTF_8);
    }
}
