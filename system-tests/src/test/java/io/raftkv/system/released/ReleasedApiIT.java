package io.raftkv.system.released;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.config.Internal;
import io.raftkv.system.harness.Build;
import io.raftkv.testkit.Releases;
import japicmp.cmp.JApiCmpArchive;
import japicmp.cmp.JarArchiveComparator;
import japicmp.cmp.JarArchiveComparatorOptions;
import japicmp.config.Options;
import japicmp.filter.BehaviorFilter;
import japicmp.model.AccessModifier;
import japicmp.model.JApiClass;
import japicmp.model.JApiCompatibilityChangeType;
import japicmp.model.JApiSemanticVersionLevel;
import japicmp.output.stdout.StdoutOutputGenerator;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javassist.CtClass;
import javassist.CtMember;
import javassist.Modifier;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Compares the public Java API with that of each release, by japicmp. Programs must still link, and still compile. */
class ReleasedApiIT {
    /** As in docs/reference/releases.md. */
    private static final Set<String> PUBLIC_PACKAGES = Set.of(
            "io.raftkv.kvclient",
            "io.raftkv.callback",
            "io.raftkv.client",
            "io.raftkv.config",
            "io.raftkv.protocol",
            "io.raftkv.raft",
            "io.raftkv.raft.server",
            "io.raftkv.raft.session",
            "io.raftkv.raft.memory",
            "io.raftkv.resp",
            "io.raftkv.service",
            "io.raftkv.spring",
            "io.raftkv.testing");

    /** Promised classes in other packages. Those packages have further classes, which are public only for their own parts. */
    private static final Set<String> SINGLE_CLASSES =
            Set.of("io.raftkv.raft.sim.Simulator", "io.raftkv.raft.sim.SimFailure", "io.raftkv.raft.driver.Invitation");

    /** A class in the signature of a class file. */
    private static final Pattern OWN_TYPE = Pattern.compile("L(io/raftkv/[\\w/$]+)");

    @ParameterizedTest
    @MethodSource(Releases.EACH)
    void nothingIsRemovedOrChanged(String commit) throws Exception {
        JarArchiveComparatorOptions options = new JarArchiveComparatorOptions();
        options.setAccessModifier(AccessModifier.PROTECTED);
        // With one class path for both sides, an old class would inherit from the new version of its superclass.
        options.setClassPathMode(JarArchiveComparatorOptions.ClassPathMode.TWO_SEPARATE_CLASSPATHS);
        options.setOldClassPath(classPath(Jars.released(commit)));
        options.setNewClassPath(classPath(Jars.own(Build.PRESENT)));
        // A class that implements an abstract method behaves as before if the method gets a default.
        options.addOverrideCompatibilityChange(new JarArchiveComparatorOptions.OverrideCompatibilityChange(
                JApiCompatibilityChangeType.METHOD_ABSTRACT_NOW_DEFAULT, true, true, JApiSemanticVersionLevel.MINOR));
        // The option above does not keep japicmp from judging a changed constructor that no program can call.
        BehaviorFilter isInternal = member -> member.hasAnnotation(Internal.class) || !isVisible(member.getModifiers());
        options.getFilters().getExcludes().add(isInternal);
        options.getIgnoreMissingClasses()
                .setIgnoreMissingClassRegularExpression(List.of(Pattern.compile("(?!io\\.raftkv\\.).*")));
        List<JApiClass> compared = new JarArchiveComparator(options)
                .compare(archives(Jars.released(commit), commit), archives(Jars.own(Build.PRESENT), "present"));

        Map<String, JApiClass> api = api(compared);
        assertThat(api).containsKeys("io.raftkv.kvclient.KvClient", "io.raftkv.raft.transport.Transport");
        List<JApiClass> broken = new ArrayList<>(api.values());
        broken.removeIf(type -> type.isBinaryCompatible() && type.isSourceCompatible());
        assertThat(broken)
                .withFailMessage(() -> "programs for " + commit + " would break:\n" + report(broken))
                .isEmpty();
        for (Path jar : Jars.released(commit)) {
            assertStillProvides(jar, api.keySet());
        }
    }

    /** A class may move to another artifact only if the users of the old one receive that too. */
    private static void assertStillProvides(Path released, Set<String> api) throws IOException {
        List<Path> present = Jars.own(Build.PRESENT);
        String module = Jars.moduleName(released);
        Path successor = present.stream()
                .filter(jar -> Jars.moduleName(jar).equals(module))
                .findFirst()
                .orElseThrow(() -> new AssertionError("no jar has the Java module " + module));
        Set<String> provided = Jars.classes(Jars.withDependencies(successor, present));
        assertThat(Jars.classes(List.of(released)).stream()
                        .filter(name -> api.contains(name) && !provided.contains(name)))
                .as("classes that the users of %s have lost", module)
                .isEmpty();
    }

    /** Returns the classes of a release of the public packages that it has not marked as internal, and all that their signatures expose. */
    private static Map<String, JApiClass> api(List<JApiClass> compared) {
        Map<String, JApiClass> released = new HashMap<>();
        Deque<String> open = new ArrayDeque<>(SINGLE_CLASSES);
        for (JApiClass type : compared) {
            type.getOldClass().ifPresent(old -> {
                released.put(old.getName(), type);
                if (PUBLIC_PACKAGES.contains(old.getPackageName())
                        && isVisible(old.getModifiers())
                        && !old.hasAnnotation(Internal.class)) {
                    open.add(old.getName());
                }
            });
        }
        Map<String, JApiClass> api = new TreeMap<>();
        while (!open.isEmpty()) {
            String name = open.remove();
            JApiClass type = released.get(name);
            if (type != null && api.putIfAbsent(name, type) == null) {
                signatures(type.getOldClass().orElseThrow())
                        .flatMap(signature -> OWN_TYPE.matcher(signature).results())
                        .forEach(match -> open.add(match.group(1).replace('/', '.')));
            }
        }
        return api;
    }

    private static Stream<String> signatures(CtClass type) {
        Stream<String> parents = Stream.concat(
                        Stream.of(type.getClassFile2().getSuperclass()),
                        Stream.of(type.getClassFile2().getInterfaces()))
                .map(name -> "L" + name.replace('.', '/'));
        Stream<String> members = Stream.<CtMember[]>of(type.getDeclaredBehaviors(), type.getDeclaredFields())
                .flatMap(Stream::of)
                .filter(member -> isVisible(member.getModifiers()))
                .map(member -> Objects.requireNonNullElse(member.getGenericSignature(), member.getSignature()));
        return Stream.concat(parents, members);
    }

    private static boolean isVisible(int modifiers) {
        return Modifier.isPublic(modifiers) || Modifier.isProtected(modifiers);
    }

    private static String report(List<JApiClass> broken) {
        Options options = Options.newDefault();
        options.setOutputOnlyModifications(true);
        return new StdoutOutputGenerator(options, new ArrayList<>(broken)).generate();
    }

    private static List<String> classPath(List<Path> own) throws IOException {
        return Stream.concat(own.stream(), Jars.foreign().stream())
                .map(Path::toString)
                .toList();
    }

    private static List<JApiCmpArchive> archives(List<Path> jars, String version) {
        return jars.stream()
                .map(jar -> new JApiCmpArchive(jar.toFile(), version))
                .toList();
    }
}
