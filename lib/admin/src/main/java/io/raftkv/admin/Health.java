package io.raftkv.admin;

import java.util.ArrayList;
import java.util.List;

/**
 * Collects the results of the checks of a {@link HealthPage}. A result is one line, such as {@code [+]disk ok} or {@code [-]shard 3: no
 * leader}.
 *
 * <p>Threads: one.
 */
public final class Health {
    private static final int MAX_PROBLEMS = 100;

    private final List<String> passed = new ArrayList<>();
    private final List<String> problems = new ArrayList<>();
    private int omitted;

    /** A check has passed. */
    public void ok(String subject) {
        passed.add("[+]" + subject + " ok");
    }

    /** A check has failed, so the whole page reports a failure. */
    public void problem(String subject, String reason) {
        if (problems.size() < MAX_PROBLEMS) {
            problems.add("[-]" + subject + ": " + reason);
        } else {
            omitted++;
        }
    }

    /** Adds the result of one check. */
    public void check(String subject, boolean isOk, String reason) {
        if (isOk) {
            ok(subject);
        } else {
            problem(subject, reason);
        }
    }

    boolean isOk() {
        return problems.isEmpty();
    }

    /** Returns all results, the problems first. */
    String text() {
        List<String> lines = new ArrayList<>(problems);
        if (omitted > 0) {
            lines.add("[-]" + omitted + " more problems");
        }
        lines.addAll(passed);
        return String.join("\n", lines) + "\n";
    }
}
