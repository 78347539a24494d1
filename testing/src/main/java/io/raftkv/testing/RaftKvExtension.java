package io.raftkv.testing;

import java.lang.annotation.Annotation;
import java.lang.reflect.Executable;
import java.lang.reflect.Method;
import java.lang.reflect.Parameter;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolutionException;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.jupiter.api.extension.TestInstances;
import org.junit.platform.commons.support.AnnotationSupport;
import org.junit.platform.commons.support.HierarchyTraversalMode;

/**
 * Starts a {@link TestingCoordinator} or a {@link TestingCluster} for each JUnit test that has such a parameter, and closes it afterwards.
 *
 * <pre>
 * &#64;ExtendWith(RaftKvExtension.class)
 * class BillingTest {
 *     &#64;Test
 *     void survivesTheLeader(&#64;Nodes(3) TestingCoordinator coordinator) { ... }
 * }
 * </pre>
 *
 * <p>A test shares its servers with its {@code BeforeEach} and {@code AfterEach} methods. If a {@code BeforeAll} method or the constructor has the
 * parameter, all tests of the class share the servers. {@link Nodes} sets their number. In a test with a cluster, a
 * {@link TestingCoordinator} is the coordinator of that cluster, unless the class shares another one or the sizes differ.
 *
 * <p>Threads: any.
 */
public final class RaftKvExtension implements ParameterResolver, AfterEachCallback, AfterAllCallback {
    private static final ExtensionContext.Namespace NAMESPACE =
            ExtensionContext.Namespace.create(RaftKvExtension.class);
    private static final List<Class<?>> TYPES = List.of(TestingCoordinator.class, TestingCluster.class);

    /** @param coordinator of a cluster, which also closes it */
    private record Started(Object servers, int size, AutoCloseable end, Optional<Started> coordinator) {}

    /** Creates the extension. JUnit does that. */
    public RaftKvExtension() {}

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        return TYPES.contains(parameter.getParameter().getType());
    }

    @Override
    @SuppressWarnings("deprecation") // JUnit 5 has no computeIfAbsent.
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        Optional<Integer> size = parameter.findAnnotation(Nodes.class).map(Nodes::value);
        Class<?> type = parameter.getParameter().getType();
        List<Parameter> all = parameters(parameter.getDeclaringExecutable(), context);
        ExtensionContext.Store store = context.getStore(NAMESPACE);
        if (all.stream().anyMatch(other -> other.getType() == TestingCluster.class)) {
            store.getOrComputeIfAbsent(TestingCluster.class, key -> startCluster(all));
        }
        Optional<Started> cluster = Optional.ofNullable(store.get(TestingCluster.class, Started.class));
        Started started = type == TestingCluster.class
                ? cluster.orElseThrow()
                : Objects.requireNonNull(
                        store.getOrComputeIfAbsent(type, key -> coordinator(cluster, size(type, all)), Started.class));
        if (size.isPresent() && size.get() != started.size()) {
            throw new ParameterResolutionException(
                    "@Nodes(" + size.get() + ") comes too late: an earlier method has started the "
                            + type.getSimpleName() + " with " + started.size() + "; move the annotation there");
        }
        return started.servers();
    }

    /** Returns the parameters of all methods that share their servers with this one. */
    private static List<Parameter> parameters(Executable asking, ExtensionContext context) {
        List<Executable> all = new ArrayList<>(List.of(asking));
        if (context.getTestMethod().isPresent()) {
            all.add(context.getRequiredTestMethod());
            for (Object test : context.getTestInstances()
                    .map(TestInstances::getAllInstances)
                    .orElse(List.of())) {
                all.addAll(methods(test.getClass(), BeforeEach.class));
                all.addAll(methods(test.getClass(), AfterEach.class));
            }
        } else {
            all.addAll(List.of(context.getRequiredTestClass().getDeclaredConstructors()));
            all.addAll(methods(context.getRequiredTestClass(), BeforeAll.class));
        }
        return all.stream().flatMap(method -> Stream.of(method.getParameters())).toList();
    }

    private static List<Method> methods(Class<?> tests, Class<? extends Annotation> kind) {
        return AnnotationSupport.findAnnotatedMethods(tests, kind, HierarchyTraversalMode.TOP_DOWN);
    }

    private static Started startCluster(List<Parameter> parameters) {
        int nodes = size(TestingCoordinator.class, parameters).orElse(1);
        int servers = size(TestingCluster.class, parameters).orElse(1);
        TestingCluster cluster =
                TestingCluster.builder().coordinators(nodes).servers(servers).start();
        Started coordinator = new Started(cluster.coordinator(), nodes, () -> {}, Optional.empty());
        return new Started(cluster, servers, cluster, Optional.of(coordinator));
    }

    /** Returns the coordinator of the cluster if its size fits, and otherwise starts one. */
    private static Started coordinator(Optional<Started> cluster, OptionalInt nodes) {
        return cluster.flatMap(Started::coordinator)
                .filter(its -> nodes.orElse(its.size()) == its.size())
                .orElseGet(() -> {
                    TestingCoordinator own = TestingCoordinator.start(nodes.orElse(1));
                    return new Started(own, nodes.orElse(1), own, Optional.empty());
                });
    }

    private static OptionalInt size(Class<?> type, List<Parameter> parameters) {
        return parameters.stream()
                .filter(parameter -> parameter.getType() == type && parameter.isAnnotationPresent(Nodes.class))
                .mapToInt(parameter -> parameter.getAnnotation(Nodes.class).value())
                .findFirst();
    }

    @Override
    public void afterEach(ExtensionContext context) throws Exception {
        close(context);
    }

    @Override
    public void afterAll(ExtensionContext context) throws Exception {
        close(context);
    }

    /** The versions of JUnit differ in which values a store closes. {@code remove} leaves those of an outer context alone. */
    private static void close(ExtensionContext context) throws Exception {
        for (Class<?> type : TYPES) {
            if (context.getStore(NAMESPACE).remove(type) instanceof Started started) {
                started.end().close();
            }
        }
    }
}
