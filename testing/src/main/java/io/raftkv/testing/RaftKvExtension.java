package io.raftkv.testing;

import java.lang.annotation.Annotation;
import java.lang.reflect.Executable;
import java.lang.reflect.Method;
import java.lang.reflect.Parameter;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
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
 * {@link TestingCoordinator} is the coordinator of that cluster.
 *
 * <p>Threads: any.
 */
public final class RaftKvExtension implements ParameterResolver, AfterEachCallback, AfterAllCallback {
    private static final ExtensionContext.Namespace NAMESPACE =
            ExtensionContext.Namespace.create(RaftKvExtension.class);
    /** In the order in which they are closed. */
    private static final List<Class<?>> TYPES = List.of(TestingCluster.class, TestingCoordinator.class);

    private record Started(AutoCloseable servers, int size) {}

    /** Creates the extension. JUnit does that. */
    public RaftKvExtension() {}

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        return TYPES.contains(parameter.getParameter().getType());
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        Optional<Integer> size = parameter.findAnnotation(Nodes.class).map(Nodes::value);
        Class<?> type = parameter.getParameter().getType();
        startMissing(context, parameters(parameter.getDeclaringExecutable(), context));
        Started started = Objects.requireNonNull(context.getStore(NAMESPACE).get(type, Started.class));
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

    /** A coordinator serves one cluster. So the cluster of a test has its own, which hides that of the class. */
    private static void startMissing(ExtensionContext context, List<Parameter> parameters) {
        ExtensionContext.Store store = context.getStore(NAMESPACE);
        int nodes = size(TestingCoordinator.class, parameters);
        if (parameters.stream().noneMatch(parameter -> parameter.getType() == TestingCluster.class)) {
            store.getOrComputeIfAbsent(
                    TestingCoordinator.class, key -> new Started(TestingCoordinator.start(nodes), nodes));
            return;
        }
        store.getOrComputeIfAbsent(TestingCluster.class, key -> {
            int servers = size(TestingCluster.class, parameters);
            TestingCluster cluster = TestingCluster.builder()
                    .coordinators(nodes)
                    .servers(servers)
                    .start();
            store.put(TestingCoordinator.class, new Started(cluster.coordinator(), nodes));
            return new Started(cluster, servers);
        });
    }

    private static int size(Class<?> type, List<Parameter> parameters) {
        return parameters.stream()
                .filter(parameter -> parameter.getType() == type && parameter.isAnnotationPresent(Nodes.class))
                .mapToInt(parameter -> parameter.getAnnotation(Nodes.class).value())
                .findFirst()
                .orElse(1);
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
                started.servers().close();
            }
        }
    }
}
