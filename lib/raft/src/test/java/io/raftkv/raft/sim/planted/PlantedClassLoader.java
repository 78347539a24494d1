package io.raftkv.raft.sim.planted;

import io.raftkv.raft.sim.RunSettings;
import io.raftkv.raft.sim.Simulation;
import io.raftkv.raft.sim.clients.KvWorkload;
import io.raftkv.raft.sim.clients.SessionWorkload;
import io.raftkv.raft.sim.faults.DiskDamage;
import io.raftkv.raft.sim.world.SimWorld;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.io.StringWriter;
import java.lang.reflect.Constructor;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongConsumer;
import javax.tools.FileObject;
import javax.tools.ForwardingJavaFileManager;
import javax.tools.JavaCompiler;
import javax.tools.JavaFileManager;
import javax.tools.JavaFileObject;
import javax.tools.SimpleJavaFileObject;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;

/**
 * Loads the library and the simulator with a planted bug. Changed sources are compiled in memory. All other classes are
 * loaded again, so that they use the changed ones. Classes of other projects come from the parent class loader.
 */
public final class PlantedClassLoader extends ClassLoader {
    /** The system property that prints all events. */
    static final String TRACE = "planted.trace";

    private static final String OURS = "io.raftkv.";

    private final Map<String, byte[]> changed;

    private PlantedClassLoader(Map<String, byte[]> changed) {
        super(PlantedClassLoader.class.getClassLoader());
        this.changed = changed;
    }

    /** Returns a loader of all classes of the project, with the {@link PlantedBug} in a file. For the simulations of other modules. */
    public static ClassLoader with(Path bug) throws IOException {
        return new PlantedClassLoader(compile(PlantedBug.read(bug)));
    }

    /** Throws an exception unless the texts of the bug in a file match the sources. Compiles nothing. */
    public static void checkTexts(Path bug) throws IOException {
        PlantedBug.read(bug).sources();
    }

    /** Returns a simulator that runs the changed code. It accepts a seed, and throws an exception if a check fails. */
    static LongConsumer simulator(PlantedBug bug) throws IOException {
        PlantedClassLoader classes = new PlantedClassLoader(compile(bug));
        try {
            Constructor<?> seedRun = classes.loadClass(SeedRun.class.getName()).getDeclaredConstructor(String.class);
            seedRun.setAccessible(true);
            return (LongConsumer) seedRun.newInstance(bug.runs().name());
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("cannot load the simulator with the planted bug " + bug.name(), e);
        }
    }

    /** Runs one simulation for each seed. */
    static final class SeedRun implements LongConsumer {
        private final PlantedBug.Runs runs;

        /** @param runs by name, because the caller uses another copy of the enum class */
        SeedRun(String runs) {
            this.runs = PlantedBug.Runs.valueOf(runs);
        }

        @Override
        public void accept(long seed) {
            PrintStream trace = Boolean.getBoolean(TRACE) ? System.out : null;
            DiskDamage.Extent damage =
                    runs == PlantedBug.Runs.DAMAGE ? DiskDamage.Extent.MINORITY : DiskDamage.Extent.SOMETIMES;
            SimWorld world = new SimWorld(seed, trace);
            if (runs == PlantedBug.Runs.SESSIONS || runs == PlantedBug.Runs.DURABLE) {
                new Simulation<>(
                                new SessionWorkload(runs == PlantedBug.Runs.DURABLE),
                                world,
                                of -> RunSettings.of(of, damage))
                        .run();
            } else {
                new Simulation<>(new KvWorkload(), world, of -> RunSettings.of(of, damage)).run();
            }
        }
    }

    /** Returns the classes of the changed sources. */
    static Map<String, byte[]> compile(PlantedBug bug) throws IOException {
        JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
        if (compiler == null) {
            throw new IllegalStateException("a JDK is needed, this is a JRE: " + System.getProperty("java.home"));
        }
        List<JavaFileObject> sources = new ArrayList<>();
        bug.sources().forEach((path, text) -> sources.add(new Source(path, text)));
        StringWriter errors = new StringWriter();
        try (StandardJavaFileManager standard = compiler.getStandardFileManager(null, null, null);
                Memory memory = new Memory(standard)) {
            List<String> options =
                    List.of("-proc:none", "-nowarn", "-classpath", System.getProperty("java.class.path"));
            if (!compiler.getTask(errors, memory, null, options, null, sources).call()) {
                throw new IllegalStateException("planted bug " + bug.name() + " does not compile:\n" + errors);
            }
            return memory.classes();
        }
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        if (!name.startsWith(OURS)) {
            return super.loadClass(name, resolve);
        }
        synchronized (getClassLoadingLock(name)) {
            Class<?> loaded = findLoadedClass(name);
            return loaded == null ? define(name) : loaded;
        }
    }

    private Class<?> define(String name) throws ClassNotFoundException {
        byte[] bytes = changed.get(name);
        if (bytes == null) {
            try (InputStream in = getParent().getResourceAsStream(name.replace('.', '/') + ".class")) {
                if (in == null) {
                    throw new ClassNotFoundException(name);
                }
                bytes = in.readAllBytes();
            } catch (IOException e) {
                throw new ClassNotFoundException(name, e);
            }
        }
        return defineClass(name, bytes, 0, bytes.length);
    }

    private static final class Source extends SimpleJavaFileObject {
        private final String text;

        Source(Path path, String text) {
            super(path.toUri(), Kind.SOURCE);
            this.text = text;
        }

        @Override
        public CharSequence getCharContent(boolean ignoreEncodingErrors) {
            return text;
        }
    }

    private static final class Memory extends ForwardingJavaFileManager<JavaFileManager> {
        private final Map<String, ByteArrayOutputStream> written = new HashMap<>();

        Memory(JavaFileManager standard) {
            super(standard);
        }

        Map<String, byte[]> classes() {
            Map<String, byte[]> classes = new HashMap<>();
            written.forEach((name, bytes) -> classes.put(name, bytes.toByteArray()));
            return classes;
        }

        @Override
        public JavaFileObject getJavaFileForOutput(
                Location location, String className, JavaFileObject.Kind kind, FileObject sibling) {
            return new SimpleJavaFileObject(URI.create("memory:///" + className.replace('.', '/')), kind) {
                @Override
                public OutputStream openOutputStream() {
                    return written.computeIfAbsent(className, name -> new ByteArrayOutputStream());
                }
            };
        }
    }
}
