package io.raftkv.overview.dashboard;

import io.raftkv.admin.PageReply;
import io.raftkv.admin.PageRequest;
import io.raftkv.callback.Holder;
import io.raftkv.callback.ServiceSummary;
import io.raftkv.callback.Slot;
import io.raftkv.overview.Json;
import io.raftkv.overview.ReplicaReader;
import io.raftkv.overview.ServiceFields;
import io.raftkv.resp.RespValue;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Reads the services from the own coordinator node. A browser gets the first {@value #SHOWN} items of each list.
 *
 * <p>Threads: any.
 */
final class ServicesReader {
    private static final int SHOWN = 100;
    private static final int SHOWN_CHARACTERS = 200;
    private static final String NO_REPLY = "The coordinator does not reply. It may have no leader.";

    private final Supplier<String> node;
    private final ReplicaReader servers;

    ServicesReader(Supplier<String> node, ReplicaReader servers) {
        this.node = node;
        this.servers = servers;
    }

    /** Returns the document with all services. Never fails. */
    CompletableFuture<String> all() {
        return servers.ask(node.get(), "SERVICE.LIST")
                .thenApply(reply -> Json.of(Map.of("services", reply.asList(row -> summary(ServiceSummary.of(row))))))
                .exceptionally(failure -> Json.of(Map.of("error", NO_REPLY)));
    }

    private static Map<String, Object> summary(ServiceSummary service) {
        Map<String, Object> fields = ServiceFields.of(service);
        fields.put("leaderCount", service.leaders().size());
        fields.put(
                "leaders",
                first(service.leaders()).stream().map(ServiceFields::of).toList());
        return fields;
    }

    /** Shows the members, locks and slots of the service that the parameter {@code name} names. */
    void one(PageRequest request, PageReply reply) {
        String name = Objects.requireNonNullElse(request.get("name"), "");
        CompletableFuture<RespValue> members = servers.ask(node.get(), "ALIVE", name);
        CompletableFuture<RespValue> locks = servers.ask(node.get(), "LOCK.LIST", name);
        CompletableFuture<RespValue> slots = servers.ask(node.get(), "SLOT.LIST", name, Integer.toString(SHOWN));
        CompletableFuture.allOf(members, locks, slots)
                .thenApply(done -> Json.of(ServiceFields.of(
                        first(members.join().asList()).stream()
                                .map(RespValue::asText)
                                .toList(),
                        first(locks.join().asList()).stream().map(Holder::of).toList(),
                        slots.join().asRow(2).get(1).asList(row -> shortened(Slot.of(row))))))
                .whenComplete((document, failure) -> {
                    if (failure == null) {
                        reply.send(200, PageReply.JSON, document);
                    } else {
                        reply.send(503, PageReply.TEXT, NO_REPLY);
                    }
                });
    }

    private static <T> List<T> first(List<T> all) {
        return all.subList(0, Math.min(all.size(), SHOWN));
    }

    private static Slot shortened(Slot slot) {
        String text = slot.text();
        return text.length() <= SHOWN_CHARACTERS
                ? slot
                : new Slot(slot.index(), text.substring(0, SHOWN_CHARACTERS) + " …", slot.version(), slot.owner());
    }
}
