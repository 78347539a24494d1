package io.raftkv.testing;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/** Sets the size of a parameter of {@link RaftKvExtension}: the nodes of a {@link TestingCoordinator}, or the KV servers of a {@link TestingCluster}. */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.PARAMETER)
public @interface Nodes {
    /** Returns the number of nodes or servers, 1 to 9. */
    int value();
}
