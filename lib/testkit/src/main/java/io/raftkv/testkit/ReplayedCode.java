package io.raftkv.testkit;

import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/**
 * Finds what could give two replicas different results, in all classes of this project that a state machine reaches.
 *
 * <p>Threads: any; no state.
 */
public final class ReplayedCode {
    /** Members of the JDK that depend on the clock, chance, hash order, the locale, the machine or the version of Java. */
    private static final Pattern UNREPEATABLE = Pattern.compile(String.join(
            "|",
            "java.lang.System.(currentTimeMillis|nanoTime|identityHashCode|getProperty|getenv)\\(.*",
            "java.lang.Runtime\\.(?!getRuntime).*",
            "java.time.(?!Duration).*",
            "java.lang.(Strict)?Math.random\\(\\)",
            "java.(util|util.concurrent|security).(\\w*Random|UUID)\\..*",
            "java.util.(concurrent.)?(|Identity|Weak|Concurrent)Hash(Map|Set)\\..*",
            "java.util.stream.Collectors.(to(Unmodifiable)?(Set|Map)|groupingBy)\\(.*",
            "java.util.(Formatter|concurrent.locks)\\..*",
            "java.lang.String.(toLowerCase|toUpperCase|getBytes)\\(\\)",
            "java.lang.(Double.toString|String.valueOf)\\(double\\)"));

    private ReplayedCode() {}

    /**
     * Returns each use of something unrepeatable, such as {@code raft.Clock: System.nanoTime}.
     *
     * @param roots a pattern for the names of the classes that apply entries
     * @param edge a pattern for the names of classes that are not followed, because no result depends on them
     */
    public static SortedSet<String> unrepeatableUses(String roots, String edge) {
        JavaClasses all = new ClassFileImporter()
                .withImportOption(new ImportOption.DoNotIncludeTests())
                .withImportOption(location -> !location.contains("-tests.jar"))
                .importPackages("io.raftkv");
        Predicate<String> isRoot = Pattern.compile(roots).asMatchPredicate();
        Predicate<String> isEdge = Pattern.compile(edge).asMatchPredicate();
        Deque<JavaClass> open = new ArrayDeque<>(
                all.stream().filter(type -> isRoot.test(shortName(type))).toList());
        Set<JavaClass> reached = new HashSet<>();
        SortedSet<String> uses = new TreeSet<>();
        while (!open.isEmpty()) {
            JavaClass type = open.remove();
            if (!all.contain(type.getName()) || isEdge.test(shortName(type)) || !reached.add(type)) {
                continue;
            }
            for (Dependency dependency : type.getDirectDependenciesFromSelf()) {
                open.add(dependency.getTargetClass().getBaseComponentType());
            }
            for (JavaAccess<?> access : type.getAccessesFromSelf()) {
                if (UNREPEATABLE.matcher(access.getTarget().getFullName()).matches()) {
                    uses.add(shortName(type) + ": " + describe(access));
                }
            }
        }
        return uses;
    }

    private static String describe(JavaAccess<?> access) {
        JavaClass owner = access.getTargetOwner();
        if (owner.getSimpleName().matches(".*Hash.*|Collectors")) {
            return "hash order";
        }
        return owner.getSimpleName() + (owner.getPackageName().equals("java.lang") ? "." + access.getName() : "");
    }

    /** A nested class belongs to its top-level class. */
    private static String shortName(JavaClass type) {
        return type.getName().replaceFirst("^io\\.raftkv\\.", "").replaceFirst("\\$.*", "");
    }
}
