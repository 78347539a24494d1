package io.raftkv.coordinator.sim;

import io.raftkv.callback.Election;
import io.raftkv.callback.NonBlocking;
import io.raftkv.callback.ServiceClient;
import io.raftkv.callback.Unfinished;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** Periodic jobs with one period each. The next job comes when the last one has had its run, so a period that passes unused shows at the end. */
final class Jobs {
    private final ServiceSimulation run;
    private Job present = new Job("job 0", Unfinished.SKIP);

    private final class Job {
        final String name;
        final Unfinished unfinished;
        final List<Program> candidates = new ArrayList<>();
        /** A cluster that has replaced a lost one knows no earlier period. */
        final Set<Integer> startedInClusters = new HashSet<>();

        boolean isComplete;

        Job(String name, Unfinished unfinished) {
            this.name = name;
            this.unfinished = unfinished;
        }

        void start(Program by, BooleanSupplier isInterrupted, Consumer<Boolean> ended) {
            if (!startedInClusters.add(by.cluster)) {
                by.expect("the rule of " + name + ", which runs again,", unfinished, Unfinished.REPEAT);
                run.count("repeated jobs");
            }
            by.machine.within(500, () -> {
                isComplete |= !isInterrupted.getAsBoolean();
                ended.accept(true);
            });
        }

        /** A process that dies may take a period along, unless the job is repeated. */
        boolean isSettled() {
            return unfinished == Unfinished.REPEAT
                    ? isComplete
                    : !startedInClusters.isEmpty()
                            || candidates.stream().anyMatch(each -> !each.machine.process.alive());
        }
    }

    Jobs(ServiceSimulation run) {
        this.run = run;
    }

    /** Lets a program stand for each job, and resign at random moments. */
    void serve(Program program, ServiceClient client) {
        Job job = present;
        job.candidates.add(program);
        Election election = NonBlocking.once(
                client, job.name, job.unfinished, (isInterrupted, ended) -> job.start(program, isInterrupted, ended));
        program.machine.within(run.world.chance(0.7) ? 15 : 500, election::resign);
        follow(program, client, job, election);
    }

    private void follow(Program program, ServiceClient client, Job job, Election election) {
        program.machine.within(2_000, () -> {
            if (present.isSettled() && !run.isEnding() && run.world.chance(0.15)) {
                present = new Job(
                        "job " + run.count("jobs"), run.world.chance(0.5) ? Unfinished.SKIP : Unfinished.REPEAT);
            }
            if (job != present) {
                election.close();
                serve(program, client);
            } else if (run.isEnding() && job.isSettled()) {
                election.close();
            } else {
                follow(program, client, job, election);
            }
        });
    }

    void checkAtEnd() {
        if (!present.isSettled()) {
            throw run.world.failure("the period of " + present.name + " passes without its run");
        }
    }
}
