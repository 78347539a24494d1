package io.raftkv.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftkv.protocol.CoordinatorCommands;
import io.raftkv.protocol.KvCommands;
import io.raftkv.resp.CommandSpec;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Rules and lines are those of Redis. */
class UserTest {
    private static final String HASH = "2d711642b726b04401627ca9fbac32f5c8530fb1903cc4db02258717921a4881"; // of x

    private static User user(String... rules) {
        return User.named("u").with(List.of(rules));
    }

    private static String line(String... rules) {
        return user(rules).line();
    }

    /** Returns the error of a request, or OK. */
    private static String check(User user, String request) {
        byte[][] args = Arrays.stream(request.split(" "))
                .map(word -> word.getBytes(StandardCharsets.UTF_8))
                .toArray(byte[][]::new);
        CommandSpec command =
                Objects.requireNonNull(KvCommands.get(request.split(" ")[0]).find(args));
        MissingRight missing = user.check(command, args, 0);
        return missing == null ? "OK" : missing.dryRun("u");
    }

    @Test
    void aNewUserMayDoNothing() {
        assertThat(line()).isEqualTo("u off resetchannels -@all");
        assertThat(user().accepts(new byte[0])).isFalse();
        assertThat(check(user("on", "nopass"), "ping"))
                .isEqualTo("User u has no permissions to run the 'ping' command");
    }

    @Test
    void printsRulesAsRedis() {
        assertThat(line("on", ">x", ">x", "sanitize-payload"))
                .isEqualTo("u on sanitize-payload #" + HASH + " resetchannels -@all");
        assertThat(line(">x", "nopass")).isEqualTo("u off nopass resetchannels -@all");
        assertThat(line("+@read", "-get")).isEqualTo("u off resetchannels -@all +@read -get");
        assertThat(line("+@all", "-get", "+get")).isEqualTo("u off resetchannels +@all");
        assertThat(line("+config", "+config|get")).isEqualTo("u off resetchannels -@all +config");
        assertThat(line("+config|get", "+config")).isEqualTo("u off resetchannels -@all +config");
        assertThat(line("+config", "-config|SET")).isEqualTo("u off resetchannels -@all +config -config|set");
        assertThat(line("+select|0", "+select|1")).isEqualTo("u off resetchannels -@all +select|0 +select|1");
        assertThat(line("+select|0", "-select")).isEqualTo("u off resetchannels -@all");
        assertThat(line("+MGET", "+@READ")).isEqualTo("u off resetchannels -@all +mget +@read");
        assertThat(line("%R~x", "%W~x", "~y", "%WR~z", "%R~*")).isEqualTo("u off ~x ~y ~z %R~* resetchannels -@all");
        assertThat(line("&a", "&a", "&*")).isEqualTo("u off &* -@all");
        assertThat(line("(+get", "~a)", "(allkeys -@all +@read)"))
                .isEqualTo("u off resetchannels -@all (~a resetchannels -@all +get) (~* resetchannels -@all +@read)");
        assertThat(line("on", "nopass", "+@all", "~*", "&*", "(+get)", "reset"))
                .isEqualTo("u off sanitize-payload resetchannels -@all");
        assertThat(User.DEFAULT.line()).isEqualTo("default on nopass ~* &* +@all");
    }

    @Test
    void readsItsOwnLines() {
        String line =
                line("on", ">x", "~a*", "%R~b", "&c", "+@all", "-@dangerous", "+info", "+config|get", "(+get ~d &e)");
        assertThat(User.parse(line).line()).isEqualTo(line);
    }

    /** All servers read the line of a user, so it must never mean something else. */
    @Test
    void refusesRulesWhoseLineWouldBeMisread() {
        assertThat(line("~a)", "~(b", "&(c)")).isEqualTo("u off ~a) ~(b resetchannels &(c) -@all");
        assertThatThrownBy(() -> line("+@all", "(~a) +get)")).isInstanceOf(RuleException.class);
        assertThatThrownBy(() -> line("(+get ~a))")).isInstanceOf(RuleException.class);
        assertThatThrownBy(() -> User.named("")).isInstanceOf(RuleException.class);
    }

    /** The log of a shard contains such lines. They must have the same effect in each release. */
    @Test
    void aLineForSomeCommandsNamesNoCategories() {
        List<CommandSpec> some = List.of(KvCommands.get("get"), KvCommands.get("set"), KvCommands.get("object"));
        assertThat(user("on", ">x", "~a", "+@all", "-@write", "-object|freq", "(+@read &c)")
                        .line(some, false))
                .isEqualTo("u ~a resetchannels +@all -set -object|freq (resetchannels &c +@all -set -object|help)");
        assertThat(user("+@string").line(some, false)).isEqualTo("u resetchannels -@all +get +set");
        assertThat(user("+set|a").line(some, false)).isEqualTo("u resetchannels -@all +set|a");
    }

    /** A coordinator of the next release may allow a command that this release does not have. */
    @Test
    void keepsCommandsOfLaterReleases() {
        User user = User.parse("u on nopass ~* &* -@all +@later +later|x +get -later2");
        assertThat(user.line()).isEqualTo("u on nopass ~* &* -@all +@later +later|x +get -later2");
        assertThat(check(user, "get a")).isEqualTo("OK");
        assertThat(check(user, "set a b")).isNotEqualTo("OK");
    }

    @Test
    void refusesWrongRulesWithTheTextsOfRedis() {
        assertError("+nope", "Error in ACL SETUSER modifier '+nope': Unknown command or category name in ACL");
        assertError("-get|x", "Error in ACL SETUSER modifier '-get|x': Unknown command or category name in ACL");
        assertError(
                "+config|nope",
                "Error in ACL SETUSER modifier '+config|nope': Unknown command or category name in ACL");
        assertError(
                "+config|get|x",
                "Error in ACL SETUSER modifier '+config|get|x': Allowing first-arg of a subcommand is not supported");
        assertError("%X~a", "Error in ACL SETUSER modifier '%X~a': Syntax error");
        assertError("~a b", "Error in ACL SETUSER modifier '~a b': Syntax error");
        assertError("(on)", "Error in ACL SETUSER modifier '(on)': Syntax error");
        assertError("(+get", "Unmatched parenthesis in acl selector starting at '(+get'.");
        assertThatThrownBy(() -> User.named("a b")).hasMessage("Usernames can't contain spaces or null characters");
    }

    private static void assertError(String rule, String text) {
        assertThatThrownBy(() -> user(rule)).isInstanceOf(RuleException.class).hasMessage(text);
    }

    @Test
    void errorsContainNoPasswords() {
        assertThatThrownBy(() -> user("<secret"))
                .hasMessageNotContaining("secret")
                .hasMessageContaining("does not exist");
        assertThatThrownBy(() -> user("#secret"))
                .hasMessageNotContaining("secret")
                .hasMessageContaining("64 characters");
        assertThat(user(">secret")).hasToString("user u");
    }

    @Test
    void passwordsOfClientsBecomeHashesAtOnce() {
        byte[][] args = {{'a'}, {'>', 'x'}, {'<', 'x'}, {'o', 'n'}};
        assertThat(User.rules(args, 1)).containsExactly("#" + HASH, "!" + HASH, "on");
    }

    @Test
    void checksPasswords() {
        User user = user("on", ">x", ">y");
        assertThat(user.accepts("x".getBytes(StandardCharsets.UTF_8))).isTrue();
        assertThat(user.accepts("y".getBytes(StandardCharsets.UTF_8))).isTrue();
        assertThat(user.accepts("z".getBytes(StandardCharsets.UTF_8))).isFalse();
        assertThat(user.with(List.of("off")).accepts("x".getBytes(StandardCharsets.UTF_8)))
                .isFalse();
        assertThat(user.with(List.of("nopass")).accepts("z".getBytes(StandardCharsets.UTF_8)))
                .isTrue();
    }

    @Test
    void readAndWriteRightsAreSeparate() {
        User user = user("+@all", "%R~r*", "%W~w*", "~both");
        String noKey = "User u has no permissions to access the '%s' key";
        assertThat(check(user, "get r1")).isEqualTo("OK");
        assertThat(check(user, "get w1")).isEqualTo(noKey.formatted("w1"));
        assertThat(check(user, "exists w1")).isEqualTo("OK");
        assertThat(check(user, "set w1 v")).isEqualTo("OK");
        assertThat(check(user, "set w1 v get")).isEqualTo(noKey.formatted("w1"));
        assertThat(check(user, "set both v get")).isEqualTo("OK");
        assertThat(check(user, "bitfield r1 get u8 0")).isEqualTo("OK");
        assertThat(check(user, "bitfield r1 get u8 0 set u8 0 1")).isEqualTo(noKey.formatted("r1"));
        assertThat(check(user, "copy r1 w1")).isEqualTo("OK");
        assertThat(check(user, "copy w1 r1")).isEqualTo(noKey.formatted("w1"));
        assertThat(check(user, "sort r1 store w1")).isEqualTo("OK");
        assertThat(check(user, "sort r1 store r2")).isEqualTo(noKey.formatted("r2"));
        assertThat(check(user, "zunionstore w1 2 r1 r2")).isEqualTo("OK");
        assertThat(check(user, "zunionstore w1 2 r1 w2")).isEqualTo(noKey.formatted("w2"));
        assertThat(check(user, "mset w1 1 r1 2")).isEqualTo(noKey.formatted("r1"));
        assertThat(check(user, "georadius r1 0 0 1 m store w1")).isEqualTo("OK");
        assertThat(check(user, "georadius r1 0 0 1 m store r2")).isEqualTo(noKey.formatted("r2"));
        assertThat(check(user, "xreadgroup group g c streams r1 >")).isEqualTo("OK");
        assertThat(check(user, "eval return 2 both r1")).isEqualTo(noKey.formatted("r1"));
    }

    @Test
    void patternsOfSortNeedAllKeys() {
        assertThat(check(user("+@all", "~a"), "sort a by w_*")).startsWith("BY option of SORT denied");
        assertThat(check(user("+@all", "~a"), "sort a by nosort get #")).startsWith("GET option of SORT denied");
        assertThat(check(user("+@all", "~a"), "sort a by nosort")).isEqualTo("OK");
        assertThat(check(user("+@all", "~a", "%R~*"), "sort a by w_* get #")).isEqualTo("OK");
    }

    @Test
    void commandsThatReturnAnyKeysNeedAllKeys() {
        for (String command : List.of("rkv.hotkeys", "rkv.bigkeys 10", "rkv.backup open 1 keys")) {
            assertThat(check(user("+@all", "~a", "%W~*"), command))
                    .startsWith("User u has no permissions to read all keys");
            assertThat(check(user("+@all", "%R~*"), command)).isEqualTo("OK");
        }
    }

    @Test
    void allArgumentsMustMatchOneSelector() {
        User user = user("+get", "~a", "(+set %W~b &x)", "(+publish &c*)", "(+psubscribe +subscribe &d*)");
        assertThat(check(user, "get a")).isEqualTo("OK");
        assertThat(check(user, "set b 1")).isEqualTo("OK");
        assertThat(check(user, "set a 1")).isEqualTo("User u has no permissions to access the 'a' key");
        assertThat(check(user, "del a")).isEqualTo("User u has no permissions to run the 'del' command");
        assertThat(check(user, "publish c1 m")).isEqualTo("OK");
        assertThat(check(user, "publish d1 m")).isEqualTo("User u has no permissions to access the 'd1' channel");
        assertThat(check(user, "subscribe d1 d2")).isEqualTo("OK");
        assertThat(check(user, "psubscribe d*")).isEqualTo("OK");
        assertThat(check(user, "psubscribe d1*")).isEqualTo("User u has no permissions to access the 'd1*' channel");
    }

    @Test
    void aFirstArgumentCanBeAllowedAlone() {
        User user = user("+select|0", "+config|get", "~*");
        assertThat(check(user, "select 0")).isEqualTo("OK");
        assertThat(check(user, "select 1")).isNotEqualTo("OK");
        assertThat(check(user, "config get x")).isEqualTo("OK");
        assertThat(check(user, "config set x y"))
                .isEqualTo("User u has no permissions to run the 'config|set' command");
    }

    @Test
    void aRightToKeysGivesNoRightToShards() {
        CommandSpec moveShard = Objects.requireNonNull(CoordinatorCommands.find("shard.move"));
        byte[][] args = {{'m'}, {'1'}, {'2'}};
        assertThat(user("+@keyspace", "+@read", "+@write", "~*").check(moveShard, args, 0))
                .isNotNull();
        assertThat(user("+@cluster").check(moveShard, args, 0)).isNull();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"module|load", "CLUSTER|RESET", "commandlog|get", "hotkeys|start", "@array", "@json", "ft.search"
            })
    void aRuleMayNameWhatOnlyRedisHas(String name) {
        assertThat(User.DEFAULT.with(List.of("-" + name)).maySend(KvCommands.get("time")))
                .isTrue();
        User user = User.named("u").with(List.of("+" + name));
        assertThat(user.line(KvCommands.all(), true)).doesNotContainPattern("\\+(?!" + Pattern.quote(name) + ")");
    }
}
