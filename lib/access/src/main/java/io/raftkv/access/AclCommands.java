package io.raftkv.access;

import io.raftkv.protocol.KvCommands;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.CommandTable;
import io.raftkv.resp.ConnectionUser;
import io.raftkv.resp.Fields;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import io.raftkv.resp.SubcommandTable;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Function;

/**
 * Implements ACL with the replies of Redis.
 *
 * <p>Threads: the loops of the connections.
 */
public final class AclCommands {
    private static final String NO_FILE =
            "ERR This Redis instance is not configured to use an ACL file. You may want to specify users via"
                    + " the ACL SETUSER command and then issue a CONFIG REWRITE (assuming you have a Redis configuration file set) in order to"
                    + " store users in the Redis configuration.";
    private static final String NOT_SAVED =
            "ERR RaftKV does not write the ACL file. The cluster has stored all users, and keeps them until ACL LOAD or an edit of their lines";
    private static final int USUAL_BITS = 256;
    private static final int MAX_BITS = 4_096;
    private static final int USUAL_ENTRIES = 10;

    private final AccessControl control;
    private final UserGate gate;
    private final CommandTable commands;
    private final SecureRandom random = new SecureRandom();

    /** @param commands the table for ACL DRYRUN */
    public AclCommands(UserGate gate, CommandTable commands) {
        this.control = gate.control();
        this.gate = gate;
        this.commands = commands;
    }

    /** Returns the subcommands of ACL. */
    public SubcommandTable table() {
        return new SubcommandTable(KvCommands.get("acl"))
                .on("cat", this::categories)
                .on("deluser", this::delete)
                .on("dryrun", this::dryRun)
                .on("genpass", this::newPassword)
                .on("getuser", this::user)
                .on(
                        "list",
                        (connection, args, reply) ->
                                reply.send(each(user -> "user " + user.shown().line())))
                .on("load", this::load)
                .on("log", this::log)
                .on(
                        "save",
                        (connection, args, reply) -> reply.error(control.store().hasFile() ? NOT_SAVED : NO_FILE))
                .on("setuser", this::set)
                .on("users", (connection, args, reply) -> reply.send(each(User::name)))
                .on("whoami", AclCommands::name);
    }

    private void load(RespConnection connection, byte[][] args, Reply reply) {
        if (control.store().hasFile()) {
            gate.load(connection, reply::send);
        } else {
            reply.error(NO_FILE);
        }
    }

    private RespValue each(Function<User, String> text) {
        return bulks(control.users().all().stream().map(text).toList());
    }

    private static RespValue bulks(Collection<String> texts) {
        return RespValue.array(texts.stream().map(RespValue::bulk).toList());
    }

    private static String text(byte[] arg) {
        return new String(arg, StandardCharsets.UTF_8);
    }

    /** Sends an error if there are more arguments than the command can have. */
    private static boolean areTooMany(byte[][] args, Reply reply) {
        if (args.length > 3) {
            reply.error(
                    "ERR unknown subcommand or wrong number of arguments for '" + text(args[1]) + "'. Try ACL HELP.");
        }
        return args.length > 3;
    }

    private static void name(RespConnection connection, byte[][] args, Reply reply) {
        ConnectionUser user = connection.user();
        if (user == null) {
            reply.nil(); // A member of the cluster.
        } else {
            reply.send(RespValue.bulk(user.name()));
        }
    }

    private void categories(RespConnection connection, byte[][] args, Reply reply) {
        CommandCatalog catalog = CommandCatalog.instance();
        if (areTooMany(args, reply)) {
            return;
        }
        Collection<String> names = args.length == 2 ? catalog.categories() : catalog.category(text(args[2]));
        if (names == null) {
            reply.error("ERR Unknown category '" + text(args[2]) + "'");
        } else {
            reply.send(bulks(names));
        }
    }

    private void newPassword(RespConnection connection, byte[][] args, Reply reply) {
        if (areTooMany(args, reply)) {
            return;
        }
        long bits = args.length == 2 ? USUAL_BITS : number(args[2], reply);
        if (bits == Long.MIN_VALUE) {
            return;
        } else if (bits <= 0 || bits > MAX_BITS) {
            reply.error(
                    "ERR ACL GENPASS argument must be the number of bits for the output password, a positive number up to "
                            + MAX_BITS);
            return;
        }
        int digits = (int) (bits + 3) / 4;
        byte[] bytes = new byte[(digits + 1) / 2];
        random.nextBytes(bytes);
        reply.send(RespValue.bulk(HexFormat.of().formatHex(bytes).substring(0, digits)));
    }

    /** Returns a number, or sends an error and returns the smallest one. */
    private static long number(byte[] arg, Reply reply) {
        String digits = text(arg);
        if (digits.matches("0|-?[1-9]\\d{0,17}")) {
            return Long.parseLong(digits);
        }
        reply.error("ERR value is not an integer or out of range");
        return Long.MIN_VALUE;
    }

    private void log(RespConnection connection, byte[][] args, Reply reply) {
        if (areTooMany(args, reply)) {
            return;
        } else if (args.length == 3 && text(args[2]).equalsIgnoreCase("reset")) {
            control.log().clear();
            reply.ok();
            return;
        }
        long count = args.length == 2 ? USUAL_ENTRIES : number(args[2], reply);
        if (count != Long.MIN_VALUE) {
            reply.send(RespValue.array(control.log().last(Math.max(0, count))));
        }
    }

    private void user(RespConnection connection, byte[][] args, Reply reply) {
        User user = control.users().find(text(args[2]));
        if (user == null) {
            reply.nil();
            return;
        }
        Fields fields = new Fields()
                .add(
                        "flags",
                        new RespValue.SetValue(user.shown().settings().stream()
                                .map(RespValue::bulk)
                                .toList()))
                .add("passwords", bulks(user.hashes()));
        describe(user.selectors().get(0), fields);
        List<RespValue> others = user.selectors().stream()
                .skip(1)
                .map(selector -> describe(selector, new Fields()).toReply())
                .toList();
        reply.send(fields.add("selectors", RespValue.array(others)).toReply());
    }

    private static Fields describe(Selector selector, Fields fields) {
        fields.add("commands", selector.commands().toString())
                .add("keys", selector.keyRules())
                .add("channels", selector.channelRules());
        if (!selector.databaseRules().isEmpty()) {
            fields.add("databases", selector.databaseRules());
        }
        return fields;
    }

    private void dryRun(RespConnection connection, byte[][] args, Reply reply) {
        User user = control.users().find(text(args[2]));
        byte[][] request = Arrays.copyOfRange(args, 3, args.length);
        CommandSpec container = commands.find(request[0]);
        CommandSpec command = container == null || request.length < 2 ? container : container.find(request);
        if (user == null) {
            reply.error("ERR User '" + text(args[2]) + "' not found");
        } else if (command == null) {
            reply.error("ERR Command '" + text(request[0]) + "' not found");
        } else if (!command.accepts(request.length)) {
            reply.error(CommandTable.wrongArity(command.name()));
        } else {
            MissingRight missing = user.check(command, request, gate.databaseOf(connection));
            reply.send(
                    missing == null
                            ? RespValue.ok()
                            : RespValue.bulk(missing.dryRun(user.name()).getBytes(StandardCharsets.ISO_8859_1)));
        }
    }

    private void set(RespConnection connection, byte[][] args, Reply reply) {
        try {
            for (int i = 2; i < args.length; i++) {
                if (args[i].length > 0 && args[i][0] != '>' && args[i][0] != '<') {
                    StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(args[i]));
                }
            }
            String name = text(args[2]);
            List<String> rules = User.rules(args, 3);
            check(name, rules);
            gate.set(connection, name, rules, reply::send);
        } catch (RuleException e) {
            reply.error("ERR " + e.getMessage());
        } catch (CharacterCodingException e) {
            reply.error("ERR names and patterns must be valid UTF-8");
        }
    }

    /**
     * Refuses rules that are wrong for each user. The store would write the error to its log, and the wrong rule may be a password without its
     * {@code >}.
     */
    private static void check(String name, List<String> rules) {
        // Whether a password can be removed depends on the user.
        User.named(name)
                .with(rules.stream().filter(rule -> !rule.startsWith("!")).toList());
    }

    private void delete(RespConnection connection, byte[][] args, Reply reply) {
        List<String> names = new ArrayList<>();
        for (int i = 2; i < args.length; i++) {
            names.add(text(args[i]));
        }
        if (names.contains(User.DEFAULT_NAME)) {
            reply.error("ERR The 'default' user cannot be removed");
            return;
        }
        ConnectionUser own = connection.user();
        boolean isOwn = own != null && names.contains(own.name());
        if (isOwn) {
            gate.deletesOwnUser(connection);
        }
        gate.delete(connection, names, result -> {
            reply.send(result);
            if (isOwn) {
                gate.ownUserDeleted(connection, !result.isError());
            }
        });
    }
}
