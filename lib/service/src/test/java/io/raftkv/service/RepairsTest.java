package io.raftkv.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftkv.config.HostPort;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.Configuration;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.log.AtomicFile;
import io.raftkv.raft.log.FileDisk;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Lost, copied and moved members. {@link OperationsSimulationTest} combines these cases. */
@Timeout(120)
@Tag("full")
class RepairsTest {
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

    private long idOf(int member) throws IOException {
        return members.admin(member).status().stream()
                .filter(status -> status.address().equals(members.address(member)))
                .mapToLong(status -> Long.parseUnsignedLong(status.id(), 16))
                .findFirst()
                .orElseThrow();
    }

    private List<String> openSessions(int leader) throws IOException {
        List<String> ids = new ArrayList<>();
        while (ids.size() < 30) {
            ids.add(members.send(leader, "OPEN"));
        }
        assertThat(ids).allMatch(id -> id.startsWith(":"));
        return ids;
    }

    @Test
    void aRecoveredServiceLeavesTheLostRostersAndSessionsBehind() throws IOException {
        var client = members.found(1);
        client.submit("kept").join();
        members.start(2, 3, 4);
        client.admin().addReadOnly(members.address(2));
        members.stop(2);
        List<String> lostSessions = openSessions(1);
        client.admin().addReadOnly(members.address(3));
        client.admin().add(members.address(3));
        members.stop(1, 3);
        // The survivor has received the last roster, but not its entry.
        Files.copy(
                members.folder(1).resolve("members"),
                members.folder(2).resolve("members"),
                StandardCopyOption.REPLACE_EXISTING);

        members.recover(2);
        members.start(2);
        assertThat(client.submit("new").join()).isEqualTo("2");
        assertThat(openSessions(2)).doesNotContainAnyElementsOf(lostSessions);
        members.admin(2).add(members.address(4));
        assertThat(client.admin().status())
                .map(MemberStatus::address)
                .containsExactly(members.address(2), members.address(4));

        // The lost voters return while nobody can tell them, and elect a leader.
        var wary = members.client(Members::impatient, 1, 2, 3);
        await().ignoreExceptions().until(() -> wary.query("all").join().equals("kept,new"));
        members.stop(2, 4);
        members.start(1, 3);
        assertThat(members.client(builder -> builder, 1).query("all").join()).isEqualTo("kept");
        wary.admin().status();
        assertThat(Members.failure(wary.query("all"))).hasMessageContaining("missed a recovery");
    }

    @Test
    void theRosterOfALostMemberDisplacesNoOther() throws Exception {
        var client = members.found(1, 2);
        Roster first = rosterOf(1);
        Roster lost = new Roster(first.serviceId(), 1_000_000, first.members());
        members.stop(1, 2);
        new AtomicFile(new FileDisk(members.folder(2)), "members").write(Bytes.wrap(lost.toBytes()));
        members.recover(1);
        members.start(2);
        client.admin().status();

        members.start(1, 3);
        members.service(2).awaitEnd();
        members.stop(2);
        members.admin(1).add(members.address(3));
        assertThat(client.admin().status())
                .map(MemberStatus::address)
                .containsExactly(members.address(1), members.address(3));
    }

    private Roster rosterOf(int member) throws IOException {
        AtomicFile file = new AtomicFile(new FileDisk(members.folder(member)), "members");
        return Roster.ofBytes(file.read().orElseThrow().toArray());
    }

    @Test
    void aRecoveredCopyDoesNotChangeTheServiceOfItsOriginal() throws IOException {
        var client = members.found(1, 2);
        members.stop(1);
        members.copyFolder(1, 3);
        members.recover(3);
        members.start(1, 3);

        await().until(() -> rosterOf(3).version() > 1);
        client.submit("a").join();
        assertThat(rosterOf(1).version()).isEqualTo(1);
    }

    @Test
    void originalsThatReturnAfterAMoveDisturbNoMember() throws IOException {
        members.found(1, 2, 3);
        members.stop(1, 2);
        members.copyFolder(1, 4);
        members.copyFolder(2, 5);
        members.start(4, 5);
        members.admin(4, 5).move();
        var client = members.client(builder -> builder, 4);
        client.submit("a").join();
        await().until(() -> members.notes(3).notes.size() == 1);

        members.stop(3);
        members.start(1, 2);
        members.client(builder -> builder, 1).query("all").join();
        members.start(3);
        for (int original : List.of(1, 2)) {
            await().until(() -> members.send(original, "OPEN").contains("has a copy"));
        }
        members.stop(4);
        client.submit("b").join();
        await().until(() -> members.notes(3).notes.equals(List.of("a", "b")));
    }

    @Test
    void aMemberThatFindsItsPlaceTakenStopsUsingItsLinks() throws IOException {
        var client = members.found(1, 2);
        members.stop(2);
        members.copyFolder(2, 3);
        members.start(2, 3);
        await().ignoreExceptions().untilAsserted(() -> client.admin().moveLeader(members.address(1)));
        client.submit("a").join();

        members.send(2, "LOCATE " + idOf(2) + " " + members.address(3));
        await().until(() -> client.admin().status().get(0).state() != MemberStatus.State.LEADER);
    }

    @Test
    void aMoveDoesNotMixServicesFromOneMachineImage() throws IOException {
        members.start(1);
        members.stop(1);
        members.copyFolder(1, 3);
        members.found(3);
        members.found(2);
        members.start(1);
        ServiceAdmin admin = members.admin(2);
        admin.addReadOnly(members.address(1));
        members.stop(1);

        assertThatThrownBy(members.admin(2, 3)::move).hasMessageContaining("belong to different services");
    }

    @Test
    void aSurvivorThatWasLeavingStaysIfNoOtherVoterDoes() {
        Roster.Member leaving = new Roster.Member(1, HostPort.parse("a:1"), Roster.Part.REMOVED);
        Roster.Member lost = new Roster.Member(2, HostPort.parse("b:1"), Roster.Part.VOTER);
        Roster roster = new Roster(7, 2, List.of(leaving, lost));
        Configuration before = Configuration.of(List.of(new ReplicaId(1, 1), new ReplicaId(2, 1)));
        Configuration recovered =
                before.next(new TreeSet<>(List.of(new ReplicaId(1, 2))), new TreeSet<>(), new TreeSet<>(), 1);

        assertThat(roster.allowedBy(before)).containsExactly(leaving, lost);
        assertThat(roster.allowedBy(recovered))
                .containsExactly(leaving.as(Roster.Part.VOTER), lost.as(Roster.Part.REMOVED));
    }

    @Test
    void aCopyIsNoMoveButAnotherNameIs() throws IOException {
        members.found(1);
        members.stop(1);
        members.copyFolder(1, 2);
        members.start(1, 2);
        ServiceAdmin admin = members.admin(1);
        String refusal = "has a copy of the folder of " + members.address(1);

        assertThatThrownBy(() -> admin.add(members.address(2))).hasMessageContaining(refusal);
        assertThatThrownBy(members.admin(2)::move).hasMessageContaining(refusal);
        assertThat(members.send(1, "ADD " + idOf(2) + " " + members.address(2) + " VOTER"))
                .contains(refusal);
        await().untilAsserted(() -> assertThat(members.send(2, "OPEN")).contains(refusal));

        try (ServerSocket mapped = new ServerSocket(0, 10, InetAddress.getLoopbackAddress())) {
            forward(mapped, members.service(1).port());
            String name = "127.0.0.1:" + mapped.getLocalPort();
            admin.add(name);
            assertThat(admin.status()).map(MemberStatus::address).containsExactly(name);
        }
    }

    @Test
    void aCopyTakesThePlaceOfItsOriginalOnlyByAMove() throws IOException {
        members.found(1).submit("a").join();
        members.stop(1);
        members.copyFolder(1, 2);
        members.start(1, 2);
        await().until(() -> members.send(2, "QUERY 1 all").contains("has a copy"));
        members.stop(1);

        // LOCATE makes the copy call its listed address at once.
        members.send(2, "LOCATE 9 " + members.address(9));
        assertThat(members.admin(2).status()).singleElement().returns(MemberStatus.State.WAITING, MemberStatus::state);
        members.admin(2).move();
        assertThat(members.client(builder -> builder, 2).query("all").join()).isEqualTo("a");
    }

    /** Gives a port a second address, as a container engine does. Each thread ends with its socket. */
    private static void forward(ServerSocket from, int port) {
        inBackground(() -> {
            try (Socket outer = from.accept();
                    Socket inner = new Socket("127.0.0.1", port)) {
                forward(from, port);
                inBackground(() -> outer.getInputStream().transferTo(inner.getOutputStream()));
                return inner.getInputStream().transferTo(outer.getOutputStream());
            }
        });
    }

    private static void inBackground(Callable<?> task) {
        new Thread(new FutureTask<>(task)).start();
    }

    @Test
    void aMemberThatMovesKeepsItsRole() throws IOException {
        var client = members.found(1, 2, 3);
        members.start(4);
        client.admin().addReadOnly(members.address(4));
        for (int member : List.of(3, 4)) {
            members.stop(member);
            members.relocate(member);
            members.start(member);
            client.admin().add(members.address(member));
        }

        members.stop(1);
        assertThat(client.submit("a").join()).isEqualTo("1");
        assertThat(client.admin().status()).last().returns(MemberStatus.State.READ_ONLY, MemberStatus::state);
    }

    @Test
    void aMemberThatDiesWhileJoiningBlocksNothingAndJoinsLater() throws IOException {
        members.found(1);
        ServiceAdmin admin = members.admin(1);
        members.start(2, 3);
        long id = idOf(2);
        members.stop(2);
        members.send(1, "ADD " + id + " " + members.address(2) + " VOTER");

        admin.add(members.address(3));
        assertThat(admin.status().get(0).problem()).isEqualTo(members.address(2) + " is down (start it, or remove it)");
        members.start(2);
        await().until(() -> admin.status().get(1).state() == MemberStatus.State.FOLLOWER);
    }
}
