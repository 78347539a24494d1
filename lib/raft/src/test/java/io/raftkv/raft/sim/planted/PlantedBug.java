package io.raftkv.raft.sim.planted;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A bug that is put into the code to check that the simulator finds it. The product contains no switch for it: a file in
 * {@code src/test/resources/planted} replaces texts of the sources.
 *
 * <pre>
 * # A description of the bug in a sentence.
 * class: E1                 the class of bugs in src/test/README.md
 * runs: sessions            the runs that search for it, see {@link Runs}; default: commands
 * quick: 40                 the build fails if these first seeds do not find it; omitted for bugs that need longer
 * seed: 11                  the seed that the build tries first; omitted for seed 1
 * in: src/main/java/...     a source file, followed by its replaced texts
 * find:
 * ...                       must occur exactly once; line breaks do not matter
 * put:
 * ...
 * end
 * </pre>
 *
 * A replaced constant has no effect in classes into which the compiler has copied its old value.
 *
 * @param name the name of the file without its suffix
 * @param runs the runs that search for the bug
 * @param quick the number of seeds that must find the bug; 0 for no such limit
 * @param seed found the bug when its file was written. A change of the simulator changes all runs
 */
record PlantedBug(String name, String what, String bugClass, Runs runs, int quick, int seed, List<Edit> edits) {
    static final Path FOLDER = Path.of("src", "test", "resources", "planted");

    /** The test whose runs must find the bug. */
    enum Runs {
        /** {@code SimulationTest}. */
        COMMANDS,
        /** {@code SessionSimulationTest}. */
        SESSIONS,
        /** {@code DurableStateSimulationTest}. */
        DURABLE,
        /** {@code DamageSimulationTest}, with damage to a minority of the disks. */
        DAMAGE
    }

    /** A replaced text. */
    record Edit(Path source, String find, String put) {}

    static List<PlantedBug> all() throws IOException {
        try (Stream<Path> files = Files.list(FOLDER)) {
            List<PlantedBug> bugs = new ArrayList<>();
            for (Path file : files.filter(path -> path.toString().endsWith(".txt"))
                    .sorted()
                    .toList()) {
                bugs.add(read(file));
            }
            return bugs;
        }
    }

    static PlantedBug read(Path file) throws IOException {
        String what = "";
        String bugClass = "";
        Runs runs = Runs.COMMANDS;
        int quick = 0;
        int seed = 1;
        Path source = null;
        List<Edit> edits = new ArrayList<>();
        Iterator<String> lines = Files.readAllLines(file).iterator();
        while (lines.hasNext()) {
            String line = lines.next();
            if (line.startsWith("#")) {
                what = (what + " " + line.substring(1).trim()).trim();
            } else if (line.startsWith("class: ")) {
                bugClass = line.substring("class: ".length());
            } else if (line.startsWith("runs: ")) {
                runs = Runs.valueOf(line.substring("runs: ".length()).toUpperCase(Locale.ROOT));
            } else if (line.startsWith("quick: ")) {
                quick = Integer.parseInt(line.substring("quick: ".length()));
            } else if (line.startsWith("seed: ")) {
                seed = Integer.parseInt(line.substring("seed: ".length()));
            } else if (line.startsWith("in: ")) {
                source = Path.of(line.substring("in: ".length()));
            } else if (line.equals("find:") && source != null) {
                edits.add(new Edit(source, until("put:", lines, file), until("end", lines, file)));
            } else if (!line.isBlank()) {
                throw new IOException(file + ": unknown line \"" + line + "\"?");
            }
        }
        if (what.isEmpty() || bugClass.isEmpty() || edits.isEmpty()) {
            throw new IOException(file + " needs a description, a class and a replaced text");
        }
        String name = file.getFileName().toString().replace(".txt", "");
        return new PlantedBug(name, what, bugClass, runs, quick, seed, edits);
    }

    private static String until(String end, Iterator<String> lines, Path file) throws IOException {
        StringBuilder text = new StringBuilder();
        while (lines.hasNext()) {
            String line = lines.next();
            if (line.equals(end)) {
                return text.toString();
            }
            text.append(line).append('\n');
        }
        throw new IOException(file + ": a text has no \"" + end + "\"");
    }

    /** Returns the changed sources. */
    Map<Path, String> sources() throws IOException {
        Map<Path, String> sources = new LinkedHashMap<>();
        for (Edit edit : edits) {
            String before = sources.containsKey(edit.source)
                    ? sources.get(edit.source)
                    : Files.readString(edit.source).replace("\r\n", "\n");
            sources.put(edit.source, replace(edit, before));
        }
        return sources;
    }

    private String replace(Edit edit, String source) {
        String anyBreaks =
                Stream.of(edit.find.trim().split("\\s+")).map(Pattern::quote).collect(Collectors.joining("\\s+"));
        Matcher matcher = Pattern.compile(anyBreaks).matcher(source);
        List<MatchResult> found = matcher.results().toList();
        if (found.size() != 1) {
            throw new IllegalStateException("planted bug " + name + ": this text occurs " + found.size() + " times in "
                    + edit.source + " instead of once; update it:\n" + edit.find);
        }
        return source.substring(0, found.get(0).start())
                + edit.put
                + source.substring(found.get(0).end());
    }
}
