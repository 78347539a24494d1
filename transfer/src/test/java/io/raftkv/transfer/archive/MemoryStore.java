package io.raftkv.transfer.archive;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;
import java.util.HashSet;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** An archive in memory, whose uploads can fail. */
public final class MemoryStore implements ArchiveStore {
    /** What happens to an upload. */
    public enum Fate {
        STORED,
        LOST,
        /** The caller gets a failure, but the object arrives. */
        UNCONFIRMED
    }

    public final SortedMap<String, byte[]> files = new TreeMap<>();
    public Supplier<Fate> fates = () -> Fate.STORED;
    /** Runs before each listing, download, upload, and deletion of one object, and may throw. */
    public Guard guard = (operation, name) -> {};

    public interface Guard {
        void before(String operation, String name) throws IOException;
    }

    @Override
    public String location(String name) {
        return "memory/" + name;
    }

    @Override
    public SortedMap<String, Long> objects() throws IOException {
        guard.before("list", "");
        return lengths();
    }

    private SortedMap<String, Long> lengths() {
        SortedMap<String, Long> lengths = new TreeMap<>();
        files.forEach((name, bytes) -> lengths.put(name, (long) bytes.length));
        return lengths;
    }

    public Catalog catalog() {
        return new Catalog(lengths());
    }

    @Override
    public InputStream open(String name) throws IOException {
        guard.before("open", name);
        if (!files.containsKey(name)) {
            throw new NoSuchFileException(location(name));
        }
        return new ByteArrayInputStream(files.get(name));
    }

    @Override
    public String add(Content content) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        String name = content.writeTo(bytes);
        guard.before("add", name);
        Fate fate = fates.get();
        if (fate != Fate.LOST) {
            files.put(name, bytes.toByteArray());
        }
        if (fate != Fate.STORED) {
            throw new IOException("the upload of " + name + " has failed");
        }
        return name;
    }

    @Override
    public void delete(Predicate<String> names) throws IOException {
        // A folder on a disk has no order.
        for (String name : new HashSet<>(files.keySet())) {
            if (names.test(name)) {
                guard.before("delete", name);
                files.remove(name);
            }
        }
    }
}
