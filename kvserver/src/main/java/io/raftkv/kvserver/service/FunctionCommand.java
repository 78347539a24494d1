package io.raftkv.kvserver.service;

import io.netty.channel.EventLoop;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.route.AllShards;
import io.raftkv.kvserver.route.ClientState;
import io.raftkv.kvserver.script.Library;
import io.raftkv.kvserver.script.LibraryDump;
import io.raftkv.kvserver.script.Scripts;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.resp.CommandHandler;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.Glob;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Executes FUNCTION. All shards have the same libraries, so any of them can list the libraries.
 *
 * <p>Threads: the loop of the connection.
 */
final class FunctionCommand implements CommandHandler {
    private final ShardTable table;
    private final AllShards shards;

    FunctionCommand(ShardTable table, AllShards shards) {
        this.table = table;
        this.shards = shards;
    }

    @Override
    public void command(RespConnection connection, byte[][] args, Reply reply) {
        String option = args.length > 2 ? CommandSpec.lowerCase(args[2]) : "";
        switch (CommandSpec.lowerCase(args[1])) {
            case "load" -> {
                for (int i = 2; i < args.length - 1; i++) {
                    if (!CommandSpec.lowerCase(args[i]).equals("replace")) {
                        reply.error("ERR Unknown option given: " + new String(args[i], StandardCharsets.UTF_8));
                        return;
                    }
                }
                shards.execute(connection, args, reply);
            }
            case "restore" -> {
                String policy = args.length == 4 ? CommandSpec.lowerCase(args[3]) : "append";
                if (args.length > 4) {
                    reply.error(tooMany(args));
                } else if (!List.of("append", "replace", "flush").contains(policy)) {
                    reply.error("ERR Wrong restore policy given, value should be either FLUSH, APPEND or REPLACE.");
                } else {
                    shards.execute(connection, args, reply);
                }
            }
            case "flush" -> {
                if (args.length > 3) {
                    reply.error(tooMany(args));
                } else if (args.length == 3 && !option.equals("async") && !option.equals("sync")) {
                    reply.error("ERR FUNCTION FLUSH only supports SYNC|ASYNC option");
                } else {
                    shards.execute(connection, new byte[][] {args[0], args[1]}, reply);
                }
            }
            case "delete" -> shards.execute(connection, args, reply);
            case "list" -> list(connection, args, reply);
            case "dump" -> read(connection, reply, scripts -> RespValue.bulk(LibraryDump.write(scripts.libraries())));
            case "stats" -> read(connection, reply, FunctionCommand::stats);
            default -> reply.send(ScriptCommand.NOT_BUSY); // KILL: a function ends at its limit of steps.
        }
    }

    private static String tooMany(byte[][] args) {
        return "ERR unknown subcommand or wrong number of arguments for '" + new String(args[1], StandardCharsets.UTF_8)
                + "'. Try FUNCTION HELP.";
    }

    /** Reads a shard after the earlier commands of the connection. */
    private void read(RespConnection connection, Reply reply, Function<Scripts, RespValue> reader) {
        EventLoop loop = connection.eventLoop();
        ClientState.orderOf(connection).barrier(reply::nil, done -> {
            ShardGroup shard = anyShard();
            if (shard == null) {
                reply.error("CLUSTERDOWN this server has no shard yet");
                done.run();
                return;
            }
            shard.readScripts(scripts -> {
                RespValue value = reader.apply(scripts);
                loop.execute(() -> {
                    reply.send(value);
                    done.run();
                });
            });
        });
    }

    /** Prefers a shard that this server leads, because other replicas may be behind. */
    private @Nullable ShardGroup anyShard() {
        return table.withScripts().stream()
                .min(Comparator.comparing(group -> !group.view().ready()))
                .orElse(null);
    }

    private void list(RespConnection connection, byte[][] args, Reply reply) {
        boolean withCode = false;
        Glob pattern = null;
        for (int i = 2; i < args.length; i++) {
            String option = CommandSpec.lowerCase(args[i]);
            if (option.equals("withcode") && !withCode) {
                withCode = true;
            } else if (option.equals("libraryname") && pattern == null) {
                if (++i == args.length) {
                    reply.error("ERR library name argument was not given");
                    return;
                }
                pattern = new Glob(args[i]);
            } else {
                reply.error("ERR Unknown argument " + new String(args[i], StandardCharsets.UTF_8));
                return;
            }
        }
        boolean code = withCode;
        Glob names = pattern;
        read(connection, reply, scripts -> {
            List<RespValue> libraries = new ArrayList<>();
            for (Library library : scripts.libraries()) {
                if (names == null || names.matches(library.name().getBytes(StandardCharsets.UTF_8))) {
                    libraries.add(describe(library, code));
                }
            }
            return RespValue.array(libraries);
        });
    }

    private static RespValue describe(Library library, boolean withCode) {
        List<RespValue> functions = new ArrayList<>();
        for (Library.Function function : library.functions()) {
            functions.add(RespValue.map(
                    RespValue.bulk("name"),
                    RespValue.bulk(function.name()),
                    RespValue.bulk("description"),
                    RespValue.nullableBulk(function.description()),
                    RespValue.bulk("flags"),
                    new RespValue.SetValue(
                            function.flags().stream().map(RespValue::simple).toList())));
        }
        List<RespValue> fields = new ArrayList<>(List.of(
                RespValue.bulk("library_name"),
                RespValue.bulk(library.name()),
                RespValue.bulk("engine"),
                RespValue.bulk("LUA"),
                RespValue.bulk("functions"),
                RespValue.array(functions)));
        if (withCode) {
            fields.add(RespValue.bulk("library_code"));
            fields.add(RespValue.bulk(library.text()));
        }
        return new RespValue.MapValue(fields);
    }

    private static RespValue stats(Scripts scripts) {
        long functions = scripts.libraries().stream()
                .mapToLong(library -> library.functions().size())
                .sum();
        return RespValue.map(
                RespValue.bulk("running_script"),
                RespValue.nil(),
                RespValue.bulk("engines"),
                RespValue.map(
                        RespValue.bulk("LUA"),
                        RespValue.map(
                                RespValue.bulk("libraries_count"),
                                RespValue.integer(scripts.libraries().size()),
                                RespValue.bulk("functions_count"),
                                RespValue.integer(functions))));
    }
}
