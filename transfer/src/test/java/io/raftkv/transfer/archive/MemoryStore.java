package io.raftkv.transfer.archive;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;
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

    @Override
    public String location(String name) {
        return "memory/" + name;
    }

    @Override
    public SortedMap<String, Long> objects() {
        SortedMap<String, Long> lengths = new TreeMap<>();
        files.forEach((name, bytes) -> lengths.put(name, (long) bytes.length));
        return lengths;
    }

    public Catalog catalog() {
        return new Catalog(objects());
    }

    @Override
    public InputStream open(String name) throws IOException {
        if (!files.containsKey(name)) {
            throw new NoSuchFileException(location(name));
        }
        return new ByteArrayInputStream(files.get(name));
    }

    @Override
    public String add(Content content) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        String name = content.writeTo(bytes);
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
    public void delete(Predicate<String> names) {
        files.keySet().removeIf(names);
    }
}
