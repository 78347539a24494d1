package io.raftkv.kvserver.command.script;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.kvserver.apply.CommandEncoder;
import io.raftkv.kvserver.apply.CommandLog;
import io.raftkv.kvserver.apply.DataCommands;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Limits;
import io.raftkv.kvserver.engine.PageEngine;
import io.raftkv.kvserver.script.LibraryDump;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.session.SessionCommand;
import io.raftkv.resp.RespValue;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Executes scripts as replicas do. RedisDifferenceTest compares their replies with those of Redis. */
class ScriptCommandsTest {
    private static final Limits LIMITS = new Limits(64 << 10, 8 << 20);
    private static final String LIBRARY =
            "#!lua name=counters\nlocal calls = 0\nredis.register_function('count', function(keys, args)"
                    + " calls = calls + 1 return calls end)";

    private final Replica first = new Replica();
    private final Replica second = new Replica();
    private long index;

    private static final class Replica {
        final PageEngine engine = new PageEngine();
        final CommandLog log = new CommandLog();
    }

    private static byte[][] args(String... words) {
        return Stream.of(words)
                .map(word -> word.getBytes(StandardCharsets.ISO_8859_1))
                .toArray(byte[][]::new);
    }

    private RespValue apply(Bytes entry) {
        index++;
        RespValue reply = apply(first, entry);
        assertThat(apply(second, entry)).isEqualTo(reply);
        return reply;
    }

    private RespValue apply(Replica replica, Bytes entry) {
        int header = SessionCommand.plain(entry).length() - entry.length();
        return replica.log.apply(
                new EntryInfo(index, 0, 1_000_000), entry.slice(header, entry.length()), replica.engine);
    }

    private RespValue run(String... words) throws CommandException {
        return apply(CommandEncoder.encode(DataCommands.get(words[0]), 2, args(words), LIMITS));
    }

    private RespValue store(String... words) throws CommandException {
        return apply(CommandEncoder.scripts(2, args(words), LIMITS));
    }

    private static byte[] state(Replica replica) throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        replica.log.freeze().writeTo(out);
        replica.engine.freeze().writeTo(out);
        return out.toByteArray();
    }

    @Test
    void replicasOfRandomScriptsAreEqual() throws Exception {
        run("eval", """
                        for i = 1, 100 do
                            redis.call('sadd', KEYS[1], math.random(1000))
                            redis.call('hset', KEYS[2], 'f' .. i, tostring({}))
                        end
                        for i = 1, 10 do redis.call('spop', KEYS[1]) end
                        for field in pairs({a = 1, b = 2, c = 3}) do redis.call('rpush', KEYS[3], field) end
                        """, "3", "{k}s", "{k}h", "{k}l");
        assertThat(state(first)).isEqualTo(state(second));
    }

    @Test
    void aSnapshotContainsScriptsAndFunctions() throws Exception {
        run("eval", "return 7", "0");
        String loaded = store("SCRIPT", "LOAD", "return 8").asText();
        store("FUNCTION", "LOAD", LIBRARY);

        ByteArrayOutputStream out = new ByteArrayOutputStream();
        first.log.freeze().writeTo(out);
        second.log.clear();
        second.log.read(new ByteArrayInputStream(out.toByteArray())).run();

        assertThat(run("evalsha", "85ade2eb2c6bb2d02ae0e2fdc4e1c4a5c2d7c3d1", "0")
                        .isError())
                .isTrue();
        assertThat(run("evalsha", loaded, "0")).isEqualTo(RespValue.integer(8));
        assertThat(run("fcall", "count", "0")).isEqualTo(RespValue.integer(1));
        assertThat(state(first)).isEqualTo(state(second));
    }

    @Test
    void theFirstLineOfALibraryMayHaveCapitalsFromLevel4() throws Exception {
        byte[][] load = args("FUNCTION", "LOAD", LIBRARY.replace("#!lua name", "#!LUA NAME"));
        assertThat(apply(CommandEncoder.scripts(3, load, LIMITS)).errorMessage())
                .isEqualTo("ERR Unexpected engine in script shebang: #!LUA");
        assertThat(apply(CommandEncoder.scripts(4, load, LIMITS))).isEqualTo(RespValue.bulk("counters"));

        ByteArrayOutputStream out = new ByteArrayOutputStream();
        first.log.freeze().writeTo(out);
        second.log.clear();
        second.log.read(new ByteArrayInputStream(out.toByteArray())).run();
        assertThat(run("fcall", "count", "0")).isEqualTo(RespValue.integer(1));
    }

    private RespValue runAt(int level, String... words) throws CommandException {
        return apply(CommandEncoder.encode(DataCommands.get(words[0]), level, args(words), LIMITS));
    }

    private RespValue loadAt(int level, String name, String code) throws CommandException {
        return apply(
                CommandEncoder.scripts(level, args("FUNCTION", "LOAD", "#!lua name=" + name + "\n" + code), LIMITS));
    }

    private static String registering(String function) {
        return "redis.register_function('" + function + "', function() return '" + function + "' end) ";
    }

    /** The texts are those of Redis 8.8 and Valkey 9.1. */
    @Test
    void aLoadOffersOnlyTheGlobalsOfRedisFromLevel6() throws Exception {
        String missing = "_G ipairs pcall tostring string math cjson os redis.call redis.sha1hex redis.REPL_ALL";
        for (String global : missing.split(" ")) {
            assertThat(loadAt(6, "l", "local x = " + global + " " + registering("f"))
                            .errorMessage())
                    .isEqualTo("ERR Error registering functions: ERR user_function:2: Script attempted to access"
                            + " nonexistent global variable '" + global.replace("redis.", "") + "'");
        }
        String allowed = "server.log(redis.LOG_DEBUG, ('v'):upper() .. redis.REDIS_VERSION .. redis.REDIS_VERSION_NUM)"
                + " redis.register_function('f', function() return math.max(1, 2) end)";
        assertThat(loadAt(6, "l", allowed)).isEqualTo(RespValue.bulk("l"));
    }

    @Test
    void aStoredLibraryWithOtherGlobalsPassesSnapshotsAndDumps() throws Exception {
        assertThat(loadAt(5, "old", "for _, v in ipairs({1}) do end " + registering("f")))
                .isEqualTo(RespValue.bulk("old"));
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        first.log.freeze().writeTo(out);
        second.log.read(new ByteArrayInputStream(out.toByteArray())).run();
        assertThat(run("fcall", "f", "0")).isEqualTo(RespValue.bulk("f"));

        byte[][] restore = args("FUNCTION", "RESTORE", "", "FLUSH");
        restore[2] = LibraryDump.write(first.log.scripts().libraries());
        assertThat(apply(CommandEncoder.scripts(6, restore, LIMITS))).isEqualTo(RespValue.ok());
        assertThat(run("fcall", "f", "0")).isEqualTo(RespValue.bulk("f"));
    }

    @Test
    void namesOfFunctionsIgnoreCaseFromLevel5() throws Exception {
        assertThat(loadAt(4, "old", registering("total") + registering("Total")).asText())
                .isEqualTo("old");
        assertThat(runAt(4, "fcall", "TOTAL", "0").errorMessage()).isEqualTo("ERR Function not found");
        assertThat(loadAt(5, "other", registering("toTal")).errorMessage())
                .isEqualTo("ERR Function toTal already exists");
        assertThat(loadAt(5, "other", registering("a") + registering("A")).errorMessage())
                .endsWith("already exists in the library");
        assertThat(loadAt(5, "\"quoted\"", registering("a")).asText()).isEqualTo("quoted");

        ByteArrayOutputStream out = new ByteArrayOutputStream();
        first.log.freeze().writeTo(out);
        second.log.clear();
        second.log.read(new ByteArrayInputStream(out.toByteArray())).run();
        assertThat(runAt(5, "fcall", "total", "0").asText()).isEqualTo("total");
        assertThat(runAt(5, "fcall", "TOTAL", "0").asText()).isEqualTo("Total");
        assertThat(runAt(5, "fcall", "A", "0").asText()).isEqualTo("a");
    }

    @Test
    void flagsThatAreNoTableAreRefusedFromLevel5() throws Exception {
        String code = "redis.register_function{function_name='f', callback=function() end, flags='no-writes'}";
        assertThat(loadAt(5, "l", code).errorMessage()).endsWith("must be a table representing function flags");
        assertThat(loadAt(4, "l", code).asText()).isEqualTo("l");
    }

    @Test
    void scriptsSortSetsAndCanWaitFromLevel5() throws Exception {
        String sort =
                "redis.call('sadd', KEYS[1], 'b', 'aa', 'c', 10, 9) return table.concat(redis.call('sort', KEYS[1], 'by', 'nosort'), ' ')";
        assertThat(runAt(5, "eval", sort, "1", "s").asText()).isEqualTo("10 9 aa b c");
        assertThat(runAt(4, "eval", sort, "1", "s").asText()).isNotEqualTo("10 9 aa b c");

        String wait = "return redis.pcall('wait', 1, ARGV[1])";
        assertThat(runAt(5, "eval", wait, "0", "0")).isEqualTo(RespValue.integer(0));
        assertThat(runAt(5, "eval", wait, "0", "-1").errorMessage()).isEqualTo("ERR timeout is negative");
        assertThat(runAt(4, "eval", wait, "0", "0").errorMessage()).contains("not allowed from script");
        assertThat(runAt(4, "eval", "return redis.pcall('sync')", "0").errorMessage())
                .contains("Unknown Redis command");
    }

    /** Otherwise the result would depend on when a replica was restarted. */
    @Test
    void eachCallOfAFunctionBeginsWithNewVariables() throws Exception {
        store("FUNCTION", "LOAD", LIBRARY);
        assertThat(run("fcall", "count", "0")).isEqualTo(RespValue.integer(1));
        assertThat(run("fcall", "count", "0")).isEqualTo(RespValue.integer(1));
    }

    @Test
    void onlyTheLastScriptsOfEvalAreKept() throws Exception {
        for (int i = 0; i < 600; i++) {
            run("eval", "return " + i, "0");
        }
        assertThat(first.log.scripts().size()).isEqualTo(500);
    }

    @Test
    void aScriptEndsAtItsLimits() throws Exception {
        for (String script : List.of(
                "while true do end",
                "while true do pcall(error) end",
                "local t = {} for i = 1, 40 do t = {t, t} end return t",
                "local s = 'x' while true do s = s .. s end",
                "while true do redis.pcall('get', KEYS[1]) end",
                "local e, t = {err = string.rep('x', 1e6)}, {} for i = 1, 500 do t[i] = e end return t",
                "local s, t = string.rep('x', 1e6), {} for i = 1, 500 do t[i] = s end return t",
                "local s, t = string.rep('x', 1e6), {} while true do t[#t + 1] = redis.error_reply(s) end",
                "while true do redis.log(redis.LOG_DEBUG, 'x') end",
                "while true do redis.call('append', KEYS[1], string.rep('x', 10000)) end")) {
            assertThat(run("eval", script, "1", "k").errorMessage())
                    .as(script)
                    .startsWith("ERR script exceeded its limit of");
        }
    }

    /** Replicas keep them in memory, and compile them when they load a snapshot. */
    @Test
    @Tag("full")
    @Tag("soak")
    void theStoredScriptsHaveALimit() throws Exception {
        for (int i = 0; i < 10; i++) {
            run("eval", "return " + i + "--" + "x".repeat(1_000_000), "0");
        }
        assertThat(first.log.scripts().size()).isEqualTo(4);

        String slow = "#!lua name=l%d\nfor i = 1, 4e6 do end redis.register_function('f%d', function() end)";
        RespValue reply = RespValue.nil();
        for (int i = 0; i < 100 && !reply.isError(); i++) {
            reply = store("FUNCTION", "LOAD", slow.formatted(i, i));
        }
        assertThat(reply.errorMessage()).startsWith("ERR the scripts and functions would take more than");
    }

    /** Any client can send RKV.FORWARD. An exception would stop all replicas, again after each restart. */
    @Test
    void anUnknownChangeOfTheScriptsIsRefused() throws Exception {
        assertThat(store("SCRIPT").isError()).isTrue();
        assertThat(store("SCRIPT", "x").isError()).isTrue();
        assertThat(store("SCRIPT", "LOAD").isError()).isTrue();
        assertThat(store("FUNCTION", "RESTORE").isError()).isTrue();
        assertThat(store("FUNCTION", "RESTORE", "x").isError()).isTrue();
    }

    @Test
    void checksTheSubcommandsThatAScriptCalls() throws Exception {
        assertThat(run("eval", "return redis.call('xgroup', 'create', KEYS[1])", "1", "k")
                        .errorMessage())
                .startsWith("ERR Wrong number of args calling Redis command from script");
        assertThat(run("eval", "return redis.call('xgroup', 'x', KEYS[1])", "1", "k")
                        .errorMessage())
                .startsWith("ERR Unknown Redis command called from script");
    }

    @Test
    void usesOnlyKeysOfItsSlot() throws Exception {
        assertThat(run("eval", "return redis.call('get', 'b')", "1", "a").errorMessage())
                .startsWith("ERR Script attempted to access keys that do not hash to the same slot");
        assertThat(run("eval", "return redis.call('get', 'b')", "0").errorMessage())
                .startsWith("ERR Script attempted to access a key, but has declared none");
    }

    @Test
    void aDifferenceBetweenReplicasIsFound() throws Exception {
        run("set", "k", "1");
        apply(first.log.mark());
        run("incr", "k");
        apply(first.log.mark());
        assertThat(second.log.difference()).isNull();

        apply(second, CommandEncoder.encode(DataCommands.get("incr"), 2, args("incr", "k"), LIMITS));
        apply(first.log.mark());
        apply(first.log.mark());

        assertThat(second.log.difference())
                .contains("differs from that of the leader at entry 5; at the last comparison, at entry 4,");
        assertThat(first.log.difference()).isNull();

        // The other replica becomes the leader.
        apply(second.log.mark());
        assertThat(second.log.difference()).isNull();
        assertThat(first.log.difference()).contains("at entry 6; at the last comparison, at entry 5,");
    }
}
