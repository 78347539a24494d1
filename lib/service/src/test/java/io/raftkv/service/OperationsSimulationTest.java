package io.raftkv.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.raftkv.service.MemberStatus.State;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.CancellationException;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A seed chooses accidents, and an operator repairs each one as docs/libraries/raft-service.md says. After each step, the running members must have
 * their roles, and each acknowledged command once. At the end, a member can be added and removed.
 *
 * <p>The members use real threads, sockets and files, so a seed repeats the steps but not their timing. {@code -Dservice.seeds=N} sets the
 * number of runs, and {@code -Dsim.first=N} the first seed.
 */
@Tag("full")
@Timeout(300)
class OperationsSimulationTest {
    private enum Step {
        ADD,
        REMOVE,
        KILL_JOINING,
        COPY,
        MOVE,
        RECOVER,
        SNAPSHOT
    }

    @TempDir
    Path folder;

    private final List<Integer> voters = new ArrayList<>(List.of(1, 2, 3));
    private final List<Integer> readers = new ArrayList<>();
    /** Stopped during their addition, so they may vote or not. */
    private final List<Integer> dead = new ArrayList<>();

    private final List<String> acknowledged = new ArrayList<>();
    private int lastNumber = 3;
    private Random random;
    private Members members;

    static LongStream seeds() {
        long first = Long.getLong("sim.first", 1);
        return LongStream.range(first, first + Long.getLong("service.seeds", 2));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void aMemberCanAlwaysBeAddedAndRemoved(long seed) throws Exception {
        random = new Random(new SplittableRandom(seed).nextLong());
        List<Step> steps = shuffled(Stream.concat(Stream.of(Step.values()), Stream.of(any(List.of(Step.values()))))
                .toList());
        steps.addAll(List.of(Step.ADD, Step.REMOVE));
        try (Members all = new Members(folder)) {
            members = all;
            members.found(1, 2, 3).close();
            check();
            for (int i = 0; i < steps.size(); i++) {
                try {
                    take(steps.get(i));
                    check();
                } catch (RuntimeException | AssertionError e) {
                    throw new AssertionError(
                            "-Dsim.first=" + seed + " fails after " + steps.subList(0, i + 1) + ": " + admin().status(),
                            e);
                }
                members.closeClients();
            }
        }
    }

    private void take(Step step) throws Exception {
        switch (step) {
            case ADD -> add(random.nextInt(3) == 0);
            case REMOVE -> remove();
            case KILL_JOINING -> killJoining();
            case COPY -> copy();
            case MOVE -> move();
            case RECOVER -> recover();
            case SNAPSHOT -> snapshot();
        }
    }

    private void add(boolean isReadOnly) throws IOException {
        members.start(++lastNumber);
        admin().addOrMove(members.address(lastNumber), isReadOnly);
        (isReadOnly ? readers : voters).add(lastNumber);
    }

    /** Adds voters until the running ones are a majority after the loss of one more. */
    private void ensureSpareVoter() throws IOException {
        while (voters.size() <= dead.size() + 1) {
            add(false);
        }
    }

    private void remove() throws Exception {
        ensureSpareVoter();
        Integer member = any(running());
        ServiceAdmin admin = admin();
        // The leader may need a second to notice that a voter has restarted.
        await().ignoreExceptionsMatching(e -> e.getMessage().contains("no majority of the voters would run"))
                .untilAsserted(() -> admin.remove(members.address(member)));
        voters.remove(member);
        readers.remove(member);
        members.service(member).awaitEnd();
        members.stop(member);
    }

    private void killJoining() throws IOException {
        ensureSpareVoter();
        members.start(++lastNumber);
        ServiceAdmin admin = admin();
        // The call is abandoned some steps after the roster has the member.
        int[] stepsLeft = {random.nextInt(3)};
        admin.onProgress(text -> {
            if (admin.status().size() > running().size() + dead.size() && stepsLeft[0]-- == 0) {
                throw new CancellationException();
            }
        });
        assertThat(catchThrowable(() -> admin.add(members.address(lastNumber))))
                .satisfiesAnyOf(thrown -> assertThat(thrown).isNull(), thrown -> assertThat(thrown)
                        .isInstanceOf(CancellationException.class));
        members.stop(lastNumber);
        dead.add(lastNumber);
    }

    private void copy() throws IOException {
        int original = any(running());
        members.stop(original);
        members.copyFolder(original, ++lastNumber);
        members.start(original, lastNumber);
        assertThatThrownBy(() -> admin().add(members.address(lastNumber)))
                .hasMessageContaining("has a copy of the folder");
        check();
        members.stop(lastNumber);
    }

    private void move() throws IOException {
        int count = random.nextBoolean()
                ? running().size()
                : 1 + random.nextInt(running().size());
        int[] moved = array(shuffled(running()).subList(0, count));
        members.stop(moved);
        if (count > 1 && random.nextBoolean()) {
            members.swapAddresses(moved[0], moved[1]);
            members.relocate(Arrays.copyOfRange(moved, 2, count));
        } else {
            members.relocate(moved);
        }
        members.start(moved);
        members.admin(moved).move();
    }

    /** Keeps a minority of the voters, and some read-only members. */
    private void recover() throws IOException {
        ensureSpareVoter();
        check();
        members.stop(array(running()));
        readers.removeIf(member -> random.nextBoolean());
        int kept = random.nextInt(readers.isEmpty() ? 1 : 0, voters.size() / 2 + 1);
        voters.retainAll(shuffled(voters).subList(0, kept));
        dead.clear();

        int[] survivors = array(running());
        Integer source = members.recover(survivors);
        if (readers.remove(source)) {
            voters.add(source);
        }
        boolean haveMoved = random.nextBoolean();
        if (haveMoved) {
            members.relocate(survivors);
        }
        members.start(survivors);
        if (haveMoved) {
            admin().move();
        }
    }

    /** Needs all members, so the dead ones return or are removed. */
    private void snapshot() throws IOException {
        for (int member : dead) {
            if (random.nextBoolean()) {
                admin().remove(members.address(member));
            } else {
                members.start(member);
                voters.add(member);
            }
        }
        dead.clear();
        check();
        admin().snapshot();
    }

    private void check() throws IOException {
        var client = members.client(builder -> builder, array(running()));
        String note = acknowledged.size() + "x".repeat(random.nextInt(10_000));
        acknowledged.add(note);
        assertThat(client.submit(note).join()).isEqualTo(Integer.toString(acknowledged.size()));
        await().until(() -> running().stream()
                .allMatch(member -> members.notes(member).notes.equals(acknowledged)));

        Map<String, State> expected = new HashMap<>();
        voters.forEach(member -> expected.put(members.address(member), State.FOLLOWER));
        readers.forEach(member -> expected.put(members.address(member), State.READ_ONLY));
        dead.forEach(member -> expected.put(members.address(member), State.UNREACHABLE));
        await().untilAsserted(() -> assertThat(client.admin().status().stream()
                        .map(member -> Map.entry(
                                member.address(), member.state() == State.LEADER ? State.FOLLOWER : member.state())))
                .containsExactlyInAnyOrderElementsOf(expected.entrySet()));
    }

    private ServiceAdmin admin() throws IOException {
        return members.admin(array(running()));
    }

    private List<Integer> running() {
        return Stream.concat(voters.stream(), readers.stream()).sorted().toList();
    }

    private <T> T any(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private <T> List<T> shuffled(List<T> items) {
        List<T> copy = new ArrayList<>(items);
        Collections.shuffle(copy, random);
        return copy;
    }

    private static int[] array(List<Integer> numbers) {
        return numbers.stream().mapToInt(Integer::intValue).toArray();
    }
}
