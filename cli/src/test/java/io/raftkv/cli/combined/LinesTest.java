package io.raftkv.cli.combined;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.access.User;
import io.raftkv.cli.conf.ConfArguments;
import io.raftkv.config.NodeAddress;
import io.raftkv.config.Secret;
import io.raftkv.protocol.DisabledCommands;
import io.raftkv.protocol.SettingEdit;
import io.raftkv.protocol.SettingSource;
import io.raftkv.protocol.SettingValues;
import io.raftkv.protocol.UserLines;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which lines of a node go to its cluster. Starts nothing. */
class LinesTest {
    private static final NodeAddress NODE = NodeAddress.parse("127.0.0.1:7379");
    private static final UserLines OPEN = new UserLines(1, Map.of("default", "default on nopass"));
    private static final UserLines CLOSED = new UserLines(1, Map.of("default", "default off", "a", "a off"));

    @TempDir
    Path dir;

    private static NodeSettings read(String line) {
        return new NodeSettings(ConfArguments.read(List.of(line.split(" "))));
    }

    private static FileUsers users(String line) {
        NodeSettings settings = read(line);
        return FileUsers.of(settings, Secret.of(settings.text(NodeOption.REQUIREPASS, "")));
    }

    private FileUsers aclFile(String content) throws IOException {
        Path file = Files.writeString(dir.resolve("users.acl"), content);
        return FileUsers.of(new NodeSettings(ConfArguments.read(List.of("--aclfile", file.toString()))), Secret.NONE);
    }

    private static FileSettings settings(String line) {
        NodeSettings settings = read(line);
        return FileSettings.of(settings, settings.server().set("ip", ":1").build());
    }

    private static List<String> changes(FileUsers before, FileUsers now, boolean mayOpen) {
        return now.changes(now.dueAtStart(before.lines(), CLOSED), before.lines(), mayOpen).stream()
                .map(command -> command[0] + " " + command[1])
                .toList();
    }

    @Test
    void onlyEditedUsersGoToTheCluster() {
        FileUsers before = users("--requirepass x --user a on >1 --user b on --user c on");
        FileUsers now = users("--user a on >2 --user b on --user d on");
        assertThat(changes(before, now, false)).containsExactly("USER.SET a", "USER.SET d", "USER.DELETE c");
        assertThat(changes(before, now, true)).contains("USER.SET default");
        assertThat(changes(now, now, true)).isEmpty();
    }

    @Test
    void anEditedPasswordLeavesTheRightsUnlessTheirLineIsGone() {
        FileUsers now = users("--requirepass new");
        Set<String> names = Set.of("default");
        assertThat(now.changes(names, users("--requirepass old").lines(), true).get(0))
                .doesNotContain("+@all");
        assertThat(now.changes(names, users("--user default on >old +get").lines(), true)
                        .get(0))
                .contains("+@all");
    }

    @Test
    void aNewNodeSendsNoUserButAnOpenDefault() {
        FileUsers users = users("--requirepass x --user a on --user b on");
        assertThat(users.dueAtStart(null, CLOSED)).isEmpty();
        assertThat(users.dueAtStart(null, OPEN)).containsExactly("default");
    }

    @ParameterizedTest
    @ValueSource(strings = {"--requirepass x", "--user default on >x", "--user default off"})
    void anUnchangedLineClosesAnOpenDefault(String line) {
        FileUsers users = users(line);
        assertThat(users.dueAtStart(users.lines(), OPEN)).containsExactly("default");
        assertThat(users.dueAtStart(users.lines(), CLOSED)).isEmpty();
    }

    @Test
    void requirepassCountsBesideADefaultUserWithoutPassword() throws IOException {
        FileUsers users = users("--user default on nopass +get --requirepass secret");
        assertThat(users.protectsDefault()).isTrue();
        users.lines().store(dir.resolve("users"));
        assertThat(dir.resolve("users")).content().doesNotContain("secret");
        assertThat(Lines.load(dir.resolve("users"))).isEqualTo(users.lines());
    }

    @ParameterizedTest
    @ValueSource(strings = {"it's", "\"a\"", "'a'", "a\"b", "a\\nb", "a\tb", "#", "voilà"})
    void anAclFileIsSplitOnlyAtSpaces(String password) throws IOException {
        String rules =
                aclFile("\r\n user app on  >" + password + "\r\n").lines().get("app");
        assertThat(User.parse("app " + rules).accepts(password.getBytes(StandardCharsets.UTF_8)))
                .isTrue();
    }

    @Test
    void quotesCountInAnAclFileThatRedisRefuses() throws IOException {
        assertThat(aclFile("user app on \">a\"").lines())
                .isEqualTo(users("--user app on >a").lines());
    }

    @Test
    void onlyEditedSettingsGoToTheCluster() {
        Lines before = settings("--timeout 60 --tcp-keepalive 5 --slowlog-max-len 1 --maxclients 5")
                .lines();
        FileSettings now = settings("--timeout 1m --tcp-keepalive 6 --acllog-max-len 128 --maxclients 6");
        assertThat(now.edits(before, SettingValues.NONE, NODE))
                .map(edit ->
                        edit.name() + " " + edit.value() + " " + edit.source().kind())
                .containsExactly("acllog-max-len 128 LINE", "slowlog-max-len 128 REMOVED", "tcp-keepalive 6 LINE");
    }

    @Test
    void eachDisabledCommandIsALineOfItsOwn() {
        SettingValues stored = SettingValues.NONE.with(
                Map.of(DisabledCommands.SETTING, "flushall keys"),
                Map.of(DisabledCommands.SETTING, SettingSource.ADOPTED));
        FileSettings now = disabling("debug save");

        assertThat(now.edits(disabling("keys save").lines(), stored, NODE))
                .map(SettingEdit::value)
                .containsExactly("debug flushall save");
        assertThat(now.ofFounder(stored, NODE)).map(SettingEdit::value).containsExactly("debug flushall keys save");
    }

    private static FileSettings disabling(String names) {
        return new FileSettings(
                new Lines(new TreeMap<>(Map.of(DisabledCommands.SETTING, names))),
                Map.of(DisabledCommands.SETTING, "redis.conf:1"));
    }

    @Test
    void withoutARecordNoLineIsEdited() {
        assertThat(settings("--timeout 60").lines().editedSince(null)).isEmpty();
    }

    @Test
    void aLaterFounderOnlyReplacesDefaults() {
        SettingValues stored = SettingValues.NONE.with(Map.of("acllog-max-len", "3"));
        for (String line : List.of("--timeout 1 --acllog-max-len 1", "--timeout 2 --tcp-keepalive 2")) {
            for (SettingEdit edit : settings(line).ofFounder(stored, NODE)) {
                stored = stored.with(Map.of(edit.name(), edit.value()), Map.of(edit.name(), edit.source()));
            }
        }
        assertThat(stored.values())
                .containsAllEntriesOf(Map.of(
                        "timeout", "1", "tcp-keepalive", "2", "acllog-max-len", "3", "maxmemory-policy", "noeviction"));
    }
}
