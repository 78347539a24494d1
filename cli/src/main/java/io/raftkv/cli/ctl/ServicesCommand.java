package io.raftkv.cli.ctl;

import io.raftkv.callback.CoordinatorClient;
import io.raftkv.callback.Holder;
import io.raftkv.callback.ServiceSummary;
import io.raftkv.callback.Slot;
import io.raftkv.cli.console.ExitCode;
import io.raftkv.cli.console.Table;
import io.raftkv.cli.options.FormatOption;
import io.raftkv.overview.Json;
import io.raftkv.overview.ServiceFields;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/**
 * {@code ctl services}.
 *
 * <p>Threads: one.
 */
@Command(name = "services", description = "List the services, or show the members, leaders, locks and slots of one.")
final class ServicesCommand implements Callable<Integer> {
    private static final int SHOWN_LEADERS = 3;

    private final CtlSession session;

    @Mixin
    private final FormatOption format = new FormatOption();

    @Parameters(paramLabel = "SERVICE", arity = "0..1", description = "The service to show.")
    private @Nullable String name;

    ServicesCommand(CtlSession session) {
        this.session = session;
    }

    @Override
    public Integer call() {
        List<ServiceSummary> services = session.coordinator().services();
        if (name == null) {
            list(services);
            return ExitCode.OK;
        }
        Optional<ServiceSummary> named =
                services.stream().filter(service -> service.name().equals(name)).findFirst();
        named.ifPresentOrElse(
                this::show, () -> session.warn("(error) there is no service " + name + "; see: ctl services"));
        return named.isPresent() ? ExitCode.OK : ExitCode.FAILED;
    }

    private void list(List<ServiceSummary> services) {
        if (format.json()) {
            session.print(Json.of(services.stream().map(ServiceFields::of).toList()));
            return;
        }
        Table table = new Table("SERVICE", "SESSIONS", "MEMBERS", "SLOTS", "LOCKS", "WAITING", "LEADERS");
        services.forEach(service -> table.row(
                service.name(),
                service.sessions(),
                service.members(),
                service.slots(),
                service.locks(),
                service.waiting(),
                leaders(service.leaders())));
        table.lines(session.console()).forEach(session::print);
    }

    private static String leaders(List<Holder> all) {
        String first = all.stream()
                .limit(SHOWN_LEADERS)
                .map(leader -> title(leader) + ": " + ServiceCommands.word(leader.label()))
                .collect(Collectors.joining("; "));
        return all.isEmpty()
                ? "-"
                : first + (all.size() > SHOWN_LEADERS ? "; " + (all.size() - SHOWN_LEADERS) + " more" : "");
    }

    private static String title(Holder holder) {
        return holder.name().isEmpty() ? "(by epoch)" : ServiceCommands.word(holder.name());
    }

    private void show(ServiceSummary service) {
        CoordinatorClient coordinator = session.coordinator();
        List<String> members = coordinator.alive(service.name());
        List<Holder> locks = coordinator.locks(service.name());
        List<Slot> slots = coordinator.slotsOf(service.name()).list();
        if (format.json()) {
            Map<String, Object> fields = ServiceFields.of(service);
            fields.putAll(ServiceFields.of(members, locks, slots));
            session.print(Json.of(fields));
            return;
        }
        list(List.of(service));
        section(members, member -> List.of(ServiceCommands.word(member)), "MEMBER");
        section(service.leaders(), ServicesCommand::cells, "ELECTION", "TOKEN", "SESSION", "LEADER");
        section(locks, ServicesCommand::cells, "LOCK", "TOKEN", "SESSION", "HOLDER");
        section(slots, ServicesCommand::cells, "SLOT", "VERSION", "OWNER", "TEXT");
    }

    private static List<Object> cells(Holder holder) {
        return List.of(
                title(holder),
                holder.token(),
                Long.toHexString(holder.session()),
                ServiceCommands.word(holder.label()));
    }

    private static List<Object> cells(Slot slot) {
        String owner = slot.owner() == 0 ? "-" : Long.toHexString(slot.owner());
        return List.of(slot.index(), slot.version(), owner, ServiceCommands.word(slot.text()));
    }

    private <T> void section(List<T> items, Function<T, List<Object>> cells, String... header) {
        if (!items.isEmpty()) {
            Table table = new Table(header);
            items.forEach(item -> table.row(cells.apply(item).toArray()));
            session.print("\n" + table);
        }
    }
}
