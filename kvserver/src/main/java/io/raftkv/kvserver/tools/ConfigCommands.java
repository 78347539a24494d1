package io.raftkv.kvserver.tools;

import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.PlainDatabases;
import io.raftkv.kvserver.metrics.CommandStatistics;
import io.raftkv.kvserver.resources.SideThread;
import io.raftkv.protocol.KvCommands;
import io.raftkv.resp.CommandHandler;
import io.raftkv.resp.CommandTable;
import io.raftkv.resp.Fields;
import io.raftkv.resp.Glob;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import io.raftkv.resp.SubcommandTable;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.stream.Stream;

/** Executes CONFIG on the {@link Settings} of this server, which both ports share. Threads: the loops of the connections. */
final class ConfigCommands {
    private final Settings settings;
    private final SettingChanges changer;
    private final PasswordSetting password;
    private final CommandStatistics statistics;
    private final Executor reporter = SideThread.named("config");

    ConfigCommands(Settings settings, SettingChanges changer, PasswordSetting password, CommandStatistics statistics) {
        this.settings = settings;
        this.changer = changer;
        this.password = password;
        this.statistics = statistics;
    }

    /** @param isCluster whether the clients see a cluster instead of a single server */
    SubcommandTable table(boolean isCluster) {
        Map<String, String> ofPort = isCluster
                ? Map.of(
                        "cluster-enabled",
                        "yes",
                        "databases",
                        "1",
                        "port",
                        Integer.toString(settings.atStart().announce().port()))
                : Map.of("cluster-enabled", "no", "databases", Integer.toString(PlainDatabases.COUNT));
        return new SubcommandTable(KvCommands.get("config"))
                .on("get", (connection, args, reply) -> get(ofPort, args, reply))
                .on("set", this::set)
                .on("resetstat", this::resetStatistics)
                .on(
                        "rewrite",
                        (connection, args, reply) ->
                                reply.error("ERR CONFIG REWRITE is not supported; write the setting into the server's"
                                        + " configuration file"));
    }

    private void get(Map<String, String> ofPort, byte[][] args, Reply reply) {
        Map<String, String> values = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        settings.forEach(values::put);
        ofPort.forEach(values::replace);
        Fields fields = new Fields();
        Glob before = new Glob(new byte[0]);
        for (int i = 2; i < args.length; i++) {
            String text = new String(args[i], StandardCharsets.UTF_8).toLowerCase(Locale.ROOT);
            Glob pattern = new Glob(text.getBytes(StandardCharsets.UTF_8), before);
            values.forEach((name, value) -> {
                if (pattern.matches(name.toLowerCase(Locale.ROOT).getBytes(StandardCharsets.UTF_8))) {
                    fields.add(name, value);
                }
            });
            if (pattern.isSpent()) {
                reply.send(Glob.SPENT);
                return;
            }
            before = pattern;
        }
        reply.send(fields.toReply());
    }

    private void set(RespConnection connection, byte[][] args, Reply reply) {
        if (args.length % 2 != 0) {
            reply.error(CommandTable.wrongArity("config|set"));
            return;
        }
        List<Map.Entry<String, String>> changes = new ArrayList<>();
        String newPassword = null;
        for (int i = 2; i < args.length; i += 2) {
            String name = new String(args[i], StandardCharsets.UTF_8);
            String value = new String(args[i + 1], StandardCharsets.UTF_8);
            if (name.equalsIgnoreCase(PasswordSetting.NAME)) {
                newPassword = value;
            } else {
                changes.add(Map.entry(name, value));
            }
        }
        try {
            CompletableFuture<RespValue> changed = changer.set(changes, connection.isAtSecondPort());
            String wanted = newPassword;

            Runnable confirm = () -> {
                if (wanted == null) {
                    reply.send(changed.join());
                } else {
                    password.set(connection, wanted, result -> reply.send(result.isError() ? result : changed.join()));
                }
            };
            if (changed.isDone()) {
                confirm.run();
            } else {
                connection.pauseInput(); // The next command may go to another server, and depend on the change.
                changed.thenRunAsync(
                        () -> {
                            confirm.run();
                            connection.resumeInput();
                        },
                        connection.eventLoop());
            }
        } catch (CommandException e) {
            reply.send(e.reply());
        }
    }

    /** Returns the handler of RKV.CONFIG. It shows nothing to a client that may not send CONFIG GET. */
    CommandHandler report(CommandTable rows) {
        byte[][] get = Stream.of("CONFIG", "GET", "*")
                .map(word -> word.getBytes(StandardCharsets.US_ASCII))
                .toArray(byte[][]::new);
        return (connection, args, reply) -> {
            String refusal = rows.refusal(connection, get);
            if (refusal != null) {
                reply.error(refusal);
                return;
            }
            connection.pauseInput(); // So each connection has one report at most that waits.
            CompletableFuture.supplyAsync(changer::report, reporter)
                    .whenCompleteAsync(
                            (report, failure) -> {
                                reply.send(
                                        failure == null
                                                ? report.toReply()
                                                : RespValue.error("ERR internal error: " + failure));
                                connection.resumeInput();
                            },
                            connection.eventLoop());
        };
    }

    /** Executes RKV.SETTINGS, by which another server says that it has changed the settings of the cluster. */
    void forPeer(RespConnection connection, byte[][] args, Reply reply) {
        changer.refresh()
                .whenComplete((read, failure) -> reply.send(
                        failure == null
                                ? RespValue.ok()
                                : RespValue.error("TRYAGAIN the coordinator has not sent the settings")));
    }

    private void resetStatistics(RespConnection connection, byte[][] args, Reply reply) {
        statistics.reset();
        reply.ok();
    }
}
