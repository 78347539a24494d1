package io.raftkv.kvserver.script;

import io.raftkv.lua.LuaScript;
import io.raftkv.protocol.Feature;
import io.raftkv.protocol.FeatureLevel;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The scripts and the function libraries of a shard. They are a part of its state, so EVALSHA and FCALL work after a change of the leader.
 *
 * <p>EVAL stores its script too. Of those, the shard keeps the last {@link #MAX_EXECUTED}, because some programs write a new script for each
 * request.
 *
 * <p>Threads: the loop of the shard, except {@link #counts}.
 */
public final class Scripts {
    /** As Redis 7.4. */
    private static final int MAX_EXECUTED = 500;
    /** The bytes of their texts. Some programs write large values into their scripts. */
    private static final long MAX_EXECUTED_BYTES = 4 << 20;

    /** The bytes of all texts that SCRIPT LOAD and FUNCTION LOAD may store. */
    private static final long MAX_STORED_BYTES = 16 << 20;

    private static final long HEAP_PER_SCRIPT = 300;

    /** By digest, in the order in which they were loaded. */
    private final Map<String, Script> loaded = new LinkedHashMap<>();
    /** By digest, in the order of their first execution. */
    private final Map<String, Script> executed = new LinkedHashMap<>();

    private final TreeMap<String, Library> libraries = new TreeMap<>();
    /** The library of each function. */
    private final Map<String, Library> libraryOf = new LinkedHashMap<>();
    /** The names of the functions by their lower case. Libraries without checks may have several for one. */
    private final Map<String, TreeSet<String>> spellings = new LinkedHashMap<>();

    private long storedBytes;
    private long executedBytes;
    private long compiledBytes;
    /** The memory of the compiled code that is not {@link #shared}. */
    private long codeHeapBytes;

    private List<LuaScript> shared = List.of();

    /** The script that was found last. To compare its text is quicker than to compute a digest. */
    private @Nullable Script last;

    /** {@link #executed} at the last {@link #save}; null if nothing was added since. */
    private @Nullable Map<String, Script> saved;

    private final ScriptCompiler compiler;

    public Scripts(ScriptCompiler compiler) {
        this.compiler = compiler;
    }

    public ScriptCompiler compiler() {
        return compiler;
    }

    /** Returns the script with a digest in hexadecimal digits, or null. */
    public @Nullable Script find(String digest) {
        Script script = loaded.get(digest);
        return script == null ? executed.get(digest) : script;
    }

    /** Returns the script with a text, or null. */
    public @Nullable Script withText(byte[] text) {
        Script known = find(last != null && Arrays.equals(last.text(), text) ? last.digest() : Script.digestOf(text));
        last = known == null ? last : known;
        return known;
    }

    /** Returns the script with a text, and stores the script if it is new. */
    public Script execute(byte[] text) throws ScriptException {
        Script known = withText(text);
        if (known != null) {
            return known;
        }
        compiledBytes += text.length;
        Script script = Script.of(text, compiler);
        if (saved == null) {
            saved = new LinkedHashMap<>(executed);
        }
        addExecuted(script);
        return script;
    }

    private void addExecuted(Script script) {
        executed.put(script.digest(), script);
        executedBytes += script.text().length;
        count(script.code(), true);
        while (executed.size() > MAX_EXECUTED || executedBytes > MAX_EXECUTED_BYTES) {
            removeExecuted(executed.keySet().iterator().next());
        }
    }

    /** Adds the scripts that EVAL has stored in another shard. */
    public void adopt(Scripts other) {
        other.executed.values().stream()
                .filter(script -> find(script.digest()) == null)
                .forEach(this::addExecuted);
    }

    /** Notes the state to which {@link #undo} goes back. */
    public void save() {
        saved = null;
    }

    /** Takes back what {@link #execute} has changed since {@link #save}. */
    public void undo() {
        if (saved != null) {
            List.copyOf(executed.keySet()).forEach(this::removeExecuted);
            saved.values().forEach(this::addExecuted);
            saved = null;
        }
    }

    /** Returns the bytes of all texts that {@link #execute} has compiled since this object was created. */
    public long compiledBytes() {
        return compiledBytes;
    }

    private void removeExecuted(String digest) {
        Script removed = executed.remove(digest);
        if (removed != null) {
            executedBytes -= removed.text().length;
            count(removed.code(), false);
            compiler.dropped(removed.code());
        }
    }

    /** Stores a script until {@link #flush}. Returns its digest. */
    public String load(byte[] text) throws ScriptException {
        String digest = Script.digestOf(text);
        if (!loaded.containsKey(digest)) {
            Script script = Script.of(text, compiler);
            reserve(text.length);
            loaded.put(digest, script);
            count(script.code(), true);
            removeExecuted(digest);
        }
        return digest;
    }

    private void reserve(long bytes) throws ScriptException {
        if (storedBytes + bytes > MAX_STORED_BYTES) {
            throw new ScriptException("ERR the scripts and functions would take more than " + MAX_STORED_BYTES
                    + " bytes; delete some with SCRIPT FLUSH or FUNCTION DELETE");
        }
        storedBytes += bytes;
    }

    /** Deletes all scripts, but no functions. No transaction or script can do that, so it is never undone. */
    public void flush() {
        loaded.values().forEach(script -> storedBytes -= script.text().length);
        loaded.clear();
        executed.clear();
        executedBytes = 0;
        codeHeapBytes = 0;
        shared = List.of();
        libraries.values().forEach(library -> count(library.script(), true));
        saved = null;
        last = null;
    }

    /**
     * Stores a function library.
     *
     * @param replaces whether a library with the same name is replaced
     * @return its name
     */
    public String loadLibrary(byte[] text, boolean replaces, int level) throws ScriptException {
        return store(Library.of(text, level, false, compiler), replaces);
    }

    /** Like {@link #loadLibrary}, with the checks that FUNCTION LOAD has at this level. */
    public String loadNewLibrary(byte[] text, boolean replaces, int level) throws ScriptException {
        if (Feature.REDIS_8.isIn(level)) { // These errors come before those of the code.
            replaced(LibraryHead.check(text, level), replaces);
        }
        return Feature.RESULTS_OF_REDIS_8_8.isIn(level)
                ? loadCheckedLibrary(text, replaces, level)
                : loadLibrary(text, replaces, level);
    }

    /** Like {@link #loadLibrary}, and refuses what Redis refuses. */
    private String loadCheckedLibrary(byte[] text, boolean replaces, int level) throws ScriptException {
        Library library = Library.of(text, level, true, compiler);
        Library old = replaced(library.name(), replaces);
        for (Library.Function function : library.functions()) {
            for (String other : spellings.getOrDefault(folded(function.name()), new TreeSet<>())) {
                if (libraryOf.get(other) != old) {
                    throw new ScriptException("ERR Function " + function.name() + " already exists");
                }
            }
        }
        return store(library, replaces);
    }

    static String folded(String function) {
        return function.toLowerCase(Locale.ROOT);
    }

    /** Returns the name under which a function is registered, or {@code called} if there is none. */
    String spellingOf(String called) {
        TreeSet<String> names = libraryOf.containsKey(called) ? null : spellings.get(folded(called));
        return names == null ? called : names.first();
    }

    private String store(Library library, boolean replaces) throws ScriptException {
        Library old = replaced(library.name(), replaces);
        for (Library.Function function : library.functions()) {
            Library other = libraryOf.get(function.name());
            if (other != null && other != old) {
                throw new ScriptException("ERR Function " + function.name() + " already exists");
            }
        }
        reserve(library.weight() - (old == null ? 0 : old.weight()));
        remove(old);
        add(library);
        return library.name();
    }

    /** Returns the library that a new one with this name replaces, or null. */
    private @Nullable Library replaced(String name, boolean mayReplace) throws ScriptException {
        Library old = libraries.get(name);
        if (old != null && !mayReplace) {
            throw new ScriptException("ERR Library '" + name + "' already exists");
        }
        return old;
    }

    private void add(Library library) {
        libraries.put(library.name(), library);
        count(library.script(), true);
        for (Library.Function function : library.functions()) {
            libraryOf.put(function.name(), library);
            spellings
                    .computeIfAbsent(folded(function.name()), name -> new TreeSet<>())
                    .add(function.name());
        }
    }

    private void remove(@Nullable Library library) {
        if (library != null) {
            libraries.remove(library.name());
            count(library.script(), false);
            for (Library.Function function : library.functions()) {
                libraryOf.remove(function.name());
                spellings.computeIfPresent(
                        folded(function.name()),
                        (name, all) -> all.remove(function.name()) && all.isEmpty() ? null : all);
            }
        }
    }

    /**
     * Stores the libraries of FUNCTION DUMP, all or none.
     *
     * @param policy FLUSH deletes all others before, REPLACE those with the same names, and APPEND none
     */
    public void restoreLibraries(byte[] payload, String policy, int level) throws ScriptException {
        Scripts restored = new Scripts(compiler);
        restored.storedBytes = storedBytes;
        libraries.values().forEach(restored::add);
        if (policy.equals("FLUSH")) {
            restored.flushLibraries();
        }
        for (byte[] text : LibraryDump.read(payload, level)) {
            Library library = Library.of(text, level, false, compiler);
            if (Feature.RESULTS_OF_REDIS_8_8.isIn(level)
                    && !policy.equals("REPLACE")
                    && restored.libraries.containsKey(library.name())) {
                throw new ScriptException("ERR Library " + library.name() + " already exists");
            }
            restored.store(library, policy.equals("REPLACE"));
        }
        flushLibraries();
        restored.libraries.values().forEach(this::add);
        storedBytes = restored.storedBytes;
    }

    public void deleteLibrary(String name) throws ScriptException {
        Library old = libraries.get(name);
        if (old == null) {
            throw new ScriptException("ERR Library not found");
        }
        remove(old);
        storedBytes -= old.weight();
    }

    /** Deletes all function libraries. */
    public void flushLibraries() {
        for (Library library : List.copyOf(libraries.values())) {
            remove(library);
            storedBytes -= library.weight();
        }
    }

    /** Returns the texts that SCRIPT LOAD has stored. */
    public List<byte[]> loadedTexts() {
        return texts(loaded);
    }

    /** Returns the libraries in the order of their names. */
    public Collection<Library> libraries() {
        return Collections.unmodifiableCollection(libraries.values());
    }

    /** Returns the library with a function, or null. */
    @Nullable
    Library libraryOf(String function) {
        return libraryOf.get(function);
    }

    /** Returns the bytes of all texts, which are equal on all replicas. */
    public long bytes() {
        return storedBytes + executedBytes;
    }

    private void count(LuaScript code, boolean isAdded) {
        if (!ScriptCompiler.isShared(code)) {
            codeHeapBytes += isAdded ? code.heapBytes() : -code.heapBytes();
            return;
        }
        shared = new ArrayList<>(shared);
        if (isAdded) {
            shared.add(code);
        } else {
            shared.remove(code);
        }
    }

    /** Returns the code that other shards may have too. The list never changes. */
    public List<LuaScript> sharedCode() {
        return shared;
    }

    /** Returns the approximate memory of the scripts and their compiled forms, without {@link #sharedCode}. */
    public long heapBytes() {
        return bytes() + codeHeapBytes + HEAP_PER_SCRIPT * size();
    }

    /** Returns the number of scripts. */
    public int size() {
        return loaded.size() + executed.size();
    }

    /** The numbers of stored things, for INFO. */
    public record Counts(int scripts, int functions, int libraries) {
        /** All shards have the same functions, but each has its own scripts of EVAL. */
        public Counts max(Counts other) {
            return new Counts(
                    Math.max(scripts, other.scripts),
                    Math.max(functions, other.functions),
                    Math.max(libraries, other.libraries));
        }
    }

    /** Threads: any. It reads only the sizes of the maps, and may miss a change that is under way. */
    public Counts counts() {
        return new Counts(size(), libraryOf.size(), libraries.size());
    }

    /** Returns the state as a task that writes it. Threads: the task any. */
    public Output freeze() {
        List<byte[]> loadedTexts = loadedTexts();
        List<byte[]> executedTexts = texts(executed);
        List<byte[]> libraryTexts =
                libraries.values().stream().map(Library::text).toList();
        return out -> {
            write(loadedTexts, out);
            write(executedTexts, out);
            write(libraryTexts, out);
        };
    }

    /** Writes a state. */
    @FunctionalInterface
    public interface Output {
        void writeTo(DataOutputStream out) throws IOException;
    }

    private static List<byte[]> texts(Map<String, Script> scripts) {
        return scripts.values().stream().map(Script::text).toList();
    }

    private static void write(List<byte[]> texts, DataOutputStream out) throws IOException {
        out.writeInt(texts.size());
        for (byte[] text : texts) {
            out.writeInt(text.length);
            out.write(text);
        }
    }

    /**
     * Reads what {@link #freeze} has written.
     *
     * @param loaded the first four bytes, which the caller has read
     * @throws IOException if the state is damaged
     */
    public static Scripts read(int loaded, DataInputStream in, ScriptCompiler compiler) throws IOException {
        Scripts scripts = new Scripts(compiler);
        try {
            for (byte[] text : readTexts(loaded, in)) {
                scripts.load(text);
            }
            for (byte[] text : readTexts(in.readInt(), in)) {
                scripts.execute(text);
            }
            for (byte[] text : readTexts(in.readInt(), in)) {
                scripts.loadLibrary(text, false, FeatureLevel.NEWEST);
            }
        } catch (ScriptException e) {
            throw new IOException("a script in the snapshot is damaged: " + e.getMessage(), e);
        }
        return scripts;
    }

    private static List<byte[]> readTexts(int number, DataInputStream in) throws IOException {
        List<byte[]> texts = new ArrayList<>();
        for (int count = number; count > 0; count--) {
            int length = in.readInt();
            if (length < 0 || length > Script.MAX_BYTES) {
                throw new IOException("the snapshot contains a script of " + length + " bytes");
            }
            byte[] text = in.readNBytes(length);
            if (text.length < length) {
                throw new IOException("the snapshot ends within a script");
            }
            texts.add(text);
        }
        return texts;
    }
}
