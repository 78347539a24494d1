package io.raftkv.kvserver.engine;

/** A command would take more steps than one command may take at once. It has changed nothing. */
public final class TooManyStepsException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** Has no stack trace, because it is a reply and not a defect. */
    @SuppressWarnings("StaticAssignmentOfThrowable") // The exception has no stack trace that could mislead.
    public static final TooManyStepsException INSTANCE = new TooManyStepsException();

    private TooManyStepsException() {
        super("the command takes too many steps", null, false, false);
    }
}
