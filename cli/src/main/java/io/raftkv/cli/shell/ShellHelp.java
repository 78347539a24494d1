package io.raftkv.cli.shell;

import io.raftkv.protocol.KvCommands;
import io.raftkv.resp.CommandSpec;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/** Contains the help texts of the shell, and the words for completion. */
final class ShellHelp {
    private static final Map<String, String> OWN = new LinkedHashMap<>();

    static {
        OWN.put("GET key", "show the value, or (nil)");
        OWN.put("PUT key value", "set the value");
        OWN.put("APPEND key value", "append to the value");
        OWN.put("DELETE key...", "delete keys");
        OWN.put("SCAN [pattern]", "list all keys of the cluster that match, such as user:*");
        OWN.put("KEYS pattern", "list the same keys in the format of Redis");
        OWN.put("DBSIZE", "count all keys of the cluster, by reading their names");
        OWN.put("WATCH key...", "let the next EXEC do nothing if one of the keys changes");
        OWN.put("MULTI", "queue the next commands, with keys of any shards");
        OWN.put("EXEC", "execute the queued commands at one moment");
        OWN.put("DISCARD", "drop the queued commands");
        OWN.put("help", "show this text");
        OWN.put("exit", "leave the shell, like CTRL+D, and CTRL+C on an empty line");
    }

    private ShellHelp() {}

    /** Returns the help for one command, or for all if {@code about} is empty. */
    static String text(String about) {
        if (about.isEmpty()) {
            StringBuilder text = new StringBuilder();
            OWN.forEach((form, what) -> text.append(row(form, what)).append('\n'));
            return text.append(row("help COMMAND", "explain one command of this shell or of raftkv ctl"))
                    .append("""

                            Any other command is sent to the leader of the key's shard: INCR, MGET, INFO ...
                            Commands are not case-sensitive. Use quotes for blanks: PUT k "two words". Double quotes allow
                            the escapes \\n, \\t, \\" and \\x00.""")
                    .toString();
        }
        for (Map.Entry<String, String> own : OWN.entrySet()) {
            if (name(own.getKey()).equalsIgnoreCase(about)) {
                return row(own.getKey(), own.getValue());
            }
        }
        String name = about.toUpperCase(Locale.ROOT);
        CommandSpec command = KvCommands.find(about);
        return command == null
                ? "  KV servers have no command " + name + "; docs/reference/commands.md lists all commands."
                : row(name, command.summary());
    }

    private static String row(String form, String what) {
        return String.format("  %-18s %s", form, what);
    }

    private static String name(String form) {
        return form.split(" ", 2)[0];
    }

    static Set<String> commands() {
        TreeSet<String> names = new TreeSet<>();
        KvCommands.all().forEach(command -> names.add(command.name().toUpperCase(Locale.ROOT)));
        OWN.keySet().forEach(form -> names.add(name(form)));
        return names;
    }
}
