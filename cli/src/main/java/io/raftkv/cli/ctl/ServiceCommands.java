package io.raftkv.cli.ctl;

import io.raftkv.callback.Slots;
import io.raftkv.cli.console.Table;
import io.raftkv.overview.Json;
import io.raftkv.protocol.ClusterInfo;
import io.raftkv.protocol.Member;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The commands that show and change the services of the coordinator: their members and their slots. Each command is a method.
 *
 * <p>Threads: one.
 */
final class ServiceCommands {
    private final CtlSession session;

    ServiceCommands(CtlSession session) {
        this.session = session;
    }

    @Command(
            description = "Write a text into a slot. The array grows if necessary, with null in new slots.",
            footer = "Example: setslot --service default 0 10.0.0.1:9000")
    void setslot(
            @Parameters(paramLabel = "INDEX", description = "The slot, from 0.") int index,
            @Parameters(paramLabel = "TEXT", description = "Any text.") String text,
            @Option(names = "--force", description = "Also write to a slot that a fencing token protects.")
                    boolean force,
            @Option(
                            names = "--service",
                            paramLabel = "NAME",
                            description =
                                    "The service of the coordinator. Default: the service of the ctl command, kv.")
                    @Nullable
                    String service) {
        session.coordinator().setSlot(session.service(service), index, text, force);
        session.print("ok");
    }

    @Command(description = "Empty a slot.")
    void clearslot(
            @Parameters(paramLabel = "INDEX", description = "The slot, from 0.") int index,
            @Option(names = "--force", description = "Also empty a slot that a fencing token protects.") boolean force,
            @Option(
                            names = "--service",
                            paramLabel = "NAME",
                            description =
                                    "The service of the coordinator. Default: the service of the ctl command, kv.")
                    @Nullable
                    String service) {
        Slots slots = session.coordinator().slotsOf(session.service(service));
        (force ? slots.forced() : slots).clear(index);
        session.print("ok");
    }

    /** Returns a text of users as one word on one line: as it is, or quoted as in JSON. */
    static String word(Object value) {
        String text = value.toString();
        return text.matches("[^\\p{Z}\\p{C}\"]+") ? text : Json.of(text);
    }

    @Command(description = "List the addresses of the live members.")
    void alive(@Mixin OutputOptions output) {
        List<String> alive = session.coordinator().alive(output.service(session));
        if (output.json()) {
            session.print(Json.of(alive));
        } else {
            alive.forEach(session::print);
        }
    }

    @Command(description = "List the live members: index, address, session and leadership.")
    void members(@Mixin OutputOptions output) {
        List<Member> members = session.coordinator().members(output.service(session));
        if (output.json()) {
            session.print(Json.of(members.stream().map(ServiceCommands::fields).toList()));
            return;
        }
        Table table = new Table("INDEX", "ADDRESS", "SESSION", "LEADER");
        members.forEach(member -> table.row(
                member.idx(),
                member.address(),
                Long.toHexString(member.session()),
                member.leader() ? "epoch " + member.epoch() : "-"));
        session.print(table.toString());
    }

    private static Map<String, Object> fields(Member member) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("index", member.idx());
        fields.put("address", member.address());
        fields.put("session", Long.toHexString(member.session()));
        fields.put("leader", member.leader());
        fields.put("epoch", member.epoch());
        return fields;
    }

    @Command(
            description =
                    "Show the state of the coordinator: cluster, number of shards, kind of reads, layout of the databases, nodes and leader.")
    void info() {
        ClusterInfo info = session.coordinator().info();
        // The information has the number of founding shards. A node that has just started has no map.
        int shards = Math.max(
                info.shards(),
                session.coordinator().routing(CtlSession.KV).join().map().shards());
        session.print("cluster " + info.clusterName() + " (" + info.clusterId() + "), " + shards
                + " shards, reads " + info.reads() + ", databases " + info.databases() + ", leader "
                + (info.leader() == null ? "none" : info.leader())
                + ", term " + info.term()
                + ", commit " + info.commit());
        Table table = new Table("ID", "ADDRESS", "STATE");
        info.nodes().forEach(node -> table.row(Long.toHexString(node.id()), node.address(), node.state()));
        session.print(table.toString());
    }
}
