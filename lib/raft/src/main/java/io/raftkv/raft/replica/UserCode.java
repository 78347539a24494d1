package io.raftkv.raft.replica;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.Completion;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.StateMachine;
import java.util.Collection;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Calls the code of the embedding program. Such code can throw any {@link Throwable}, because Kotlin, Scala and Lombok do not
 * check exceptions. This class is the only place that catches them.
 *
 * <p>An exception from a completion or a listener is logged and has no other effect, unless the process cannot continue.
 *
 * <p>Threads: any.
 */
public final class UserCode {
    private static final Logger LOG = LoggerFactory.getLogger(UserCode.class);

    /** Causes can form a cycle. */
    private static final int MAX_CAUSES = 100;

    private UserCode() {}

    /** User code without a result. */
    @FunctionalInterface
    public interface Action {
        void run() throws Exception;
    }

    /** User code has thrown {@link #thrown}. */
    public static final class Threw extends Exception {
        private static final long serialVersionUID = 1L;

        private Threw(Throwable thrown) {
            super(null, printable(thrown), false, false);
        }

        public Throwable thrown() {
            return Objects.requireNonNull(getCause());
        }

        /**
         * Returns {@link #thrown} if it concerns only the call.
         *
         * @throws IllegalStateException if it is {@linkplain #isFatal fatal}
         */
        public Throwable unlessFatal() {
            if (isFatal(this)) {
                throw new IllegalStateException("the process cannot continue", thrown());
            }
            return thrown();
        }
    }

    /**
     * Returns the result of {@code code}. The code does not see an interrupt flag that earlier code has left on this thread,
     * because that would close its files on one replica only.
     */
    public static <T extends @Nullable Object> T get(Callable<T> code) throws Threw {
        boolean wasInterrupted = Thread.interrupted();
        try {
            return code.call();
        } catch (Throwable thrown) {
            throw new Threw(thrown);
        } finally {
            restore(wasInterrupted);
        }
    }

    private static void restore(boolean wasInterrupted) {
        if (wasInterrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /** Like {@link #get}, without an object for each command. */
    public static @Nullable Object apply(StateMachine machine, EntryInfo entry, Bytes command) throws Threw {
        boolean wasInterrupted = Thread.interrupted();
        try {
            return machine.apply(entry, command);
        } catch (Throwable thrown) {
            throw new Threw(thrown);
        } finally {
            restore(wasInterrupted);
        }
    }

    /** Like {@link #get}. */
    public static void run(Action code) throws Threw {
        get(() -> {
            code.run();
            return code;
        });
    }

    /** Calls a method of {@code listener}. */
    public static void call(Object listener, Action call) {
        try {
            run(call);
        } catch (Threw e) {
            log(listener, e.unlessFatal());
        }
    }

    /** Like {@link #call}, without an object for each command. */
    public static void succeed(Completion completion, @Nullable Object result) {
        boolean wasInterrupted = Thread.interrupted();
        try {
            completion.succeeded(result);
        } catch (Throwable thrown) {
            log(completion, new Threw(thrown).unlessFatal());
        } finally {
            restore(wasInterrupted);
        }
    }

    private static void log(Object callee, Throwable thrown) {
        LOG.error(
                "{} threw an exception; the server continues", callee.getClass().getName(), thrown);
    }

    /** Never throws, not even a fatal error: the caller has further requests to end. */
    public static void fail(Completion completion, RaftException failure) {
        try {
            run(() -> completion.failed(failure));
        } catch (Threw e) {
            log(completion, e.thrown());
        }
    }

    public static void fail(Collection<Completion> completions, RaftException failure) {
        completions.forEach(completion -> fail(completion, failure));
    }

    /** Completes a read with what {@code query} returns. */
    public static void serve(Supplier<? extends @Nullable Object> query, Completion completion) {
        Object result;
        try {
            result = get(query::get);
        } catch (Threw e) {
            fail(completion, new RaftException.QueryFailed(e.thrown()));
            e.unlessFatal();
            return;
        }
        succeed(completion, result);
    }

    /** Calls an object that is called so often that only its first exception is logged. */
    public static final class Frequent {
        private final String name;
        private final AtomicBoolean hasLogged = new AtomicBoolean();

        public Frequent(Object callee) {
            this.name = callee.getClass().getName();
        }

        /** Returns whether {@code call} has returned normally. */
        public boolean run(Action call) {
            try {
                UserCode.run(call);
                return true;
            } catch (Threw e) {
                log(e);
                return false;
            }
        }

        /** Returns the result of {@code call}, or {@code otherwise} if it throws or returns null. */
        public <T> T get(Callable<T> call, T otherwise) {
            try {
                return UserCode.get(() -> Objects.requireNonNull(call.call(), "the result is null"));
            } catch (Threw e) {
                log(e);
                return otherwise;
            }
        }

        private void log(Threw e) {
            Throwable thrown = e.unlessFatal();
            if (hasLogged.compareAndSet(false, true)) {
                LOG.warn("{} threw an exception; the server continues, and does not log further ones", name, thrown);
            }
        }
    }

    /**
     * Returns whether the process cannot continue: memory is exhausted, or the virtual machine is broken. Such an error
     * can hit any thread, so it concerns all groups. A stack overflow only concerns the call that caused it.
     */
    public static boolean isFatal(Throwable thrown) {
        return hasCause(
                thrown, cause -> cause instanceof VirtualMachineError && !(cause instanceof StackOverflowError));
    }

    /** Returns whether {@code thrown} or one of its causes matches. */
    public static boolean hasCause(Throwable thrown, Predicate<Throwable> matches) {
        return causes(thrown).anyMatch(matches);
    }

    private static Stream<Throwable> causes(Throwable thrown) {
        return Stream.iterate(thrown, Objects::nonNull, Throwable::getCause).limit(MAX_CAUSES);
    }

    /** The text of an exception is user code too, and is needed to report the exception. */
    private static Throwable printable(Throwable thrown) {
        try {
            causes(thrown).forEach(cause -> Objects.requireNonNull(cause.toString()));
            return thrown;
        } catch (Throwable textFailed) {
            return thrown instanceof VirtualMachineError || textFailed instanceof OutOfMemoryError
                    ? thrown
                    : new IllegalStateException(thrown.getClass().getName() + ", whose text cannot be read");
        }
    }
}
