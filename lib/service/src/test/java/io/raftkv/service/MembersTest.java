package io.raftkv.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftkv.config.HostPort;
import io.raftkv.resp.RespClient;
import io.raftkv.service.MemberStatus.State;
import io.raftkv.testkit.Patience;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Founding, changes of the members, and exports. */
@Timeout(120)
class MembersTest {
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

    private static List<State> states(ServiceAdmin admin) {
        return admin.status().stream().map(MemberStatus::state).toList();
    }

    @Test
    @Tag("full")
    void anIdleClientFollowsTheReplacementOfAllMembers() throws Exception {
        var idle = members.found(1, 2, 3);
        IntStream.range(0, 1000)
                .mapToObj(i -> idle.submit("note " + i))
                .toList()
                .forEach(CompletableFuture::join);
        ServiceAdmin admin = members.client(builder -> builder, 1).admin();

        for (int old = 1; old <= 3; old++) {
            members.start(old + 3);
            admin.add(members.address(old + 3));
            admin.remove(members.address(old));
            members.service(old).awaitEnd();
            members.stop(old);
        }
        assertThat(idle.submit("last").join()).isEqualTo("1001");

        members.stop(4, 5, 6);
        members.start(4, 5, 6);
        assertThat(idle.query("count").join()).isEqualTo("1001");
    }

    @Test
    void aLeaderWithoutAMajorityReportsNoSuccess() throws IOException {
        ServiceAdmin admin = members.found(1, 2).admin();
        admin.moveLeader(members.address(1));
        MemberStatus leader = admin.status().stream()
                .filter(member -> member.address().equals(members.address(1)))
                .findFirst()
                .orElseThrow();

        members.stop(2);

        assertThat(members.send(1, "LEAD " + Long.parseUnsignedLong(leader.id(), 16)))
                .startsWith("-" + Wire.NOT_LEADER);
    }

    @Test
    @Tag("full")
    void aMemberThatWasDownLearnsTheNewAddresses() throws IOException {
        var client = members.found(1, 2, 3);
        members.stop(3);
        members.start(4, 5);
        for (int old = 1; old <= 2; old++) {
            client.admin().add(members.address(old + 3));
            client.admin().remove(members.address(old));
        }
        members.stop(1, 2, 4);

        members.start(3);
        assertThat(client.submit("a").join()).isEqualTo("1");
    }

    @Test
    @Tag("full")
    void emptyFoldersNeverBeginASecondHistory() throws IOException {
        var client = members.found(1, 2, 3);
        client.submit("a").join();
        members.stop(1, 2, 3);
        members.start(1, Notes.CODECS, builder -> builder.dataFolder(folder.resolve("empty-1")));
        members.start(2, Notes.CODECS, builder -> builder.dataFolder(folder.resolve("empty-2")));
        var impatient = members.client(Members::impatient, 1, 2, 3);

        assertThatThrownBy(impatient.admin()::found).hasMessageContaining("no reply to STATUS");
        assertThat(Members.failure(impatient.submit("b")).mayHaveHappened()).isFalse();
        members.start(3);
        assertThatThrownBy(client.admin()::found).hasMessageContainingAll(members.address(1), "not among its members");
        assertThat(client.admin().status())
                .filteredOn(MemberStatus::state, State.WAITING)
                .hasSize(2);
    }

    @Test
    void callersThatFoundAtOnceFoundOneService() throws IOException {
        members.start(1, 2, 3);
        var clients = List.of(members.client(builder -> builder, 1, 2, 3), members.client(builder -> builder, 3, 2, 1));
        List<CompletableFuture<Boolean>> calls = clients.stream()
                .map(client -> CompletableFuture.supplyAsync(client.admin()::found, task -> new Thread(task).start()))
                .toList();

        assertThat(calls.stream().map(CompletableFuture::join)).containsExactlyInAnyOrder(true, false);
        assertThat(clients.stream().map(client -> client.submit("a").join())).containsExactly("1", "2");
    }

    @Test
    void aLostFolderIsReplacedAtItsAddress() throws IOException {
        var client = members.found(1, 2, 3);
        client.submit("a").join();
        members.stop(2);
        members.start(2, Notes.CODECS, builder -> builder.dataFolder(folder.resolve("empty")));

        assertThatThrownBy(() -> client.admin().add(members.address(2)))
                .hasMessageContaining("first remove the member at that address");
        client.admin().remove(members.address(2));
        client.admin().add(members.address(2));
        await().until(() -> members.notes(2).notes.equals(List.of("a")));
    }

    @Test
    @Tag("full")
    void aReadOnlyMemberServesQueriesAndNeverCounts() throws IOException {
        var client = members.found(1);
        members.start(2, 3);
        client.admin().addReadOnly(members.address(2));
        client.admin().add(members.address(3));
        client.admin().remove(members.address(1));
        members.stop(1);
        var reader = members.client(builder -> builder.queryAt(members.address(2)), 2);
        await().untilAsserted(() -> assertThat(states(reader.admin())).containsExactly(State.READ_ONLY, State.LEADER));

        for (int i = 1; i <= 100; i++) {
            assertThat(client.submit("a").join())
                    .isEqualTo(reader.query("count").join());
        }
        assertThatThrownBy(() -> client.admin().moveLeader(members.address(2)))
                .hasMessageContaining("no running voter");
        members.stop(2);
        assertThat(client.submit("a").join()).isEqualTo(reader.query("count").join());

        members.start(2);
        client.admin().add(members.address(2));
        client.admin().moveLeader(members.address(2));
        assertThatThrownBy(() -> client.admin().addReadOnly(members.address(3))).hasMessageContaining("is a voter");
    }

    @Test
    void changesThatWouldEndTheServiceAreRefused() throws Exception {
        ServiceAdmin admin = members.found(1, 2, 3).admin();
        members.found(4).submit("other").join();
        members.stop(3);

        assertThatThrownBy(() -> admin.add(members.address(4))).hasMessageContaining("belongs to another service");
        assertThatThrownBy(() -> admin.remove(members.address(4))).hasMessageContaining("is no member");
        assertThatThrownBy(() -> admin.remove(members.address(2)))
                .hasMessageContaining("no majority of the voters would run");
        admin.remove(members.address(3));
        admin.remove(members.address(2));
        admin.remove(members.address(2));
        assertThatThrownBy(() -> admin.remove(members.address(1))).hasMessageContaining("the last voter");
        assertThatThrownBy(() -> admin.add(members.address(2))).hasMessageContaining("start it with an empty folder");
    }

    @Test
    @Tag("full")
    void anExportFoundsAnotherService() throws IOException {
        var client = members.found(1);
        String large = "x".repeat(3 * Wire.PART_BYTES);
        client.submit(large).join();
        client.submit("last").join();
        Path export = folder.resolve("export");
        client.admin().export(export);
        byte[] bytes = Files.readAllBytes(export);
        Path cut = Files.write(folder.resolve("cut"), Arrays.copyOf(bytes, bytes.length - 1));

        members.start(2, 3, 4);
        var copy = members.client(builder -> builder, 2, 3, 4);
        assertThatThrownBy(() -> copy.admin().found(cut)).hasMessageContaining("damaged or cut off");
        copy.admin().found(export);

        assertThat(copy.submit("new").join()).isEqualTo("3");
        for (int member : List.of(2, 3, 4)) {
            await().until(() -> members.notes(member).notes.equals(List.of(large, "last", "new")));
        }
        members.stop(2, 3, 4);
        members.start(2, 3, 4);
        assertThat(copy.query("count").join()).isEqualTo("3");
        assertThat(client.query("count").join()).isEqualTo("2");
        assertThatThrownBy(() -> copy.admin().found(export)).hasMessageContaining("belong to a service already");
    }

    @Test
    void theExportOfAnotherKindOfServiceIsRefused() throws IOException {
        Path export = folder.resolve("export");
        members.found(1).admin().export(export);
        var other = new Codecs<>("other", 1, Codec.TEXT, Codec.TEXT, Codec.TEXT);
        members.start(2, other, builder -> builder);
        var client = members.client(other, builder -> builder, 2);

        assertThatThrownBy(() -> client.admin().found(export)).hasMessageContaining("\"codecs notes 1\"");
        assertThat(client.admin().found()).isTrue();
        assertThat(client.submit("a").join()).isEqualTo("1");
    }

    @Test
    void aFoundingWhoseReplyIsLostSucceeds() throws IOException {
        Path export = folder.resolve("export");
        var client = members.found(1);
        client.submit("a").join();
        client.admin().export(export);
        members.start(2);
        HostPort address = HostPort.parse(members.address(2));
        ClientCore core = new ClientCore(List.of(address), null, null, (int) Patience.LIMIT.toMillis());
        members.notes(2).onRestore = () -> CompletableFuture.supplyAsync(
                        () -> core.search().links().to(address), core.engine().loop())
                .thenCompose(connection -> connection)
                .thenAccept(RespClient::close)
                .join();

        try (ServiceAdmin admin = new ServiceAdmin(core, true)) {
            admin.found(export);
        }

        assertThat(members.client(builder -> builder, 2).query("all").join()).isEqualTo("a");
        long id = Long.parseUnsignedLong(members.admin(2).status().get(0).id(), 16);
        String ofAnotherCaller = "FOUND 0 " + id + " " + address;
        assertThat(members.send(2, ofAnotherCaller + " 7")).isEqualTo(":0");
        assertThat(members.send(2, ofAnotherCaller)).isEqualTo(":0");
    }

    @Test
    void aRestartCompletesAFounding() throws IOException {
        var client = members.found(1);
        client.submit("a").join();
        members.stop(1);
        Files.move(members.folder(1).resolve("members"), members.folder(1).resolve("founding"));

        members.start(1);
        assertThat(client.submit("b").join()).isEqualTo("2");
        members.stop(1);
        Files.writeString(members.folder(1).resolve("members"), "damaged");
        members.start(1);
        assertThat(client.submit("c").join()).isEqualTo("3");
    }

    @Test
    void aFailedStartLeavesNothingOpen() throws IOException {
        members.found(1).submit("a").join();
        assertThatThrownBy(() -> members.start(2, Notes.CODECS, builder -> builder.listen(members.address(1))))
                .hasMessageContaining("cannot listen");
        members.start(2);
        members.stop(1);
        assertThatThrownBy(() -> members.start(
                        1, new Codecs<>("other", 1, Codec.TEXT, Codec.TEXT, Codec.TEXT), builder -> builder))
                .hasMessageContaining("\"notes\"");
        members.start(1);
    }

    @Test
    @Tag("full")
    void aClientStaysOutOfAServiceThatIsFoundedAnewAtItsAddress() throws IOException {
        members.found(1);
        var old = members.client(builder -> builder.timeout(Duration.ofSeconds(2)), 1);
        await().ignoreExceptions().until(() -> old.submit("old").join() != null);
        members.stop(1);
        members.start(1, Notes.CODECS, builder -> builder.dataFolder(folder.resolve("empty")));
        var fresh = members.client(builder -> builder, 1);
        fresh.admin().found();
        fresh.submit("new").join();
        old.admin().status();

        await().untilAsserted(() ->
                assertThat(Members.failure(old.submit("lost"))).hasMessageContaining("founded apart or anew"));
        assertThat(fresh.query("all").join()).isEqualTo("new");
    }

    @Test
    void clientsFindALeaderThatCannotLeaveYet() throws Exception {
        ServiceAdmin admin = members.found(1, 2, 3).admin();
        admin.moveLeader(members.address(1));
        // Member 4 replies, but it cannot load the snapshot yet, so its addition does not complete.
        admin.snapshot();
        members.start(4);
        CompletableFuture<Void> resumed = new CompletableFuture<>();
        members.notes(4).onRestore = resumed::join;
        assertThatThrownBy(() -> admin.patience(Duration.ofMillis(300)).add(members.address(4)))
                .hasMessageContaining("continues");
        assertThatThrownBy(() -> admin.patience(Duration.ofMillis(1)).remove(members.address(1)))
                .hasMessageContaining("continues");

        var client = members.client(builder -> builder, 2);
        assertThat(client.submit("a").join()).isEqualTo("1");
        assertThat(states(client.admin())).contains(State.LEADER);
        assertThat(client.admin().status())
                .map(MemberStatus::problem)
                .anyMatch(problem -> problem.contains(members.address(4) + " has received"));
        client.admin().remove(members.address(4));
        members.service(1).awaitEnd();
        resumed.complete(null);
    }
}
