package io.raftkv.service;

import io.raftkv.config.HostPort;
import io.raftkv.resp.RespValue;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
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
    private final boolean ownsCore;
    private volatile Duration patience = Duration.ofHours(1);
    private volatile Consumer<String> progress = step -> {};

    ServiceAdmin(ClientCore core, boolean ownsCore) {
        this.core = core;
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
        Map<HostPort, Report> founders = founders();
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
            Map<HostPort, Report> founders = founders();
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
            callAt(member, core.timeoutMs(), "UPLOAD", bytes, part);
            bytes += part.length;
            progress.accept("sent " + bytes + " bytes");
        }
        return bytes;
    }

    private Map<HostPort, Report> founders() {
        Map<HostPort, Report> founders = new LinkedHashMap<>();
        core.seeds().forEach(address -> founders.put(address, reportOf(address)));
        if (founders.values().stream().map(Report::id).distinct().count() < founders.size()) {
            throw refusal(
                    "two of the addresses " + founders.keySet() + " have the same member, or copies of one folder");
        } else if (founders.values().stream().map(Report::service).distinct().count() > 1) {
            throw refusal("the members " + founders.keySet() + " have the codecs of different services");
        }
        return founders;
    }

    private static boolean isNew(Map<HostPort, Report> founders) {
        return founders.values().stream().allMatch(report -> report.roster() == null);
    }

    /** Two callers choose the same member, so they found one service. */
    private static HostPort firstOf(Map<HostPort, Report> founders) {
        return Collections.min(founders.entrySet(), Comparator.comparingLong(founder -> founder.getValue()
                        .id()))
                .getKey();
    }

    private boolean found(Map<HostPort, Report> founders, long uploadedBytes) {
        List<Object> words = new ArrayList<>(List.of("FOUND", uploadedBytes));
        founders.forEach((address, report) -> words.addAll(List.of(report.id(), address)));
        int limitMs = uploadedBytes == 0 ? core.timeoutMs() : (int) patience.toMillis();
        boolean isNew = callAt(firstOf(founders), limitMs, words.toArray()).asLong() == 1;
        if (isNew) {
            founders.forEach((address, report) -> repeat("ADD", report.id(), address, Roster.Part.VOTER));
        }
        return isNew;
    }

    /** Returns all members, and the other addresses of this client that reply. Needs no leader. */
    public List<MemberStatus> status() {
        Map<HostPort, MemberStatus> all = new LinkedHashMap<>();
        ask(core.seeds(), all);
        Roster roster = known(LeaderSearch::roster).orElse(null);
        if (roster == null) {
            return List.copyOf(all.values());
        }
        // The candidates include a leader that is being removed. They may be newer than the roster.
        Set<HostPort> candidates = known(LeaderSearch::candidates).orElseThrow();
        candidates.addAll(roster.addresses());
        candidates.removeAll(all.keySet());
        ask(List.copyOf(candidates), all);
        List<MemberStatus> rows = new ArrayList<>();
        for (Roster.Member member : roster.active()) {
            MemberStatus found = Objects.requireNonNull(all.get(member.address()));
            String id = Long.toHexString(member.id());
            String problem =
                    found.id().isEmpty() ? found.problem() : "a member with another data folder has this address";
            rows.add(found.id().equals(id) ? found : unreachable(member.address(), id, problem));
        }
        Set<String> listed = rows.stream().map(MemberStatus::id).collect(Collectors.toSet());
        all.values().stream()
                .filter(other -> !other.id().isEmpty() && listed.add(other.id()))
                .forEach(rows::add);
        return rows;
    }

    private void ask(List<HostPort> addresses, Map<HostPort, MemberStatus> all) {
        Map<HostPort, CompletableFuture<MemberStatus>> replies = new LinkedHashMap<>();
        for (HostPort address : addresses) {
            replies.put(address, onLoop(() -> core.search()
                    .ask(address)
                    .handle((report, failure) -> failure == null
                            ? report.toStatus(address)
                            : unreachable(address, "", Links.reason(failure)))));
        }
        replies.forEach((address, reply) -> all.put(address, get(reply)));
    }

    private static MemberStatus unreachable(HostPort address, String id, String problem) {
        return new MemberStatus(address.toString(), id, MemberStatus.State.UNREACHABLE, 0, 0, problem);
    }

    /**
     * Adds the member that runs at this address as a voter. It needs an empty folder. The call also makes a read-only member a voter,
     * and stores the new address of a voter that has moved with its folder.
     */
    public void add(String address) {
        add(HostPort.parse(address), Roster.Part.VOTER);
    }

    /** Like {@link #add}, for a member that serves queries, but never votes or leads. */
    public void addReadOnly(String address) {
        add(HostPort.parse(address), Roster.Part.READONLY);
    }

    private void add(HostPort address, Roster.Part part) {
        Report leader = Report.of(call("STATUS"));
        Report added = reportOf(address);
        Roster theirs = added.roster();
        if (!added.service().equals(leader.service())) {
            throw refusal(address + " has the codecs of " + added.service() + ", not of " + leader.service());
        } else if (theirs != null
                && theirs.serviceId() != Objects.requireNonNull(leader.roster()).serviceId()) {
            throw refusal(address + " belongs to another service; start it with an empty folder");
        }
        repeat("ADD", added.id(), address, part);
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
        Roster roster = Objects.requireNonNull(Report.of(call("STATUS")).roster());
        return Stream.concat(roster.members().stream(), roster.active().stream())
                .filter(member -> member.address().equals(address))
                .reduce((earlier, later) -> later)
                .orElseThrow(() -> refusal(address + " is no member; the members are " + roster.addresses()))
                .id();
    }

    /**
     * Writes a snapshot with each command that was acknowledged before this call. An existing file is replaced when the new one is
     * complete.
     */
    public void export(Path file) throws IOException {
        Path partial = file.resolveSibling(file.getFileName() + ".partial");
        try {
            call("STATUS");
            HostPort source =
                    known(LeaderSearch::leader).orElseThrow(() -> refusal("the leader has changed; repeat the export"));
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

    private void download(HostPort source, OutputStream out) throws IOException {
        callAt(source, (int) patience.toMillis(), "EXPORT");
        long bytes = 0;
        while (callAt(source, core.timeoutMs(), "DOWNLOAD", bytes) instanceof RespValue.Bulk part
                && part.bytes().length > 0) {
            out.write(part.bytes());
            bytes += part.bytes().length;
            progress.accept("received " + bytes + " bytes");
        }
    }

    /** Repeats a step of {@link MemberCommands} until it is done. */
    private void repeat(Object... words) {
        long end = System.nanoTime() + patience.toNanos();
        for (RespValue reply = call(words); !reply.equals(RespValue.ok()); reply = call(words)) {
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

    private Report reportOf(HostPort address) {
        try {
            return Report.of(callAt(address, core.timeoutMs(), "STATUS"));
        } catch (IllegalArgumentException e) {
            throw refusal(address + ": " + e.getMessage());
        }
    }

    private RespValue call(Object... words) {
        return get(core.engine().startWaiting(new ServiceRequest(core, Wire.words(words), false)));
    }

    /** @param limitMs for the reply. The member must accept a connection within the usual limit */
    private RespValue callAt(HostPort member, int limitMs, Object... words) {
        long giveUpNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(core.timeoutMs());
        return get(core.engine().startWaiting(new ServiceRequest(core, Wire.words(words), false, limitMs) {
            @Override
            protected void attempt() {
                core.search().links().to(member).whenComplete((connection, failure) -> {
                    if (failure == null) {
                        attemptAt(member);
                    } else {
                        retryLater(Links.reason(failure));
                    }
                });
            }

            @Override
            protected void retryLater(String reason) {
                if (System.nanoTime() - giveUpNanos >= 0) {
                    fail(ServiceException.TIMEOUT, "no reply to " + this + ": " + reason);
                } else {
                    super.retryLater(reason);
                }
            }
        }));
    }

    /** Reads the search on its loop. */
    private <T> Optional<T> known(Function<LeaderSearch, @Nullable T> fact) {
        return get(onLoop(() -> CompletableFuture.completedFuture(Optional.ofNullable(fact.apply(core.search())))));
    }

    private <T> CompletableFuture<T> onLoop(Supplier<CompletableFuture<T>> step) {
        try {
            return CompletableFuture.supplyAsync(step, core.engine().loop()).thenCompose(Function.identity());
        } catch (RejectedExecutionException e) {
            throw new ServiceException(ServiceException.CLOSED, "the client was closed", false);
        }
    }

    private static <T> T get(CompletableFuture<T> reply) {
        try {
            return reply.get();
        } catch (ExecutionException e) {
            throw e.getCause() instanceof ServiceException failure
                    ? new ServiceException(
                            failure.code(),
                            String.valueOf(failure.getMessage()),
                            !failure.code().equals(ServiceException.REFUSED))
                    : new IllegalStateException(e.getCause());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            reply.cancel(false);
            throw new ServiceException(ServiceException.INTERRUPTED, "interrupted while waiting for the service", true);
        }
    }

    private static ServiceException refusal(String why) {
        return new ServiceException(ServiceException.REFUSED, why, false);
    }

    /** Ends the thread of {@link #connect}. Has no effect on the result of {@link RaftServiceClient#admin}. */
    @Override
    public void close() {
        if (ownsCore) {
            core.close(() -> CompletableFuture.completedFuture(null));
        }
    }
}
