package io.raftkv.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftkv.raft.RaftOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Upgrades of the program of a service. */
@Timeout(120)
class CodecVersionsTest {
    private static final Codec<String> REVERSED = Codec.of(
            text -> Codec.TEXT.encode(new StringBuilder(text).reverse().toString()),
            bytes -> new StringBuilder(Codec.TEXT.decode(bytes)).reverse().toString());
    private static final Codecs<String, String, String> SECOND = new Codecs<>("notes", 2, REVERSED, REVERSED, REVERSED);

    @TempDir
    Path folder;

    private Members members;

    @BeforeEach
    void prepare() {
        members = new Members(folder);
    }

    @AfterEach
    void close() throws IOException {
        members.close();
    }

    private void upgrade(int member) throws IOException {
        members.stop(member);
        members.start(member, SECOND, builder -> builder.alsoAccept(Notes.CODECS));
    }

    @Test
    @Tag("full")
    void aCodecChangesWhileTheServiceRuns() throws IOException {
        var old = members.found(1, 2, 3);
        old.submit("first").join();
        upgrade(1);
        upgrade(2);
        await().ignoreExceptions().untilAsserted(() -> old.admin().moveLeader(members.address(1)));
        var early = members.client(SECOND, Members::impatient, 1);
        await().untilAsserted(() -> assertThat(Members.failure(early.submit("early")))
                .hasMessageContaining(members.address(3) + " has [1]"));

        upgrade(3);
        members.client(SECOND, builder -> builder, 1).submit("second").join();
        old.submit("third").join();
        await().until(() -> members.notes(3).notes.equals(List.of("first", "second", "third")));

        members.stop(3);
        members.start(3);
        assertThatThrownBy(members.service(3)::awaitEnd).hasMessageContaining("\"codecs notes 2\"");
        assertThat(members.notes(3).notes).containsExactly("first");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("full")
    void oneUpgradedMemberWritesNothingThatOldProgramsCannotRead(boolean writesOldVersions) throws IOException {
        var client = members.found(1, 2, 3);
        upgrade(1);
        members.notes(1).writesOldVersions = writesOldVersions;
        await().ignoreExceptions().untilAsserted(() -> client.admin().moveLeader(members.address(1)));
        members.stop(3);
        client.submit("x".repeat(100_000)).join();
        client.admin().export(folder.resolve("export"));
        assertThat(members.send(1, "SNAPSHOT")).startsWith(writesOldVersions ? "+OK" : "-TRYAGAIN");
        assertThat(client.admin().status().get(0).problem().contains("cannot write version 1"))
                .isEqualTo(!writesOldVersions);

        members.start(3, 4);
        await().until(() -> members.notes(3).notes.size() == 1);
        members.admin(4).found(folder.resolve("export"));
        members.stop(1);
        members.start(1);
        await().until(() -> members.notes(1).notes.size() == 1);
    }

    @Test
    @Tag("full")
    void theLastMemberCanGoBackIfItsNewProgramFails() throws IOException {
        var client = members.found(1);
        members.start(2);
        client.admin().addReadOnly(members.address(2));
        client.submit("a").join();
        upgrade(1);
        members.stop(2);
        members.start(2, SECOND, builder -> builder);
        assertThatThrownBy(members.service(2)::awaitEnd).hasMessageContaining("alsoAccept");

        await().untilAsserted(() ->
                assertThat(members.send(1, "SUBMIT 2 1 1 1 b")).contains(members.address(2) + " has stopped"));
        members.stop(2);
        members.start(2);
        client.submit("b").join();
        await().until(() -> members.notes(2).notes.size() == 2);
    }

    @Test
    void anOldProgramCannotJoinAfterTheSwitch() throws Exception {
        var client = members.found(1);
        upgrade(1);
        client.submit("a").join();
        client.admin().export(folder.resolve("export"));
        members.start(2);

        assertThatThrownBy(() -> client.admin().add(members.address(2))).hasMessageContaining("\"codecs notes 2\"");
        assertThat(members.notes(2).notes).isEmpty();
    }

    @Test
    @Tag("full")
    void theStatusShowsWhenOldCodecsMayGo() throws IOException {
        // With the default options, the log keeps a tail before each snapshot.
        UnaryOperator<RaftService.Builder<String, String, String>> withTail =
                builder -> builder.alsoAccept(Notes.CODECS).options(new RaftOptions());
        members.start(1, SECOND, withTail);
        members.start(2, SECOND, withTail);
        ServiceAdmin admin = members.admin(1);
        admin.found();
        admin.addReadOnly(members.address(2));
        var client = members.client(SECOND, builder -> builder, 1);
        members.client(builder -> builder, 1).submit("old").join();

        for (int oldest = 1; oldest <= 2; oldest++) {
            client.submit("new").join();
            admin.export(folder.resolve("export"));
            members.stop(1);
            members.start(1, SECOND, withTail);
            client.submit("new").join();
            List<Integer> expected = List.of(oldest, oldest);
            await().untilAsserted(() ->
                    assertThat(admin.statusRows()).map(StatusRow::oldestInLog).isEqualTo(expected));
            admin.snapshot();
            assertThat(admin.statusRows()).map(StatusRow::oldestInLog).containsExactly(0, 0);
        }

        members.stop(2);
        members.start(2, SECOND, builder -> builder);
        members.start(3, SECOND, builder -> builder);
        admin.add(members.address(3));
        assertThat(members.send(1, "SUBMIT 1 1 1 1 late")).contains("no longer accepts the codecs of version 1");
        client.submit("last").join();
        await().until(() ->
                members.notes(2).notes.size() == 6 && members.notes(3).notes.size() == 6);
    }
}
