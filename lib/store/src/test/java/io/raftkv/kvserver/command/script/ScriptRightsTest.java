package io.raftkv.kvserver.command.script;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.access.User;
import io.raftkv.kvserver.apply.RightsEncoder;
import io.raftkv.protocol.DisabledCommands;
import io.raftkv.protocol.Feature;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.resp.CommandSpec;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ScriptRightsTest {
    private static final byte[][] EVAL = Stream.of("EVAL", "return 1", "1", "a", "b")
            .map(word -> word.getBytes(StandardCharsets.UTF_8))
            .toArray(byte[][]::new);

    private static String rights(String... rules) {
        User user = User.named("u").with(List.of(rules));
        return new String(
                RightsEncoder.addTo(EVAL, user, DisabledCommands.NONE, FeatureLevel.NEWEST)[1], StandardCharsets.UTF_8);
    }

    @Test
    void usersWhoMayDoEverythingChangeNothing() {
        assertThat(RightsEncoder.addTo(EVAL, null, DisabledCommands.NONE, FeatureLevel.NEWEST))
                .isSameAs(EVAL);
        assertThat(RightsEncoder.addTo(EVAL, User.DEFAULT, DisabledCommands.NONE, FeatureLevel.NEWEST))
                .isSameAs(EVAL);
    }

    /** A category can have other commands at a replica of the next release. */
    @Test
    void rightsNameNoCategories() {
        String rights = rights("on", ">secret", "~a*", "%R~b", "&c", "+@all", "-@dangerous", "-@hash");
        assertThat(rights).startsWith("u ~a* %R~b resetchannels &c +@all -").doesNotContain("#", "-@", "+@hash");
        assertThat(rights).contains(" -hget ", " -flushall").doesNotContain(" -get ", "config");
    }

    /** Each script of the user has them in its log entry. */
    @Test
    void theRightsOfUsualUsersAreShort() {
        assertThat(rights("~app:*", "+@all", "-@dangerous").length()).isLessThan(300);
        assertThat(rights("~app:*", "+@read", "+@write", "+@scripting").length())
                .isLessThan(300);
        assertThat(rights("~app:*", "+get", "+set", "+eval").length()).isLessThan(100);
    }

    @Test
    void theKeysAreThoseOfTheScript() throws Exception {
        User user = User.named("u").with(List.of("~a"));
        byte[][] logged = RightsEncoder.addTo(EVAL, user, DisabledCommands.NONE, FeatureLevel.NEWEST);
        CommandSpec spec = RightsEncoder.command().spec();
        assertThat(spec.accepts(logged.length)).isTrue();
        assertThat(spec.keys(logged)).containsExactly(5);
        assertThat(logged[5]).isEqualTo(EVAL[3]);
    }

    /** A replica of the earlier release could not read a later name. */
    @Test
    void duringAnUpgradeTheRightsNameAndAllowNoLaterCommand() {
        User user = User.parse("app on nopass ~* +@all -@hash");
        String line = new String(
                RightsEncoder.addTo(EVAL, user, DisabledCommands.NONE, Feature.FIELD_DEADLINES.level() - 1)[1],
                StandardCharsets.UTF_8);
        assertThat(line).contains("-@all", "+get ").doesNotContain("hexpire", "+@all");
        assertThat(new String(
                        RightsEncoder.addTo(EVAL, user, DisabledCommands.NONE, FeatureLevel.NEWEST)[1],
                        StandardCharsets.UTF_8))
                .contains("+@all", "-hexpire");
    }

    @Test
    void aClusterOfAnEarlierLevelForbidsADisabledCommand() {
        byte[][] logged = RightsEncoder.addTo(
                EVAL, User.DEFAULT, DisabledCommands.parse("del"), Feature.DISABLED_COMMANDS.level() - 1);
        assertThat(new String(logged[1], StandardCharsets.UTF_8))
                .contains("-@all", " +get ")
                .doesNotContain("\n", " +del ");
    }
}
