package io.raftkv.service;

import io.raftkv.config.HostPort;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What has replied at the addresses of a service.
 *
 * @param roster the newest one; null if no member has one
 * @param seeds the addresses of the client
 * @param failures why the other addresses have no report
 */
record Survey(
        @Nullable Roster roster, List<HostPort> seeds, Map<HostPort, Report> reports, Map<HostPort, String> failures) {
    /** Returns the report of a member, or null if it has not replied at its listed address. */
    @Nullable
    Report reportOf(Roster.Member member) {
        Report report = reports.get(member.address());
        return report != null && report.id() == member.id() ? report : null;
    }

    /** Returns a row for each member, at the address where it has replied, and one for each other process. */
    List<StatusRow> rows() {
        if (roster == null) {
            return seeds.stream().distinct().map(this::rowAt).toList();
        }
        List<StatusRow> rows = new ArrayList<>();
        Set<Long> shown = new HashSet<>();
        for (Roster.Member member : roster.active()) {
            rows.addAll(rowsOf(member));
            shown.add(member.id());
        }
        reports.forEach((address, report) -> {
            if (shown.add(report.id())) {
                rows.add(report.toRow(address));
            }
        });
        return rows;
    }

    private StatusRow rowAt(HostPort address) {
        Report report = reports.get(address);
        return report == null ? unreachable(address, "", failures.getOrDefault(address, "")) : report.toRow(address);
    }

    private List<StatusRow> rowsOf(Roster.Member member) {
        List<StatusRow> rows = new ArrayList<>();
        Set<Long> processes = new HashSet<>();
        Report listed = reportOf(member);
        if (listed != null) {
            processes.add(listed.process());
            rows.add(listed.toRow(member.address()));
        }
        String misplaced = listed == null
                ? "the service lists it at " + member.address() + "; run move with the new addresses"
                : "it " + Report.copyOf(member.address());
        reports.forEach((address, report) -> {
            if (report.id() == member.id() && processes.add(report.process())) {
                rows.add(report.withProblem(report.state() == MemberStatus.State.STOPPED ? "" : misplaced)
                        .toRow(address));
            }
        });
        if (rows.isEmpty()) {
            String why = failures.getOrDefault(member.address(), "a member with another data folder has this address");
            rows.add(unreachable(member.address(), Long.toHexString(member.id()), why));
        }
        return rows;
    }

    private static StatusRow unreachable(HostPort address, String id, String problem) {
        return new StatusRow(
                new MemberStatus(address.toString(), id, MemberStatus.State.UNREACHABLE, 0, 0, problem), 0);
    }
}
