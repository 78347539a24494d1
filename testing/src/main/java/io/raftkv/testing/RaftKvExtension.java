package io.raftkv.testing;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolutionException;
import org.junit.jupiter.api.extension.ParameterResolver;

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
 * parameter, all tests of the class share the servers. The first parameter decides their number: see {@link Nodes}.
 *
 * <p>Threads: any.
 */
public final class RaftKvExtension implements ParameterResolver, AfterEachCallback, AfterAllCallback {
    private static final ExtensionContext.Namespace NAMESPACE =
            ExtensionContext.Namespace.create(RaftKvExtension.class);
    private static final List<Class<?>> TYPES = List.of(TestingCoordinator.class, TestingCluster.class);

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
        Started started = context.getStore(NAMESPACE)
                .getOrComputeIfAbsent(type, key -> start(type, size.orElse(1)), Started.class);
        if (size.isPresent() && size.get() != started.size()) {
            throw new ParameterResolutionException(
                    "@Nodes(" + size.get() + ") comes too late: an earlier method has started the "
                            + type.getSimpleName() + " with " + started.size() + "; move the annotation there");
        }
        return started.servers();
    }

    private static Started start(Class<?> type, int size) {
        return new Started(
                type == TestingCoordinator.class
                        ? TestingCoordinator.start(size)
                        : TestingCluster.builder().servers(size).start(),
                size);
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
