package io.raftkv.transfer.archive;

import io.raftkv.transfer.text.FailureText;
import java.io.IOException;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Finds the missing and the damaged objects of an archive, and deletes old ones. An archiver may add and delete objects meanwhile.
 *
 * <p>Threads: one; any for {@link #damaged}.
 */
public final class ArchiveCheck {
    /** A {@link #step} may read so much again. */
    private static final long STEP_BYTES = 16 << 20;
    /** A larger archive is read again within so many steps. That is a week with the default interval. */
    private static final int STEPS_PER_PASS = 1_000;
    /** A smaller object counts as this size, because S3 bills each request. */
    private static final long REQUEST_BYTES = 128 << 10;

    private final ArchiveStore store;
    private final Consumer<String> faults;

    /** The lengths of the objects. Each listing is a new map. */
    private SortedMap<String, Long> objects = new TreeMap<>();
    /** The objects that are new, or whose length has changed. */
    private final Set<String> unread = new LinkedHashSet<>();
    /** The other objects. The first one has waited longest. */
    private final Set<String> waiting = new LinkedHashSet<>();
    /** By the name of each list of snapshots that was read. */
    private final Map<String, Bases> lists = new HashMap<>();

    private final Set<String> damaged = ConcurrentHashMap.newKeySet();
    /** The objects that have left the listings since the last search for missing ones. */
    private final Set<String> gone = new LinkedHashSet<>();
    /** The missing objects that were reported. */
    private Set<String> missing = Set.of();
    /** At most that of one step. Negative after a large object. */
    private long allowanceBytes;

    /** @param faults receives a sentence about each missing or damaged object, once */
    public ArchiveCheck(ArchiveStore store, Consumer<String> faults) {
        this.store = store;
        this.faults = faults;
    }

    /** Returns a view of the names of the objects that were found damaged. */
    public Set<String> damaged() {
        return Collections.unmodifiableSet(damaged);
    }

    /** Returns what the last listing covers without the objects that were found missing or damaged. */
    public Catalog sound() {
        Set<String> useless = new HashSet<>(damaged);
        lists.forEach((list, bases) -> {
            if (bases.names().anyMatch(name -> damaged.contains(name) || !objects.containsKey(name))) {
                useless.add(list);
            }
        });
        return new Catalog(objects).without(useless);
    }

    /**
     * Reads all objects.
     *
     * @param progress receives the part that is done, from 0 to 1, and its bytes
     */
    public void readAll(BiConsumer<Double, Long> progress) throws IOException {
        list();
        double total = Math.max(1, new Catalog(objects).bytes());
        long done = 0;
        for (Map.Entry<String, Long> object : objects.entrySet()) {
            read(object.getKey());
            done += object.getValue();
            progress.accept(done / total, done);
        }
        findMissing();
    }

    /**
     * Lists the folder, reads the new objects, and reads a limited part of the others again. After a start, the objects from the newest snapshots
     * on count as new.
     */
    public void step() throws IOException {
        boolean isFirst = objects.isEmpty();
        list();
        if (isFirst) {
            postponeOldObjects();
        }
        List<String> again = List.copyOf(waiting);
        for (String name : List.copyOf(unread)) {
            read(name);
        }
        findMissing();
        long ofStep =
                Math.max(STEP_BYTES, again.stream().mapToLong(this::costOf).sum() / STEPS_PER_PASS);
        allowanceBytes = Math.min(ofStep, allowanceBytes + ofStep);
        for (int i = 0; i < again.size() && allowanceBytes > 0; i++) {
            allowanceBytes -= costOf(again.get(i));
            read(again.get(i));
        }
    }

    private long costOf(String name) {
        return Math.max(REQUEST_BYTES, objects.getOrDefault(name, 0L));
    }

    private void postponeOldObjects() {
        BaseSet newest = new Catalog(objects).newestSet();
        objects.forEach((name, bytes) -> {
            boolean isOld = newest != null && Catalog.numberOf(name) < newest.firstRound();
            if (isOld && bytes > 0 && BaseSet.parse(name) == null) {
                unread.remove(name);
                waiting.add(name);
            }
        });
    }

    private void list() throws IOException {
        SortedMap<String, Long> listed = new TreeMap<>(store.objects());
        listed.keySet().removeIf(name -> !Catalog.isObject(name));
        listed.forEach((name, bytes) -> {
            if (!bytes.equals(objects.get(name))) {
                waiting.remove(name);
                unread.add(name);
            }
        });
        objects.keySet().stream().filter(name -> !listed.containsKey(name)).forEach(gone::add);
        objects = listed;
        Stream.of(unread, waiting, lists.keySet(), damaged).forEach(names -> names.retainAll(listed.keySet()));
    }

    /** A listing may lack an object that was added meanwhile, so a second one must confirm each loss. */
    private void findMissing() throws IOException {
        Set<String> found = missingNow();
        if (!missing.containsAll(found)) {
            list();
            found.retainAll(missingNow());
        }
        found.stream()
                .filter(name -> !missing.contains(name))
                .forEach(name -> faults.accept(store.location(name) + " is missing"));
        missing = found;
        gone.clear();
    }

    private Set<String> missingNow() {
        Catalog catalog = new Catalog(objects);
        Set<String> names = new LinkedHashSet<>();
        catalog.missing().forEach(start -> names.add(start + "-*"));
        lists.forEach((list, bases) -> {
            bases.names().filter(name -> !objects.containsKey(name)).forEach(names::add);
            String anchor = Objects.requireNonNull(BaseSet.parse(list)).anchor();
            if (!catalog.hasRound(anchor)) {
                names.add("log-*-" + anchor);
            }
        });
        if (missing.containsAll(names)) {
            // The names do not show each loss: the whole folder may be empty. One object then stands for all that have
            // not expired.
            long firstKept = catalog.firstRound().orElse(0);
            gone.stream()
                    .filter(name -> !objects.containsKey(name) && Catalog.numberOf(name) >= firstKept)
                    .limit(1)
                    .forEach(names::add);
        }
        return names;
    }

    /** Returns whether an object is sound. Throws if the store cannot even be listed. */
    private boolean read(String name) throws IOException {
        for (int attempt = 1; objects.containsKey(name); attempt++) {
            try {
                BaseSet set = BaseSet.parse(name);
                if (set == null) {
                    Envelope.read(store, name, body -> name);
                } else {
                    lists.put(name, set.read(store));
                }
                damaged.remove(name);
                wasRead(name);
                return true;
            } catch (Envelope.Damaged e) {
                lost(name, FailureText.of(e));
                return false;
            } catch (IOException e) {
                if (Thread.currentThread().isInterrupted()) {
                    throw e;
                }
                list(); // The object may have expired, or the store may be down.
                if (attempt > 1 && objects.containsKey(name)) {
                    lost(name, store.location(name) + " cannot be read: " + FailureText.of(e));
                    return false;
                }
            }
        }
        return false;
    }

    private void lost(String name, String why) {
        wasRead(name);
        if (damaged.add(name)) {
            faults.accept(why);
        }
    }

    private void wasRead(String name) {
        unread.remove(name);
        waiting.remove(name);
        waiting.add(name);
    }

    /**
     * Deletes the objects that only times more than {@code retainedMs} before the newest covered one need. Returns whether there were any. It
     * first reads all that the oldest remaining time needs. If that is damaged, earlier snapshots stay.
     */
    public boolean expire(long retainedMs) throws IOException {
        list();
        for (Catalog.Expiry expiry; (expiry = sound().expiry(retainedMs)) != null; ) {
            if (isSound(expiry.oldest())) {
                expiry.run(store);
                return true;
            }
        }
        return false;
    }

    private boolean isSound(Catalog.Plan plan) throws IOException {
        if (!read(plan.set().name())) {
            return false;
        }
        for (String name :
                plan.names(Objects.requireNonNull(lists.get(plan.set().name())))) {
            if (!read(name)) {
                return false;
            }
        }
        return true;
    }
}
