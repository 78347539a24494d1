/**
 * Connects a Spring Boot application to RaftKV: {@link io.raftkv.spring.RaftKvAutoConfiguration} creates the beans from {@link
 * io.raftkv.spring.RaftKvProperties}. {@link io.raftkv.spring.RaftKvLockProvider} also works without Spring.
 *
 * <p>Threads: any thread may use the public classes.
 */
@NullMarked
package io.raftkv.spring;

import org.jspecify.annotations.NullMarked;
