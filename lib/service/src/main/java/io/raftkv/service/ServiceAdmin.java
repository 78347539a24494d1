package io.raftkv.service;

import static io.raftkv.service.ServiceException.refusal;

import io.raftkv.config.HostPort;
import io.raftkv.config.Internal;
import io.raftkv.resp.RespValue;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Founds a service, shows and changes its members, and exports its state. {@code raftkv service} makes the same calls.
 *
 * <p>Each call blocks until its change is complete, and may be repeated after a failure. It throws a {@link ServiceException} if it is refused, or if
 * the service has no leader for the time limit of one call. A change that has begun continues without the caller.
 *
 * <p>Threads: any.
 */
public final class ServiceAdmin implements AutoCloseable {
    private static final int POLL_MS = 25;

    private final ClientCore core;
    private final AdminCalls calls;
    private final boolean ownsCore;
    private volatile Duration patience = Duration.ofHours(1);
    private volatile Consumer<String> progress = step -> {};

    ServiceAdmin(ClientCore core, boolean ownsCore) {
        this.core = core;
        this.calls = new AdminCalls(core);
        this.ownsCore = ownsCore;
    }

    /**
     * Connects without the codecs of the service. A program with a client calls {@link RaftServiceClient#admin} instead.
     *
     * @param addresses {@code host:port,host:port}
     * @param peerKey null for plain text
     * @param timeout for each request, such as 10 s
     */
    public static ServiceAdmin connect(String addresses, @Nullable Path peerKey, Duration timeout) throws IOException {
        return new ServiceAdmin(
                new ClientCore(HostPort.parseList(addresses), null, peerKey, ClientCore.checkedMs(timeout)), true);
    }

    /** Sets how long a call waits for a member that receives the state, or for a snapshot. Default: one hour. */
    public ServiceAdmin patience(Duration limit) {
        patience = Duration.ofMillis(ClientCore.checkedMs(limit));
        return this;
    }

    /** Sets the listener for what a call waits for. It runs on the calling thread. */
    public ServiceAdmin onProgress(Consumer<String> listener) {
        progress = listener;
        return this;
    }

    /**
     * Founds a service whose voters are all addresses of this client. The members must reach each other there. All of them must reply,
     * so a repeated call cannot begin a second history.
     *
     * @return false if they are members of one service already
     * @throws ServiceException if only some of them are
     */
    public boolean found() {
        Map<HostPort, Report> founders = reportsOfSeeds();
        if (isNew(founders)) {
            return found(founders, 0);
        }
        Roster roster = founders.values().stream()
                .map(Report::roster)
                .filter(Objects::nonNull)
                .max(Comparator.comparingLong(Roster::version))
                .orElseThrow();
        Set<Long> ids = roster.active().stream().map(Roster.Member::id).collect(Collectors.toSet());
        founders.values().removeIf(report -> ids.contains(report.id()));
        if (!founders.isEmpty()) {
            throw refusal("the service exists, but " + founders.keySet()
                    + " are not among its members; add each one with an empty folder");
        }
        return false;
    }

    /** Like {@link #found()}, with the state in a file from {@link #export}. Fails if one of the members belongs to a service. */
    public void found(Path snapshot) throws IOException {
        try (InputStream file = Files.newInputStream(snapshot)) {
            Map<HostPort, Report> founders = reportsOfSeeds();
            long bytes = isNew(founders) ? upload(file, firstOf(founders)) : 0;
            if (isNew(founders) && bytes == 0) {
                throw new IOException(snapshot + " is empty");
            } else if (!isNew(founders) || !found(founders, bytes)) {
                throw refusal("these members belong to a service already; a snapshot needs members with empty folders");
            }
        }
    }

    private long upload(InputStream file, HostPort member) throws IOException {
        long bytes = 0;
        for (byte[] part = file.readNBytes(Wire.PART_BYTES); part.length > 0; part = file.readNBytes(Wire.PART_BYTES)) {
            calls.callAt(member, core.timeoutMs(), "UPLOAD", bytes, part);
            bytes += part.length;
            progress.accept("sent " + bytes + " bytes");
        }
        return bytes;
    }

    private Map<HostPort, Report> reportsOfSeeds() {
        Map<HostPort, Report> reports = new LinkedHashMap<>();
        core.seeds().forEach(address -> reports.put(address, calls.reportOf(address)));
        if (reports.values().stream().map(Report::id).distinct().count() < reports.size()) {
            throw refusal(
                    "two of the addresses " + reports.keySet() + " have the same member, or copies of one folder");
        } else if (reports.values().stream().map(Report::service).distinct().count() > 1) {
            throw refusal("the members " + reports.keySet() + " have the codecs of different services");
        }
        return reports;
    }

    private static boolean isNew(Map<HostPort, Report> founders) {
        return founders.values().stream().allMatch(report -> report.roster() == null);
    }

    /** Two callers choose the same member, so they found one service. */
    private static HostPort firstOf(Map<HostPort, Report> founders) {
        return Collections.min(
                        founders.entrySet(),
                        Comparator.comparingLong(founder -> founder.getValue().id()))
                .getKey();
    }

    private boolean found(Map<HostPort, Report> founders, long uploadedBytes) {
        Report first = Objects.requireNonNull(founders.get(firstOf(founders)));
        int version = first.codecs().get(0);
        founders.forEach((address, report) -> {
            if (report.newestCodecs() < version) {
                throw refusal("the service would begin with the codecs of version " + version + ", and " + address
                        + " has " + report.codecs() + "; upgrade it");
            }
        });
        List<Object> words = new ArrayList<>(List.of("FOUND", uploadedBytes));
        founders.forEach((address, report) -> words.addAll(List.of(report.id(), address)));
        if (!first.isOfFirstRelease()) {
            words.add(new SecureRandom().nextLong()); // The request is repeated after a lost connection.
        }
        int limitMs = uploadedBytes == 0 ? core.timeoutMs() : (int) patience.toMillis();
        boolean isNew =
                calls.callAt(firstOf(founders), limitMs, words.toArray()).asLong() == 1;
        if (isNew) {
            founders.forEach((address, report) -> repeat("ADD", report.id(), address, Roster.Part.VOTER));
        }
        return isNew;
    }

    /** Returns all members, and the other addresses of this client that reply. Needs no leader. */
    public List<MemberStatus> status() {
        return statusRows().stream().map(StatusRow::member).toList();
    }

    /** Like {@link #status}, with the oldest codecs in each log. */
    @Internal
    public List<StatusRow> statusRows() {
        return calls.survey().rows();
    }

    /**
     * Adds the member that runs at this address as a voter. It needs an empty folder. The call also makes a read-only member a voter.
     * For a member that has moved with its folder, it only stores the new address, as {@link #move} does.
     */
    public void add(String address) {
        addOrMove(address, false);
    }

    /** Like {@link #add}, for a member that serves queries, but never votes or leads. */
    public void addReadOnly(String address) {
        addOrMove(address, true);
    }

    /** Like {@link #add} or {@link #addReadOnly}. Returns whether the member votes. */
    @Internal
    public boolean addOrMove(String member, boolean isReadOnly) {
        HostPort address = HostPort.parse(member);
        Report leader = Report.of(calls.call("STATUS"));
        Report added = calls.reportOf(address);
        Roster roster = Objects.requireNonNull(leader.roster());
        Roster theirs = added.roster();
        if (!added.service().equals(leader.service())) {
            throw refusal(address + " has the codecs of " + added.service() + ", not of " + leader.service());
        } else if (theirs != null && theirs.serviceId() != roster.serviceId()) {
            throw refusal(address + " belongs to another service; start it with an empty folder");
        }
        Roster.Part part = isReadOnly ? Roster.Part.READONLY : Roster.Part.VOTER;
        Roster.Member listed = roster.find(added.id());
        if (listed != null
                && listed.part() != Roster.Part.REMOVED
                && !listed.address().equals(address)) {
            refuseCopy(address, added, listed, calls.probe(listed.address()).orElse(null));
            part = isReadOnly ? part : listed.part();
        }
        repeat("ADD", added.id(), address, part);
        return part == Roster.Part.VOTER;
    }

    /** @param original the reply at the listed address */
    private static void refuseCopy(HostPort address, Report moved, Roster.Member listed, @Nullable Report original) {
        if (original != null && original.id() == moved.id() && !original.isOfSameProcess(moved)) {
            throw refusal(address + " " + Report.copyOf(listed.address()));
        }
    }

    /**
     * Stores the addresses of this client as those of the members that reply there. Each member keeps its role. The call needs no leader,
     * so all members may have moved with their folders. A majority of the voters must run, at these addresses or at their listed ones.
     */
    public void move() {
        Map<HostPort, Report> moved = reportsOfSeeds();
        Stream<Roster> rosters = moved.values().stream().map(Report::roster).filter(Objects::nonNull);
        if (rosters.map(Roster::serviceId).distinct().count() > 1) {
            throw refusal(
                    "the members " + moved.keySet() + " belong to different services; move each service by itself");
        }
        Survey survey = calls.survey();
        survey.reports().forEach(ServiceAdmin::refuseFirstRelease);
        Roster roster = survey.roster();
        List<Object> words = new ArrayList<>(List.of("LOCATE"));
        moved.forEach((address, report) -> {
            Roster.Member listed = roster == null ? null : roster.find(report.id());
            // A member that is being removed may move too, because the others may still need its vote.
            if (listed == null) {
                throw refusal(address + " is no member of this service; leave it out, and add it with an empty folder");
            }
            refuseCopy(address, report, listed, survey.reportOf(listed));
            words.addAll(List.of(report.id(), address));
        });
        survey.reports().keySet().forEach(member -> calls.callAt(member, core.timeoutMs(), words.toArray()));
        words.set(0, "MOVE");
        repeat(words.toArray());
    }

    private static void refuseFirstRelease(HostPort address, Report report) {
        if (report.isOfFirstRelease()) {
            throw refusal(address + " runs RaftKV 0.4, which does not have this command; upgrade it");
        }
    }

    /** Removes a member for good. It may be down. Its {@link RaftService#awaitEnd} returns, and its folder can be deleted. */
    public void remove(String address) {
        repeat("REMOVE", idOf(address));
    }

    /** Makes a voter the leader. */
    public void moveLeader(String address) {
        repeat("LEAD", idOf(address));
    }

    /** Returns the present member at an address, or else the last one. */
    private long idOf(String text) {
        HostPort address = HostPort.parse(text);
        Roster roster = Objects.requireNonNull(Report.of(calls.call("STATUS")).roster());
        return Stream.concat(roster.members().stream(), roster.active().stream())
                .filter(member -> member.address().equals(address))
                .reduce((earlier, later) -> later)
                .orElseThrow(() -> refusal(address + " is no member; the members are " + roster.addresses()))
                .id();
    }

    /**
     * Lets each member take a snapshot, and delete its log before it. Afterwards no log has a command that was acknowledged before this
     * call. All members must run.
     */
    public void snapshot() throws IOException {
        Report leader = Report.of(calls.call("STATUS"));
        List<Roster.Member> members =
                new ArrayList<>(Objects.requireNonNull(leader.roster()).active());
        for (Roster.Member member : members) {
            Report report = calls.reportOf(member.address());
            refuseFirstRelease(member.address(), report);
            if (report.id() != member.id()) {
                throw refusal(
                        "a member with another data folder has the address " + member.address() + "; see the status");
            }
        }
        // The leader comes last, when no member needs its old entries.
        members.sort(Comparator.comparing(member -> member.id() == leader.id()));
        for (Roster.Member member : members) {
            progress.accept(member.address() + " takes a snapshot");
            try (ServiceAdmin apart = new ServiceAdmin(core.apart(member.address()), true)) {
                apart.calls.callAt(member.address(), (int) patience.toMillis(), "SNAPSHOT");
            }
        }
    }

    /**
     * Writes a snapshot with each command that was acknowledged before this call. An existing file is replaced when the new one is
     * complete.
     */
    public void export(Path file) throws IOException {
        Path partial = file.resolveSibling(file.getFileName() + ".partial");
        try {
            HostPort source = sourceOfExport();
            try (FileOutputStream out = new FileOutputStream(partial.toFile());
                    ServiceAdmin apart = new ServiceAdmin(core.apart(source), true)) {
                apart.patience(patience).onProgress(progress).download(source, out);
                out.getFD().sync();
            }
            Files.move(partial, file, StandardCopyOption.ATOMIC_MOVE);
        } finally {
            Files.deleteIfExists(partial);
        }
    }

    /** Returns the leader. During an upgrade it may be unable to write the old version, so a member with the old program is preferred. */
    private HostPort sourceOfExport() {
        Report leader = Report.of(calls.call("STATUS"));
        Map<HostPort, Report> all = leader.codecs().size() > 1 ? calls.survey().reports() : Map.of();
        Set<MemberStatus.State> serving = Set.of(MemberStatus.State.FOLLOWER, MemberStatus.State.READ_ONLY);
        return all.entrySet().stream()
                .filter(member -> serving.contains(member.getValue().state())
                        && member.getValue().problem().isEmpty()
                        && member.getValue().newestCodecs() < leader.newestCodecs())
                .map(Map.Entry::getKey)
                .findFirst()
                .or(() -> calls.known(LeaderSearch::leader))
                .orElseThrow(() -> refusal("the leader has changed; repeat the export"));
    }

    private void download(HostPort source, OutputStream out) throws IOException {
        calls.callAt(source, (int) patience.toMillis(), "EXPORT");
        long bytes = 0;
        while (calls.callAt(source, core.timeoutMs(), "DOWNLOAD", bytes) instanceof RespValue.Bulk part
                && part.bytes().length > 0) {
            out.write(part.bytes());
            bytes += part.bytes().length;
            progress.accept("received " + bytes + " bytes");
        }
    }

    /** Repeats a step of {@link MemberCommands} until it is done. */
    private void repeat(Object... words) {
        long end = System.nanoTime() + patience.toNanos();
        for (RespValue reply = calls.call(words); !reply.equals(RespValue.ok()); reply = calls.call(words)) {
            if (System.nanoTime() - end >= 0) {
                throw new ServiceException(
                        ServiceException.TIMEOUT,
                        "the change is not complete after " + patience.toMillis() + " ms, and continues: "
                                + reply.asText(),
                        true);
            }
            progress.accept(reply.asText());
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(POLL_MS));
        }
    }

    /** Ends the thread of {@link #connect}. Has no effect on the result of {@link RaftServiceClient#admin}. */
    @Override
    public void close() {
        if (ownsCore) {
            core.close(() -> CompletableFuture.completedFuture(null));
        }
    }
}
