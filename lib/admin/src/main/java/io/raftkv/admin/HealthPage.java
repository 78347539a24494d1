package io.raftkv.admin;

import java.util.function.Consumer;

/**
 * Replies with the status 200 if all checks pass, and otherwise with the status 503 and the reasons. Load balancers and Kubernetes read
 * only the status. With the parameter {@code verbose}, the reply lists all checks.
 *
 * <p>Threads: see {@link Page}.
 */
public final class HealthPage implements Page {
    private final Consumer<Health> checks;

    /** @param checks runs the checks for each request */
    public HealthPage(Consumer<Health> checks) {
        this.checks = checks;
    }

    @Override
    public void get(PageRequest request, PageReply reply) {
        Health health = new Health();
        checks.accept(health);
        boolean isShort = health.isOk() && !request.has("verbose");
        reply.send(health.isOk() ? 200 : 503, PageReply.TEXT, isShort ? "ok\n" : health.text());
    }
}
