package io.raftkv.system.life;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import redis.clients.jedis.exceptions.JedisConnectionException;

/** Something that a client can observe at Redis and at a node. */
sealed interface Fact {
    Setting MAXMEMORY = new Setting("maxmemory", List.of("64000000", "96000000"));
    List<Setting> SETTINGS = List.of(
            MAXMEMORY,
            new Setting("maxmemory-policy", List.of("noeviction", "allkeys-lru", "volatile-ttl")),
            new Setting("notify-keyspace-events", List.of("", "Ex", "KEA")),
            new Setting("timeout", List.of("0", "600", "3600")),
            new Setting("slowlog-max-len", List.of("128", "1024")));
    User DEFAULT_USER = new User("default");
    List<User> USERS = List.of(DEFAULT_USER, new User("ada"), new User("bob"));
    List<Configured> CONFIGURED = Stream.of(SETTINGS, USERS, List.of(new Command("RANDOMKEY")))
            .<Configured>flatMap(List::stream)
            .toList();
    Keys KEYS = new Keys();

    /** @param admin a connection to the port */
    Object read(Client admin, int port);

    /** Returns what a message must contain to name a difference. */
    Pattern mention();

    /** Gives Redis the state of a node. */
    void copy(Client node, Client redis);

    /** A fact that a line of the configuration sets. */
    sealed interface Configured extends Fact {
        List<String> choices();

        String line(String choice);
    }

    private static Pattern word(String regex) {
        return Pattern.compile("(?<![\\w-])(" + regex + ")(?![\\w-])");
    }

    record Setting(String name, List<String> choices) implements Configured {
        @Override
        public String line(String choice) {
            return name + " " + RedisConf.quoted(choice);
        }

        @Override
        public Object read(Client admin, int port) {
            String value = admin.setting(name);
            // Without a limit, a node shows what its heap allows.
            return equals(MAXMEMORY) && !choices.contains(value) ? "0" : value;
        }

        @Override
        public Pattern mention() {
            return word(name);
        }

        @Override
        public void copy(Client node, Client redis) {
            redis.call("CONFIG", "SET", name, node.setting(name));
        }

        @Override
        public String toString() {
            return name;
        }
    }

    /** The passwords that log a user in, with its rights. The default user always has all rights. */
    record User(String name) implements Configured {
        @Override
        public List<String> choices() {
            return equals(DEFAULT_USER)
                    ? RedisConf.PASSWORDS.stream()
                            .map(password -> "on >" + password + " ~* &* +@all")
                            .toList()
                    : List.of("on >one ~* +@all", "on >two ~a:* +@read", "on >it's ~* +get", "off >one ~* +@all");
        }

        @Override
        public String line(String choice) {
            return equals(DEFAULT_USER)
                    ? "requirepass "
                            + RedisConf.quoted(RedisConf.PASSWORDS.get(choices().indexOf(choice)))
                    : Stream.of(choice.split(" "))
                            .map(RedisConf::quoted)
                            .collect(Collectors.joining(" ", "user " + name + " ", ""));
        }

        @Override
        public Object read(Client admin, int port) {
            Map<String, List<String>> rightsByPassword = new TreeMap<>();
            try (Client client = new Client(port)) {
                if (equals(DEFAULT_USER) && client.accepts("PING")) {
                    return "no password";
                }
                for (String password : RedisConf.PASSWORDS) {
                    if (client.accepts("AUTH", name, password)) {
                        rightsByPassword.put(
                                password,
                                Stream.of("GET a:1", "GET b:1", "STRLEN a:1")
                                        .filter(probe -> client.accepts((Object[]) probe.split(" ")))
                                        .toList());
                    }
                }
            } catch (JedisConnectionException e) {
                // A node ends the connections of a user when it learns of the deletion.
                if (admin.list("ACL", "USERS").contains(name)) {
                    throw e;
                }
            }
            // A user that is off may be switched on later.
            return admin.list("ACL", "USERS").contains(name) ? rightsByPassword : "absent";
        }

        @Override
        public Pattern mention() {
            return word(equals(DEFAULT_USER) ? "requirepass|user default|default user" : name);
        }

        @Override
        public void copy(Client node, Client redis) {
            String prefix = "user " + name + " ";
            node.list("ACL", "LIST").stream()
                    .filter(line -> line.startsWith(prefix))
                    .findFirst()
                    .ifPresentOrElse(
                            line -> redis.call(set(line.substring(prefix.length()))),
                            () -> redis.call("ACL", "DELUSER", name));
        }

        /** Returns the command that replaces all rules. */
        Object[] set(String rules) {
            return ("ACL SETUSER " + name + " reset " + rules).split(" ");
        }
    }

    /** Whether a command is disabled. */
    record Command(String name) implements Configured {
        @Override
        public List<String> choices() {
            return List.of("");
        }

        @Override
        public String line(String choice) {
            return "rename-command " + name + " " + RedisConf.quoted(choice);
        }

        @Override
        public Object read(Client admin, int port) {
            return admin.accepts(name);
        }

        @Override
        public Pattern mention() {
            return word("rename-command");
        }

        @Override
        public void copy(Client node, Client redis) {
            throw new AssertionError("only the file disables " + name + ", so its line must be in force");
        }
    }

    /** All keys, with their values and deadlines. */
    record Keys() implements Fact {
        static final List<Integer> DATABASES = List.of(15, 3, 0);

        @Override
        public Object read(Client admin, int port) {
            Map<String, Object> keys = new TreeMap<>();
            for (int database : DATABASES) {
                admin.call("SELECT", database);
                for (String key : admin.list("KEYS", "*")) {
                    keys.put(database + " " + key, List.of(value(admin, key), admin.call("PEXPIRETIME", key)));
                }
            }
            return keys;
        }

        private static Object value(Client admin, String key) {
            return switch (key) {
                case "list" -> admin.call("LRANGE", key, 0, -1);
                case "hash" -> admin.call("HGETALL", key);
                default -> admin.call("GET", key);
            };
        }

        /** Only a file that the node has not imported explains other keys. */
        @Override
        public Pattern mention() {
            return Pattern.compile("\\.rdb.*raftkv import");
        }

        @Override
        public void copy(Client node, Client redis) {
            redis.call("FLUSHALL");
            for (int database : DATABASES) {
                node.call("SELECT", database);
                redis.call("SELECT", database);
                for (String key : node.list("KEYS", "*")) {
                    long deadline = Math.max(0, (Long) node.call("PEXPIRETIME", key));
                    redis.call("RESTORE", key, deadline, node.call("DUMP", key), "ABSTTL");
                }
            }
        }
    }
}
